#include "backup/metadata.hpp"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <array>
#include <utility>

#include <nlohmann/json.hpp>

#include "backup/archive_writer.hpp"
#include "backup/block_file.hpp"
#include "backup/json_bytes.hpp"
#include "base/hash.hpp"
#include "base/time.hpp"

namespace starling::backup {
namespace {

std::string metadata_path(const std::filesystem::path& directory) { return directory / "backup.json"; }

constexpr std::array<std::string_view, 4> level_names{"default", "one", "quorum", "all"};

nlohmann::ordered_json encode_level(const api::Level& level) {
  if (level.kind == api::Level::Kind::number) return level.count;
  return level_names.at(std::to_underlying(level.kind));
}

/// Throws if the JSON has another form.
api::Level decode_level(const nlohmann::ordered_json& json) {
  for (const api::Level& level : {api::Level(), api::Level::one(), api::Level::quorum(), api::Level::all()})
    if (json == encode_level(level)) return level;
  return api::Level::number(json);
}

nlohmann::ordered_json encode_defaults(const std::string& bucket, const api::BucketDefaults& defaults) {
  nlohmann::ordered_json json{{"name", encode_bytes(bucket)},
                              {"latest", defaults.replace.value_or(false)},
                              {"ttl_ms", defaults.ttl.value_or(0ms).count()},
                              {"r", encode_level(defaults.r.value_or(api::Level()))},
                              {"w", encode_level(defaults.w.value_or(api::Level()))}};
  if (defaults.compress == false) json["compression"] = "none";
  if (defaults.atomic_items == true) json["atomic_items"] = true;
  return json;
}

api::BucketDefaults decode_defaults(const nlohmann::ordered_json& json) {
  return {json.at("latest").get<bool>(),
          std::chrono::milliseconds(json.at("ttl_ms").get<std::int64_t>()),
          decode_level(json.at("r")),
          decode_level(json.at("w")),
          json.value("compression", "") != "none",
          json.value("atomic_items", false)};
}

nlohmann::ordered_json encode_all_defaults(const DefaultsByBucket& buckets) {
  auto json = nlohmann::ordered_json::array();
  for (const auto& [name, defaults] : buckets) json.push_back(encode_defaults(name, defaults));
  return json;
}

DefaultsByBucket decode_all_defaults(const nlohmann::ordered_json& json) {
  DefaultsByBucket buckets;
  for (const auto& bucket : json) buckets[decode_bytes(bucket.at("name"))] = decode_defaults(bucket);
  return buckets;
}

}  // namespace

std::string Metadata::id() const {
  std::string content = cluster + begun + (base ? base->id : "");
  for (const auto& [file, checksum] : checksums) content += checksum;
  return fmt::format("{:016x}", hash64(content));
}

bool last_write_wins(const DefaultsByBucket& defaults, std::string_view bucket) {
  const auto found = defaults.find(std::string(bucket));
  return found != defaults.end() && found->second.replace == true;
}

bool has_atomic_items(const DefaultsByBucket& defaults, std::string_view bucket) {
  const auto found = defaults.find(std::string(bucket));
  return found != defaults.end() && found->second.atomic_items == true;
}

std::set<std::string, std::less<>> uncompressed_buckets(const DefaultsByBucket& defaults) {
  std::set<std::string, std::less<>> names;
  for (const auto& [name, bucket] : defaults)
    if (bucket.compress == false) names.insert(name);
  return names;
}

bool same_defaults(const api::BucketDefaults& one, const api::BucketDefaults& other) {
  return encode_defaults({}, one) == encode_defaults({}, other);
}

bool holds_backup(const std::filesystem::path& directory) {
  std::error_code ignored;
  return std::filesystem::exists(metadata_path(directory), ignored);
}

Outcome<Metadata> load_metadata(const std::filesystem::path& directory) {
  const std::string path = metadata_path(directory);
  const auto text = PiecedFile::read_whole(path);
  if (!text)
    return usage_error(fmt::format("there is no backup in {}: {}", directory.string(), text.error().error.message));
  return parse_metadata(*text, path);
}

Outcome<Metadata> parse_metadata(std::string_view text, const std::string& path) {
  try {
    const auto json = nlohmann::ordered_json::parse(text);
    const int format = json.at("starling_backup");
    if (format < 1 || format > shared_contexts_format)
      return usage_error(fmt::format("{} has format {}, and this release reads up to {}: use a newer kvcli", path,
                                     format, shared_contexts_format));
    Metadata metadata{.format = format,
                      .cluster = json.at("cluster"),
                      .epoch = json.at("epoch"),
                      .replicas = json.at("replicas"),
                      .partitions = json.at("partitions"),
                      .members = json.at("members"),
                      .begun = json.at("begun"),
                      .ended = json.value("ended", ""),
                      .users = json.value("users", std::size_t{0}),
                      .users_checksum = json.value("users_checksum", ""),
                      .checksums = json.value("checksums", std::map<std::string, std::string>()),
                      .r = json.value("r", 0U),
                      .r_needed = json.value("r_needed", 0U),
                      .version_lead = std::chrono::milliseconds(json.value("version_lead_ms", std::int64_t{0})),
                      .sequence = json.value("sequence", std::uint64_t{0}),
                      .streamed = json.value("streamed", false)};
    if (metadata.finished()) metadata.counts = {json.at("keys"), json.at("deleted"), json.at("bytes")};
    if (metadata.encrypted() || (format >= atomic_items_format && json.contains("encrypted_to")))
      metadata.recipients = json.at("encrypted_to").get<security::Fingerprints>();
    if (metadata.encrypted() && metadata.recipients.empty()) return usage_error(path + " is damaged: it names no key");
    if (format == incremental_format || json.contains("base")) {
      const auto& base = json.at("base");
      metadata.base = Metadata::Base{decode_bytes(base.at("path")), base.at("begun"), base.at("id")};
    }
    if (format < extended_format) return metadata;
    metadata.counts.atomic = json.at("atomic_keys");
    metadata.collections = json.contains("items");
    metadata.counts.items = json.value("items", std::uint64_t{0});
    metadata.counts.atomic_items = json.value("atomic_items", std::uint64_t{0});
    if (!metadata.encrypted()) metadata.buckets = decode_all_defaults(json.at("buckets"));
    return metadata;
  } catch (const std::exception&) {
    return usage_error(path + " is damaged, or does not belong to a backup");
  }
}

Outcome<> save_metadata(const std::filesystem::path& directory, const Metadata& metadata) {
  nlohmann::ordered_json json{{"starling_backup", metadata.format},
                              {"cluster", metadata.cluster},
                              {"epoch", metadata.epoch},
                              {"replicas", metadata.replicas},
                              {"partitions", metadata.partitions},
                              {"members", metadata.members},
                              {"begun", metadata.begun},
                              {"r", metadata.r},
                              {"r_needed", metadata.r_needed}};
  if (metadata.finished()) {
    json["ended"] = metadata.ended;
    json["keys"] = metadata.counts.keys;
    json["deleted"] = metadata.counts.deleted;
    json["bytes"] = metadata.counts.bytes;
    json["checksums"] = metadata.checksums;
  }
  if (metadata.format >= extended_format) {
    json["atomic_keys"] = metadata.counts.atomic;
    if (metadata.collections) json["items"] = metadata.counts.items;
    if (metadata.counts.atomic_items > 0) json["atomic_items"] = metadata.counts.atomic_items;
    if (!metadata.encrypted()) json["buckets"] = encode_all_defaults(metadata.buckets);
  }
  if (metadata.version_lead > 0ms) json["version_lead_ms"] = metadata.version_lead.count();
  if (metadata.streamed) json["streamed"] = true;
  if (metadata.sequence > 0) json["sequence"] = metadata.sequence;
  if (metadata.encrypted()) json["encrypted_to"] = metadata.recipients;
  if (const auto& base = metadata.base)
    json["base"] = {{"path", encode_bytes(base->path)}, {"begun", base->begun}, {"id", base->id}};
  if (metadata.users > 0) {
    json["users"] = metadata.users;
    if (!metadata.encrypted()) json["users_checksum"] = metadata.users_checksum;
  }
  auto file = stage_backup_file(metadata_path(directory), metadata);
  if (!file) return std::unexpected(file.error());
  file->write(json.dump(2) + '\n');
  if (auto saved = file->commit_as(metadata_path(directory)); !saved || metadata.output) return saved;
  auto entries = File::open(directory / ".", "re");
  return entries ? entries->sync() : std::unexpected(entries.error());
}

Outcome<File> stage_backup_file(const std::filesystem::path& path, const Metadata& metadata) {
  if (metadata.output) return metadata.output->create(path.filename());
  std::error_code ignored;
  return File::stage(path, std::filesystem::exists(path, ignored) ? path.string() : metadata_path(path.parent_path()));
}

Outcome<> save_encrypted_buckets(const std::filesystem::path& directory, Metadata& metadata) {
  metadata.checksums.erase("buckets");
  if (!metadata.encrypted() || metadata.buckets.empty()) return {};
  return save_encrypted(directory / "buckets", encode_all_defaults(metadata.buckets).dump(), metadata);
}

Outcome<> load_encrypted_buckets(const std::filesystem::path& directory, Metadata& metadata) {
  if (!metadata.checksums.contains("buckets")) return {};
  const std::string path = directory / "buckets";
  const auto text = load_encrypted(path, metadata);
  if (!text) return std::unexpected(text.error());
  try {
    if (!metadata.locked()) metadata.buckets = decode_all_defaults(nlohmann::ordered_json::parse(*text));
  } catch (const std::exception&) {
    return local_error(path + " is damaged");
  }
  return {};
}

std::string format_utc(std::time_t time) { return fmt::format("{:%Y-%m-%d %H:%M:%S} UTC", fmt::gmtime(time)); }

std::time_t parse_utc(const std::string& text) {
  std::tm time{};
  return strptime(text.c_str(), "%Y-%m-%d %H:%M:%S UTC", &time) != nullptr ? timegm(&time) : 0;
}

}  // namespace starling::backup
