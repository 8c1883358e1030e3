#include <fmt/format.h>

#include <cstdlib>

#include "backup/redis_import.hpp"
#include "kvcli/backup/commands.hpp"
#include "kvcli/backup/console.hpp"
#include "kvcli/documents/backup.hpp"
#include "kvcli/output/output.hpp"

namespace starling::cli {
namespace {

constexpr const char* redis_import_footer = R"(
The URL is redis://[USER:PASSWORD@]HOST[:PORT][/DATABASE], or rediss:// for TLS. Without a database, all are copied.
Database N goes to the bucket redisN, or to --bucket. The login may also be in REDIS_USERNAME and REDIS_PASSWORD.
Each key that cannot be copied is named with the reason, and the exit code is then 1.)";

struct RedisImportArguments {
  std::string url;
  std::string existing;
  backup::RedisImportOptions options;
};

void default_to_variable(std::string& text, const char* variable) {
  if (const char* value = std::getenv(variable); value != nullptr && text.empty()) text = value;
}

void summarise_redis_import(const backup::RedisImportCounts& counts, backup::Observer& out) {
  out.note(backup::count_keys(counts.written) + " written");
  if (counts.unchanged > 0) out.note(backup::count_keys(counts.unchanged) + " already there");
  if (counts.skipped > 0)
    out.note(fmt::format("{} kept with another value or deadline, such as {}: --existing replace overwrites them",
                         backup::count_keys(counts.skipped), counts.first_skipped));
  if (counts.expired > 0) out.note(backup::count_keys(counts.expired) + " expired or deleted during the copy");
  if (counts.failed > 0) out.note(backup::count_keys(counts.failed) + " failed");
}

ExitCode run_redis_import(Session& session, const RedisImportArguments& arguments) {
  auto url = backup::parse_redis_url(arguments.url);
  if (!url) return report_usage(url.error().message);
  default_to_variable(url->password, "REDIS_PASSWORD");
  default_to_variable(url->password, "REDISCLI_AUTH");
  if (!url->password.empty()) default_to_variable(url->user, "REDIS_USERNAME");
  backup::RedisImportOptions options = arguments.options;
  options.source.url = *url;
  options.replace = arguments.existing == "replace";
  if (session.settings.bucket_chosen) options.bucket = session.settings.bucket;
  if (options.bucket && !url->database)
    return report_usage("a bucket takes one database: end the URL with it, like /0");
  if (!url->tls && !(options.source.ca_file.empty() && options.source.certificate_file.empty()))
    return report_usage("certificates are for TLS: begin the URL with rediss://");
  return run_job(session, {}, [&](const backup::Environment& environment) -> backup::Outcome<> {
    const auto counts = backup::import_redis(environment, options);
    if (!counts) return std::unexpected(counts.error());
    if (session.settings.format != Format::json)
      summarise_redis_import(*counts, environment.observer);
    else
      print_as<documents::RedisImport>(*counts);
    return {};
  });
}

}  // namespace

void add_redis_import_command(const Builder& build) {
  auto arguments = std::make_shared<RedisImportArguments>();
  backup::RedisImportOptions& options = arguments->options;
  CLI::App* copy = build.command(build.app, "import-redis", "Copy the keys of a running Redis server; safe to repeat",
                                 arguments, run_redis_import);
  copy->add_option("url", arguments->url, "The server, like redis://10.0.0.5:6379/0")->required();
  copy->add_option("--match", options.pattern, "Only keys that match, as in SCAN")->type_name("PATTERN");
  copy->add_option("--existing", arguments->existing,
                   "If a key exists with another value or expiry time: keep it or overwrite it [skip]")
      ->check(tools::one_of({"skip", "replace"}))
      ->option_text("skip|replace");
  copy->add_flag("--cluster-node", options.cluster_node, "Copy this one primary of a Redis Cluster");
  copy->add_flag("--allow-stale", options.allow_stale, "Copy a replica although it has lost its primary");
  copy->add_flag("--allow-evictions", options.allow_evictions,
                 "Continue even if the Redis server evicts keys, as a full cache does");
  copy->add_option("--cacert", options.source.ca_file, "The CA certificates to trust; by default, those of the system")
      ->type_name("FILE");
  CLI::Option* certificate = copy->add_option("--cert", options.source.certificate_file, "A client certificate");
  CLI::Option* key = copy->add_option("--key", options.source.key_file, "The private key of --cert");
  certificate->type_name("FILE")->needs(key);
  key->type_name("FILE")->needs(certificate);
  copy->footer(redis_import_footer);
}

}  // namespace starling::cli
