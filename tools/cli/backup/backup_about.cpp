#include "cli/backup/backup_about.hpp"

#include <fcntl.h>
#include <fmt/chrono.h>
#include <fmt/format.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <ctime>
#include <fstream>

#include "cli/output.hpp"

namespace starling::cli {
namespace {

constexpr int format = 1;

std::filesystem::path about_file(const std::filesystem::path& directory) { return directory / "backup.json"; }

Json json_of(const BackupAbout& about) {
  Json json{{"starling_backup", format},  {"cluster", about.cluster},       {"epoch", about.epoch},
            {"replicas", about.replicas}, {"partitions", about.partitions}, {"members", about.members},
            {"begun", about.begun}};
  if (!about.whole()) return json;
  json["ended"] = about.ended;
  json["keys"] = about.counts.keys;
  json["deleted"] = about.counts.deleted;
  json["bytes"] = about.counts.bytes;
  return json;
}

BackupAbout about_of(const Json& json) {
  BackupAbout about{.cluster = json.at("cluster"),
                    .epoch = json.at("epoch"),
                    .replicas = json.at("replicas"),
                    .partitions = json.at("partitions"),
                    .members = json.at("members"),
                    .begun = json.at("begun"),
                    .ended = json.value("ended", ""),
                    .counts = {}};
  if (about.whole()) about.counts = {json.at("keys"), json.at("deleted"), json.at("bytes")};
  return about;
}

bool sync(const std::filesystem::path& path) {
  const int file = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  const bool synced = file >= 0 && fsync(file) == 0;
  if (file >= 0) ::close(file);
  return synced;
}

}  // namespace

bool holds_backup(const std::filesystem::path& directory) {
  std::error_code ignored;
  return std::filesystem::exists(about_file(directory), ignored);
}

Done<BackupAbout> load_about(const std::filesystem::path& directory) {
  const std::string name = about_file(directory).string();
  std::ifstream file(name);
  if (!file) return std::unexpected(fmt::format("there is no backup in {}: {} is missing", directory.string(), name));
  const Json json = Json::parse(file, nullptr, false);
  if (!json.is_object() || !json.contains("starling_backup"))
    return std::unexpected(fmt::format("{} is damaged, or is none of a backup", name));
  if (json["starling_backup"] != format)
    return std::unexpected(fmt::format("{} is of format {}, and this release knows format {}: take a newer kvcli", name,
                                       json["starling_backup"].dump(), format));
  try {
    return about_of(json);
  } catch (const Json::exception&) {
    return std::unexpected(fmt::format("{} is damaged", name));
  }
}

Done<void> save_about(const std::filesystem::path& directory, const BackupAbout& about) {
  const std::filesystem::path name = about_file(directory);
  const std::filesystem::path part = name.string() + ".part";
  std::ofstream file(part);
  file << json_of(about).dump(2) << '\n';
  file.close();
  const bool written = file.good() && sync(part) && std::rename(part.c_str(), name.c_str()) == 0 && sync(directory);
  if (written) return {};
  return std::unexpected(fmt::format("{} cannot be written: {}", name.string(), std::strerror(errno)));
}

std::string utc_now() { return fmt::format("{:%Y-%m-%d %H:%M:%S} UTC", fmt::gmtime(std::time(nullptr))); }

}  // namespace starling::cli
