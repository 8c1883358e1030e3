#pragma once

#include <algorithm>
#include <map>
#include <optional>

#include "gateway/operation/operation.hpp"

namespace starling::gateway {

/// The part of the budget that a core request holds until its reply.
struct Charge {
  std::size_t bytes{};
  bool reads{};  ///< the size of its reply is unknown
  Token key{};   ///< of a get
};

/// The memory that all connections of a node hold for requests and results.
struct Budget {
  std::size_t limit = 192 * 1024 * 1024;
  /// A connection may hold this much even when the limit is reached, so that small requests are always served.
  std::size_t guaranteed = 1280 * 1024;
  std::size_t used{};

  /// The size of a read is unknown until it returns, so reads in flight are paced by an estimate.
  std::size_t reads{};
  std::size_t read_estimate{};
  /// The last sizes seen of keys with values beyond `guaranteed`. Their reads are charged in advance.
  std::map<Token, std::size_t> big_keys{};

  /// Returns whether transfers should use their smallest buffers.
  bool tight() const { return used > limit / 4; }
  /// Updates the estimate, a decaying maximum of the sizes read and written.
  void observe(std::size_t bytes) { read_estimate = std::max(bytes, read_estimate - read_estimate / 8); }

  void note_size(Token key, std::size_t bytes) {
    constexpr std::size_t big_keys_max = 16 * 1024;
    if (!big_keys.empty()) big_keys.erase(key);
    if (bytes <= guaranteed) return;
    if (big_keys.size() == big_keys_max) big_keys.erase(big_keys.begin());
    big_keys.emplace(key, bytes);
  }

  /// Returns the last size seen of a big key, and 0 for any other.
  std::size_t known_size(Token key) const {
    const auto found = big_keys.find(key);
    return found == big_keys.end() ? 0 : found->second;
  }

  /// Updates the estimates, and returns the charge for a request of so many `bytes`. For a client's own request,
  /// `from_client` says how many of them the client has sent.
  Charge note_request(const port::ClientRequest& request, std::size_t bytes, std::optional<std::size_t> from_client);
  void note_reply(const Charge& charge, const port::ClientReply& reply);
};

// These return the bytes that the budget is charged with.
std::size_t payload_of(const Action& action);
std::size_t payload_of(const port::ClientRequest& request);
std::size_t payload_of(const port::ClientReply& reply);
/// Returns whether the reply may have a payload. Even an atomic write returns the key's value if it is not applied.
bool returns_payload(const port::ClientRequest& request);

}  // namespace starling::gateway
