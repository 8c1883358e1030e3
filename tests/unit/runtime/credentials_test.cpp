#include "runtime/auth/credentials.hpp"

#include <doctest/doctest.h>

#include <fstream>
#include <nlohmann/json.hpp>

#include "runtime/auth/audit_log.hpp"
#include "runtime/auth/secured_mark.hpp"
#include "runtime/config/config.hpp"
#include "runtime/disk/directory_access.hpp"
#include "support/temp_directory.hpp"

using namespace starling;
using namespace starling::runtime;

namespace {

struct KeyedNode {
  KeyedNode() {
    settings.node.data_dir = place.path();
    settings.security.cluster_key = place.path() / "cluster.key";
    write(first.file_text());
    credentials = Credentials::load(settings, NodeId{1}, {}).value();
    credentials.subscribe([this] { ++changes; });
  }
  void write(const std::string& text) const { std::ofstream(settings.security.cluster_key) << text; }

  test::TempDirectory place;
  security::ClusterKey first = security::ClusterKey::generate().value();
  Settings settings;
  Credentials credentials;
  int changes = 0;
};

}  // namespace

TEST_CASE("a broken key file leaves the last good one in force until it is repaired") {
  KeyedNode node;
  CHECK(node.credentials.refresh().empty());
  node.write("half a file");
  node.credentials.refresh();
  CHECK(node.credentials.keys() == security::ClusterKeys{node.first});
  REQUIRE(node.credentials.problems({}).size() == 1);
  CHECK(node.credentials.problems({})[0].what.contains("cluster.key"));
  CHECK(node.changes == 0);

  node.write(node.first.file_text() + security::ClusterKey::generate()->file_text());
  CHECK(node.credentials.refresh().size() == 1);
  CHECK(node.credentials.keys().size() == 2);
  CHECK(node.credentials.problems({}).empty());
  CHECK(node.changes == 1);
}

TEST_CASE("an update of the credentials that fails changes nothing") {
  KeyedNode node;
  Settings mixed = node.settings;
  mixed.listen.insecure = true;
  Settings missing = mixed;
  missing.security.cluster_key = node.place.path() / "missing.key";
  CHECK_FALSE(node.credentials.update(missing));
  CHECK_FALSE(node.credentials.update(mixed, [] { return Result<>(fail(ErrorCode::disk_full, "full")); }));
  CHECK(node.credentials.mode() == SecurityMode::secured);
  CHECK(node.changes == 0);
  CHECK(node.credentials.update(mixed));
  CHECK(node.credentials.mode() == SecurityMode::mixed);
  CHECK(node.changes == 1);
}

TEST_CASE("only a secured node marks its directory, and the mark demands a key") {
  KeyedNode node;
  Settings mixed = node.settings, open = node.settings;
  mixed.listen.insecure = true;
  open.security.cluster_key.clear();
  REQUIRE(set_secured_mark(mixed));
  CHECK(check_secured_mark(open));
  REQUIRE(set_secured_mark(node.settings));
  CHECK(check_secured_mark(mixed));
  const auto refused = check_secured_mark(open);
  REQUIRE_FALSE(refused);
  CHECK(refused.error().message.contains(secured_mark(open).native()));
}

TEST_CASE("a key allows any listener, and a certificate needs its private key and a cluster key") {
  Settings settings;
  settings.listen.peer = "192.0.2.1:4702";
  CHECK(check(settings).error().message.contains("security.cluster_key"));
  settings.security.cluster_key = "cluster.key";
  CHECK(check(settings));
  settings.security.certificate = "tls.crt";
  CHECK(check(settings).error().message.contains("security.private_key"));
  settings.security.private_key = "tls.key";
  settings.security.cluster_key.clear();
  CHECK(check(settings).error().message.contains("needs security.cluster_key"));
}

TEST_CASE("the node's files are made private, and the directory too unless it is shared") {
  namespace fs = std::filesystem;
  const test::TempDirectory place;
  const fs::path segment = place.path() / "starling.log" / "1", notes = place.path() / "notes";
  fs::create_directory(segment.parent_path());
  for (const fs::path& file : {segment, notes}) std::ofstream(file) << "x";
  for (const fs::path& path : {place.path(), segment, notes}) fs::permissions(path, fs::perms::all);
  tighten_permissions(place.path());
  CHECK(fs::status(segment).permissions() == fs::perms::owner_all);
  CHECK(fs::status(notes).permissions() == fs::perms::all);
  CHECK(fs::status(place.path()).permissions() == fs::perms::all);
  fs::remove(notes);
  tighten_permissions(place.path());
  CHECK(fs::status(place.path()).permissions() == fs::perms::owner_all);
}

TEST_CASE("the audit log limits refusals, counts those left out, and keeps every administrative action") {
  using Kind = gateway::AuditEvent::Kind;
  const test::TempDirectory place;
  Log log(port::Severity::error, LogFormat::text, "");
  AuditLog audit(log);
  audit.use(AuditLog::open(place.path() / "audit.log").value());
  for (int i = 0; i < 100; ++i) {
    audit.record({.kind = Kind::login_failed}, Instant{});
    audit.record({.kind = Kind::requested, .user = "ops", .method = "user.add"}, Instant{});
  }
  audit.record({.kind = Kind::denied, .user = "shop", .subject = "a\n\x1b\xff"}, Instant{});
  audit.tick(Instant{} + 10s);
  audit.tick(Instant{} + 20s);

  std::vector<nlohmann::json> entries;
  std::ifstream file(place.path() / "audit.log");
  for (std::string line; std::getline(file, line);) entries.push_back(nlohmann::json::parse(line));
  REQUIRE(entries.size() == 20 + 100 + 1 + 1);
  CHECK(entries[120]["subject"].get<std::string>() == "a\\n\\x1b\\xff");
  CHECK(entries[121]["count"].get<int>() == 80);
  CHECK(audit.failed_logins() == 100);
}

TEST_CASE("no flood hides an export or another host's failed login, and repeated use is counted") {
  using Kind = gateway::AuditEvent::Kind;
  const test::TempDirectory place;
  Log log(port::Severity::error, LogFormat::text, "");
  {
    AuditLog audit(log);
    audit.use(AuditLog::open(place.path() / "audit.log").value());
    for (int i = 0; i < 5000; ++i) {
      const std::string number = std::to_string(i), remote = "192.0.2.1:" + number;
      audit.record({.kind = Kind::login_failed, .remote = remote}, Instant{});
      audit.record({.kind = Kind::logged_in, .user = "shop", .remote = remote}, Instant{});
      audit.record({.kind = Kind::scan, .user = "shop", .subject = number}, Instant{});
      audit.record({.kind = Kind::requested, .user = "shop", .method = "user.list"}, Instant{});
    }
    audit.record({.kind = Kind::login_failed, .remote = "192.0.2.2:1"}, Instant{});
    audit.record({.kind = Kind::export_all, .user = "shop", .subject = "größe\u2028\"}"}, Instant{});
  }
  std::ifstream file(place.path() / "audit.log");
  const std::string text{std::istreambuf_iterator<char>(file), {}};
  CHECK(std::ranges::count(text, '\n') == 22 + 2 + 1001 + 21 + 1);
  CHECK(text.contains("größe\\u2028\\\"}"));
  CHECK(text.contains("192.0.2.2"));
  CHECK(text.contains("4999,"));
}
