#include <doctest/doctest.h>
#include <unistd.h>

#include <filesystem>

#include "backup/saved_users.hpp"
#include "kvcli/security/grant_words.hpp"
#include "kvcli/security/security_status.hpp"

namespace starling::cli {
namespace {

TEST_CASE("grants are shown as the flags that give them") {
  CHECK(grant_flags({.read = {"", "it's"}, .write = {"carts"}, .read_all = true, .roles = {"monitor"}}) ==
        R"(--read '' --read 'it'\''s' --write carts --read-all --role monitor)");
}

TEST_CASE("a revoke warns of grants that are absent or still covered") {
  const auto warnings = [](const api::Grants& has, const api::Grants& revoked) {
    return revoke_warnings({.name = "u", .grants = has}, revoked);
  };
  CHECK(warnings({.read = {"a"}, .write = {"b"}}, {.read = {"a"}}).empty());
  CHECK(warnings({.read = {"a"}, .write = {"a"}}, {.read = {"a"}, .write = {"a"}}).empty());
  CHECK(warnings({.write = {"a"}, .read_all = true}, {.write = {"a"}}).empty());
  CHECK(warnings({}, {.read_all = true}) == std::vector<std::string>{"u did not have --read-all"});
  CHECK(warnings({.read = {"a"}, .write_all = true}, {.read = {"a"}}).at(0).contains("covered by --write-all"));
  CHECK(warnings({.roles = {"admin", "monitor"}}, {.roles = {"monitor"}}).at(0).contains("covered by --role admin"));
}

TEST_CASE("the status warns of plain connections beyond loopback, and of an upgrade that can be finished") {
  const api::Security open{.mode = "open"};
  api::Status status{.epoch = 1, .security = open, .upgrade_pending = true};
  status.members = {{.id = "1", .name = "a", .state = "alive", .in_ring = true, .self = true},
                    {.id = "2", .name = "b", .state = "alive", .client_address = "10.0.0.2:4701", .in_ring = true}};
  CHECK(security_summary(status) == std::vector<std::string>{"Security: open, no cluster key."});
  status.members[1].security = open;
  CHECK(plain_warning(status).contains("allowed on b:"));
  CHECK(security_summary(status).back().contains("kvcli cluster upgrade finish"));
  status.upgrade_finished = true;
  CHECK(security_summary(status).back().contains("no atomic items"));
  status.upgrade_pending = false;
  status.members[1].security = {.mode = "secured", .key_fingerprints = {"f"}};
  CHECK(security_summary(status) ==
        std::vector<std::string>{"Security: open, no cluster key on a; secured, key f on b."});
}

TEST_CASE("saved users keep bucket names that are not text, and belong to one backup") {
  const auto directory = std::filesystem::temp_directory_path() / ("starling-users-" + std::to_string(getpid()));
  std::filesystem::create_directory(directory);
  const std::vector<api::User> users{{"u", {.read = {"", "\xff"}, .write_all = true, .roles = {"backup"}}, "01", "02"}};
  backup::Metadata metadata, other;
  CHECK(backup::save_users(directory, users, metadata));
  CHECK(backup::load_users(directory, metadata).value() == users);
  CHECK(backup::save_users(directory, {{.name = "v"}}, other));
  CHECK_FALSE(backup::load_users(directory, metadata));
  std::filesystem::remove_all(directory);
}

}  // namespace
}  // namespace starling::cli
