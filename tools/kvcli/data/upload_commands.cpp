#include "kvcli/data/upload_commands.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "backup/environment.hpp"
#include "base/words.hpp"
#include "kvcli/output/json_of.hpp"

namespace starling::cli {
namespace {

/// Listing reads one record per large value, and aborting deletes every chunk.
std::chrono::milliseconds uploads_timeout(const Session& session) {
  return std::max<std::chrono::milliseconds>(session.settings.timeout, 60s);
}

ExitCode list_uploads(Session& session, api::Client& client) {
  const auto uploads = client.uploads({.timeout = uploads_timeout(session)});
  if (!uploads) return report(uploads.error());
  if (session.settings.format == Format::json) {
    print_json(json_of(*uploads));
    return ExitCode::ok;
  }
  Table table({"ID", "STATE", "STORED", "AGE", "BUCKET", "KEY"});
  for (const api::UploadInfo& upload : *uploads)
    table.add({upload.id, upload.state, bytes_in_words(upload.bytes), in_words(upload.age), upload.bucket, upload.key});
  uploads->empty() ? say("no unfinished uploads") : table.print();
  return ExitCode::ok;
}

ExitCode abort_uploads(Session& session, api::Client& client, const std::vector<std::string>& ids) {
  ExitCode code = ExitCode::ok;
  for (const std::string& id : ids) {
    if (const auto aborted = client.abort_upload(id, uploads_timeout(session)))
      say(fmt::format("aborted upload {} and deleted its chunks", id));
    else
      code = report(id, aborted.error());
  }
  return code;
}

}  // namespace

void add_upload_commands(const Builder& build) {
  CLI::App* uploads = add_group(build.app, "uploads", "Manage unfinished uploads of large values");
  build.command(*uploads, "list", "List unfinished uploads", list_uploads);
  auto ids = std::make_shared<std::vector<std::string>>();
  CLI::App* command = build.command(*uploads, "abort", "Abort uploads and free their space", ids, abort_uploads);
  command->add_option("id", *ids, "Upload ids, as shown by 'uploads list'")->required()->type_name("ID");
}

std::vector<api::UploadInfo> uploads_for_status(api::Client& client, const api::Status& status) {
  if (!status.ready || status.partitions_below_quorum > 0) return {};
  return client.uploads({.recent = status.problems.empty(), .timeout = 1s}).value_or(std::vector<api::UploadInfo>());
}

void print_upload_summary(const std::vector<api::UploadInfo>& uploads) {
  if (uploads.empty()) return;
  std::uint64_t bytes = 0;
  for (const api::UploadInfo& upload : uploads) bytes += upload.bytes;
  const api::UploadInfo& largest = *std::ranges::max_element(uploads, {}, &api::UploadInfo::bytes);
  print_line("");
  print_line(fmt::format("Unfinished uploads: {} with {}. The largest is for key {} and began {} ago.", uploads.size(),
                         bytes_in_words(bytes), backup::quote_key(largest.key), in_words(largest.age)));
  print_line(fmt::format("  → If it is abandoned, free its space with 'kvcli uploads abort {}'.", largest.id));
}

}  // namespace starling::cli
