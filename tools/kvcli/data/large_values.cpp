#include "kvcli/data/large_values.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <optional>
#include <vector>

#include "backup/environment.hpp"
#include "base/words.hpp"
#include "common/interrupt.hpp"
#include "kvcli/data/download_file.hpp"
#include "kvcli/data/transfer_progress.hpp"
#include "kvcli/data/upload_checkpoint.hpp"
#include "kvcli/output/output.hpp"
#include "protocol/items.hpp"

namespace starling::cli {
namespace {

constexpr std::size_t file_buffer_bytes = 1024 * 1024;

ExitCode refuse_file(std::string_view path, std::string_view what) {
  say(fmt::format("kvcli: {} cannot be {}: {}", path == "-" ? "standard input" : path, what, std::strerror(errno)));
  return ExitCode::error;
}

/// Returns how long a transfer may make no progress.
std::chrono::milliseconds stall_timeout(const Session& session) {
  return std::max<std::chrono::milliseconds>(session.settings.timeout, backup::outage_timeout);
}

struct Input {
  explicit Input(const std::string& path)
      : file(path == "-" ? dup(STDIN_FILENO) : open(path.c_str(), O_RDONLY | O_CLOEXEC)) {
    if (file >= 0 && fstat(file, &status) != 0) status = {};
    if (S_ISDIR(status.st_mode)) {
      close(std::exchange(file, -1));
      errno = EISDIR;
    }
  }
  Input(const Input&) = delete;
  Input& operator=(const Input&) = delete;
  ~Input() {
    if (file >= 0) close(file);
  }
  bool is_regular() const { return S_ISREG(status.st_mode); }

  int file;
  struct stat status {};
};

/// Returns the identity of an upload: cluster, key and file version. Only an identical one resumes. The version is the
/// change time, because programs such as cp -p restore the modification time.
std::string name_of_upload(const Input& input, api::Client& client, std::string_view bucket, std::string_view key) {
  const api::Result<api::RingInfo> ring = client.ring();
  const struct stat& status = input.status;
  return fmt::format("{}\n{}:{}{}\n{} {} {} {}.{}", ring ? ring->cluster_id : "", bucket.size(), bucket, key,
                     status.st_dev, status.st_ino, status.st_size, status.st_ctim.tv_sec, status.st_ctim.tv_nsec);
}

/// Uploads a file, resuming from its checkpoint if there is one.
class FileUpload {
 public:
  FileUpload(api::Client& client, const std::string& key, const std::string& path, const Input& input,
             api::WriteOptions options)
      : path_(path), input_(input), upload_(client, key, options) {
    // A small value is a single request and needs no checkpoint.
    if (!input.is_regular() || input.status.st_size <= small_value_max) return;
    checkpoint_.emplace(name_of_upload(input, client, options.bucket, key));
    const std::string token = checkpoint_->token();
    if (token.empty()) return;
    api::Result<api::Upload> before = api::Upload::go_on(client, token, options);
    if (before && lseek(input.file, static_cast<off_t>(before->stored()), SEEK_SET) >= 0) upload_ = *std::move(before);
  }

  TransferResult<api::Written> run() {
    TransferProgress progress(size(), upload_.stored());
    std::vector<char> buffer(file_buffer_bytes);
    for (ssize_t got; (got = read(input_.file, buffer.data(), buffer.size())) != 0;) {
      if (interrupt_.came()) return stop(progress, [] { return ExitCode::error; });
      if (got < 0) return stop(progress, [this] { return refuse_file(path_, "read"); });
      const auto written = upload_.write({buffer.data(), static_cast<std::size_t>(got)});
      if (saved_token_.empty() || upload_.stored() >= saved_offset_ + checkpoint_interval) save();
      if (!written) return fail(progress, written.error());
      if (!upload_.token().empty()) progress.show(upload_.stored());
    }
    api::Result<api::Written> written = upload_.commit();
    save();
    if (!written && written.error().outcome == api::Outcome::in_doubt) {
      progress.clear();
      return std::unexpected(report(written.error()));
    }
    if (!written) return fail(progress, written.error());
    progress.clear();
    if (checkpoint_) checkpoint_->discard();
    return *std::move(written);
  }

 private:
  static constexpr off_t small_value_max = protocol::value_bytes_max;
  /// A checkpoint costs a disk write. The nodes find the end of the upload from an older token.
  static constexpr std::uint64_t checkpoint_interval = 64 * 1024 * 1024;

  std::uint64_t size() const { return input_.is_regular() ? static_cast<std::uint64_t>(input_.status.st_size) : 0; }

  void save() {
    if (!checkpoint_ || upload_.token() == saved_token_) return;
    saved_token_ = upload_.token();
    saved_offset_ = upload_.stored();
    checkpoint_->save(saved_token_);
  }

  template <class Report>
  TransferResult<api::Written> stop(TransferProgress& progress, Report report_cause) {
    progress.clear();
    const ExitCode code = report_cause();
    save();
    if (!saved_token_.empty())
      say(fmt::format("{} of {} bytes are stored, and no value yet: repeat the command to resume", upload_.stored(),
                      size()));
    return std::unexpected(code);
  }

  /// Aborts an upload that has filled the disks, because it would block all other writes.
  TransferResult<api::Written> fail(TransferProgress& progress, const api::Error& error) {
    if (error.code != api::ErrorCode::disk_full || upload_.token().empty() || !upload_.abort())
      return stop(progress, [&] { return report(error); });
    progress.clear();
    if (checkpoint_) checkpoint_->discard();
    return std::unexpected(report("the upload does not fit and was aborted", error));
  }

  const std::string& path_;
  const Input& input_;
  tools::Interrupt interrupt_;
  api::Upload upload_;
  std::optional<UploadCheckpoint> checkpoint_;
  std::string saved_token_;
  std::uint64_t saved_offset_{};
};

}  // namespace

TransferResult<api::Written> write_file(Session& session, api::Client& client, const std::string& key,
                                        const std::string& file, api::WriteOptions options) {
  const Input input(file);
  if (input.file < 0) return std::unexpected(refuse_file(file, "read"));
  options.timeout = stall_timeout(session);
  return FileUpload(client, key, file, input, std::move(options)).run();
}

TransferResult<std::string> read_item_value(const std::string& file) {
  const Input input(file);
  std::string value(protocol::item_value_bytes_max + 1, '\0');
  for (std::size_t size = 0; size < value.size();) {
    const ssize_t got = input.file < 0 ? -1 : read(input.file, value.data() + size, value.size() - size);
    if (got < 0) return std::unexpected(refuse_file(file, "read"));
    if (got == 0) return value.substr(0, size);
    size += static_cast<std::size_t>(got);
  }
  return std::unexpected(
      report({api::ErrorCode::invalid, {}, "an item's value has at most 1 MiB: store more with 'kvcli put'"}));
}

ExitCode save_value(Session& session, api::Client& client, const api::AnyValue& value, const std::string& file) {
  Done<DownloadFile> download = DownloadFile::open(file, value.handle);
  if (!download) {
    say(fmt::format("kvcli: {}", download.error()));
    return ExitCode::error;
  }
  const tools::Interrupt interrupt;
  TransferProgress progress(value.size, download->bytes());
  std::string failed;
  auto write = [&](std::string_view piece) -> api::Result<void> {
    Done<void> written = download->write(piece);
    if (!written) failed = "kvcli: " + written.error();
    if (interrupt.came()) failed = "kvcli: interrupted";
    if (!failed.empty()) return api::Error{};
    progress.show(download->bytes());
    return {};
  };
  const api::Result<void> read = client.read(value, write, {.from = download->bytes()}, stall_timeout(session));
  progress.clear();
  if (read)
    if (Done<void> whole = download->finish(); !whole) failed = "kvcli: " + whole.error();
  if (read && failed.empty()) return ExitCode::ok;
  ExitCode code = ExitCode::error;
  if (failed.empty())
    code = report(read.error());
  else
    say(failed);
  if (!value.is_large()) download->discard();
  if (download->can_resume())
    say(fmt::format("{} of {} bytes are here: repeat the command to resume", download->bytes(), value.size));
  return code;
}

ExitCode print_value(Session& session, api::Client& client, const api::AnyValue& value) {
  auto write = [raw = session.settings.format == Format::raw](std::string_view piece) -> api::Result<void> {
    const std::string text = raw ? std::string(piece) : escape_for(stdout, piece, "\n\t");
    if (std::fwrite(text.data(), 1, text.size(), stdout) == text.size()) return {};
    return api::Error{
        api::ErrorCode::invalid, {}, fmt::format("standard output cannot be written: {}", std::strerror(errno)), {}};
  };
  const api::Result<void> printed = client.read(value, write, {}, stall_timeout(session));
  return printed ? ExitCode::ok : report(printed.error());
}

void report_large_values(std::string_view key, const std::vector<api::AnyValue>& values) {
  for (const api::AnyValue& value : values)
    if (value.is_large())
      say(fmt::format("{}: a value of {}, which 'kvcli get KEY -o FILE' saves", escape_for(stderr, key),
                      bytes_in_words(value.size)));
}

api::Result<api::Written> rewrite_value(Session& session, api::Client& client, const std::string& key,
                                        const api::AnyValue& value, api::WriteOptions options) {
  options.timeout = stall_timeout(session);
  api::Upload upload(client, key, std::move(options));
  TransferProgress progress(value.size, 0);
  std::uint64_t done = 0;
  auto write = [&](std::string_view piece) {
    done += piece.size();
    if (value.is_large()) progress.show(done);
    return upload.write(piece);
  };
  const api::Result<void> copied = client.read(value, write, {}, stall_timeout(session));
  progress.clear();
  if (!copied) return copied.error();
  return upload.commit();
}

}  // namespace starling::cli
