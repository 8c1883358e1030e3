#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <vector>

#include "backup/environment.hpp"
#include "security/login.hpp"
#include "starling/client.hpp"

namespace starling::cli {

enum class Format {
  table,  ///< for people
  json,   ///< for programs: one document, or one per line for what comes as a list
  raw,    ///< the bytes of values, nothing added
};

/// What every command obeys.
struct Settings {
  std::vector<std::string> nodes;
  Format format{Format::table};
  std::chrono::milliseconds timeout{5000};
  bool timeout_chosen{};  ///< by --timeout
  std::string bucket;
  bool bucket_chosen{};  ///< by --bucket or `use`, even if it is the default bucket
  api::Level r, w;
  std::string login;  ///< paths; at most one of the two is set
  std::string cluster_key;
  std::string zone;
  bool verbose{};
};

/// The settings and the one client that all commands of this process share, opened by the first
/// that needs it.
class Session {
 public:
  Settings settings;

  api::Result<api::Client*> client();
  /// Returns the options for another client, with this session's credentials.
  api::ClientOptions client_options(std::vector<std::string> nodes) const;
  /// Reads the credentials that --cluster-key, --login or STARLING_LOGIN names. Fails if none does.
  backup::Outcome<security::Login> login() const;

  api::ReadOptions read_options(api::ReadOptions options = {}) const {
    options.bucket = settings.bucket;
    options.r = settings.r;
    options.timeout = settings.timeout;
    return options;
  }
  /// Returns the options of a read that precedes a write. Unless -r is given, it needs no more replicas than -w.
  api::ReadOptions read_before_write() const {
    api::ReadOptions options = read_options();
    if (settings.r.kind == api::Level::Kind::standard) options.fallback_r = settings.w;
    options.for_write = true;
    return options;
  }

 private:
  std::optional<api::Client> client_;
};

}  // namespace starling::cli
