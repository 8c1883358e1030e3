#include <set>

#include "fixtures.hpp"
#include "security/random.hpp"

namespace starling::security {
namespace {

TEST_CASE("a key survives its file, with everything derived from it") {
  const ClusterKey key = parse_cluster_keys(old_key().file_text()).value().at(0);
  CHECK(key.fingerprint() == old_key().fingerprint());
  CHECK(key.admin_token() == old_key().admin_token());
  CHECK(key.gossip_key() == old_key().gossip_key());
  CHECK(key.admin_token() != next_key().admin_token());
  CHECK(key.gossip_key() != next_key().gossip_key());
  CHECK(key.admin_token() != token_from(key.gossip_key()));
  CHECK_FALSE(key.ca_pem().contains("PRIVATE"));
}

TEST_CASE("key files can be joined and edited as people do") {
  std::string first = old_key().file_text(), second;
  first.pop_back();
  for (const char c : next_key().file_text()) second += c == '\n' ? "\r\n  " : std::string(1, c);
  const ClusterKeys keys = parse_cluster_keys("\xef\xbb\xbf" + first + second + first).value();
  CHECK(keys == ClusterKeys{old_key(), next_key()});
  CHECK(fingerprints(keys) == old_key().fingerprint() + " and " + next_key().fingerprint());
}

TEST_CASE("a key file that is cut short or damaged is refused") {
  const std::string text = old_key().file_text();
  for (std::size_t size = 0; size < text.size() - 1; size += 7) CHECK_FALSE(parse_cluster_keys(text.substr(0, size)));
  for (std::size_t at = 0; at < text.size(); at += 5) {
    std::string damaged = text;
    damaged[at] = damaged[at] == 'A' ? 'B' : 'A';
    const Result<ClusterKeys> keys = parse_cluster_keys(damaged);
    if (keys) CHECK(keys->at(0).admin_token() == old_key().admin_token());
    if (keys) CHECK(keys->at(0) == old_key());
  }
}

TEST_CASE("errors about a key file give the remedy") {
  const std::string text = old_key().file_text();
  check_fails(parse_cluster_keys(""), "kvcli security init");
  check_fails(parse_cluster_keys(old_key().ca_pem()), old_key().fingerprint() + " without its private key");
  check_fails(parse_cluster_keys(text.substr(text.find("-----BEGIN PRIVATE"))), "without its certificate");
  check_fails(parse_cluster_keys("token = \"stl_x\"\n" + old_key().ca_pem()), "is a login file");
  check_fails(read_cluster_keys("/nonexistent/cluster.key"), "/nonexistent/cluster.key: cannot be read");
  check_fails(read_cluster_keys("/dev/zero"), "larger than 1 MiB");
}

TEST_CASE("tokens are distinct and need no quoting") {
  std::set<std::string> tokens;
  for (int i = 0; i < 100; ++i) tokens.insert(generate_token());
  CHECK(tokens.size() == 100);
  for (const std::string& token : tokens) {
    CHECK(token.size() == 47);
    CHECK(token.starts_with("stl_"));
    CHECK(token.find_first_of("+/=") == std::string::npos);
  }
}

}  // namespace
}  // namespace starling::security
