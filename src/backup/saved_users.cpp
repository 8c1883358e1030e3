#include "backup/saved_users.hpp"

#include <fmt/format.h>
#include <sys/stat.h>

#include <nlohmann/json.hpp>

#include "backup/archive_reader.hpp"
#include "backup/block_file.hpp"
#include "backup/json_bytes.hpp"
#include "base/hash.hpp"

namespace starling::backup {
namespace {

std::string users_path(const std::filesystem::path& directory, const Metadata& metadata) {
  return directory / (metadata.encrypted() ? "users" : "users.json");
}

std::string users_checksum(std::string_view text) { return fmt::format("{:016x}", hash64(text)); }

nlohmann::ordered_json encode_buckets(const std::set<std::string>& buckets) {
  auto json = nlohmann::ordered_json::array();
  for (const std::string& bucket : buckets) json.push_back(encode_bytes(bucket));
  return json;
}

/// Throws if the JSON has another form.
std::set<std::string> decode_buckets(const nlohmann::ordered_json& json) {
  std::set<std::string> buckets;
  for (const auto& bucket : json) buckets.insert(decode_bytes(bucket));
  return buckets;
}

}  // namespace

Outcome<> save_users(const std::filesystem::path& directory, const std::vector<api::User>& users, Metadata& metadata) {
  const std::string path = users_path(directory, metadata);
  std::error_code ignored;
  if (users.empty() && !metadata.output) std::filesystem::remove(path, ignored);  // of an interrupted run
  metadata.users = users.size();
  if (users.empty()) return {};
  auto json = nlohmann::ordered_json::array();
  for (const api::User& user : users)
    json.push_back({{"name", user.name},
                    {"read", encode_buckets(user.grants.read)},
                    {"write", encode_buckets(user.grants.write)},
                    {"read_all", user.grants.read_all},
                    {"write_all", user.grants.write_all},
                    {"roles", user.grants.roles},
                    {"token_hash", user.token_hash},
                    {"previous_token_hash", user.previous_token_hash},
                    {"expires_ms", user.expires_ms},
                    {"previous_expires_ms", user.previous_expires_ms}});
  const std::string text = json.dump(2) + '\n';
  if (metadata.encrypted()) return save_encrypted(path, text, metadata);
  metadata.users_checksum = users_checksum(text);
  const bool is_new = !metadata.output && !std::filesystem::exists(path, ignored);
  auto file = stage_backup_file(path, metadata);
  if (!file) return std::unexpected(file.error());
  if (is_new) fchmod(file->descriptor(), 0600);  // an older release may have begun the backup, readable by all
  file->write(text);
  return file->commit_as(path);
}

Outcome<std::vector<api::User>> load_users(const std::filesystem::path& directory, const Metadata& metadata) {
  std::vector<api::User> users;
  if (metadata.users == 0) return users;
  const std::string path = users_path(directory, metadata);
  const auto damaged = local_error(path + " is damaged, or belongs to another backup");
  try {
    const auto text = metadata.encrypted() ? load_encrypted(path, metadata)
                      : metadata.input     ? metadata.input->kept("users.json")
                                           : PiecedFile::read_whole(path);
    if (!text) return std::unexpected(text.error());
    if (metadata.locked()) return users;
    if (!metadata.encrypted() && users_checksum(*text) != metadata.users_checksum) return damaged;
    for (const auto& user : nlohmann::ordered_json::parse(*text))
      users.push_back({.name = user.at("name"),
                       .grants = {.read = decode_buckets(user.at("read")),
                                  .write = decode_buckets(user.at("write")),
                                  .read_all = user.at("read_all"),
                                  .write_all = user.at("write_all"),
                                  .roles = user.at("roles")},
                       .token_hash = user.at("token_hash"),
                       .previous_token_hash = user.at("previous_token_hash"),
                       .expires_ms = user.value("expires_ms", std::uint64_t{}),
                       .previous_expires_ms = user.value("previous_expires_ms", std::uint64_t{})});
  } catch (const std::exception&) {
    return damaged;
  }
  return users;
}

std::string count_users(std::size_t count) { return fmt::format("{} {}", count, count == 1 ? "user" : "users"); }

}  // namespace starling::backup
