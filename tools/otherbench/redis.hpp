#pragma once

#include "otherbench/protocol.hpp"

namespace starling::otherbench {

/// Redis: a batch of GET, or one of SET with a WAIT at its end, which is answered when a replica has all of them.
/// With `waits_for_sync` WAITAOF follows, and parse() throws unless the master and a replica have synced it.
class Redis final : public Protocol {
 public:
  explicit Redis(RequestSpec spec) : spec_(std::move(spec)) {}

  std::string greeting() const override { return {}; }
  void ask(std::span<const Request> requests, std::string& out) override;
  std::size_t parse(std::string_view in, std::string& out) override;
  bool answered() const override { return awaited_ == 0; }

 private:
  void judge(std::string_view line);

  RequestSpec spec_;
  std::uint32_t batch_{};
  std::uint32_t awaited_{};  ///< answers
};

/// Returns the key's Redis Cluster slot, out of 16,384.
std::uint16_t slot_of(std::string_view key);

}  // namespace starling::otherbench
