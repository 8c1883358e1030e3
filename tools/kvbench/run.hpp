#pragma once

#include <optional>
#include <string>
#include <vector>

#include "client/loop.hpp"
#include "common/interrupt.hpp"
#include "common/load/mix.hpp"
#include "common/load/plan.hpp"
#include "common/load/ranges.hpp"
#include "common/load/rate_timer.hpp"
#include "common/load/stretches.hpp"
#include "common/load/tally.hpp"
#include "kvbench/lanes.hpp"
#include "kvbench/ledger.hpp"
#include "kvbench/pace.hpp"

namespace starling::bench {

/// One run: draws operations at their pace, carries each through its requests, and tallies. All on
/// one loop and one thread, with a fixed number of slots for what is under way.
class Run final : private client::Endpoint::Listener {
 public:
  Run(const Plan& plan, client::Credentials credentials, std::vector<client::HostPort> nodes, api::RingInfo ring,
      Ledger& ledger);

  /// Connects, runs until its end or Ctrl-C, waits for the last answers. An error in words if it could not begin.
  Result<Tally> go();

 private:
  enum class Stage : std::uint8_t { free, reading, writing };
  struct Operation {
    Stage stage{Stage::free};
    Mix::Drawn what;
    std::uint16_t generation{};  ///< tells an answer to an earlier use of the slot
    Lane* lane{};
    Instant intended, sent, last_sent;
    std::uint64_t version{};    ///< that it writes
    std::uint64_t must_show{};  ///< that its read may not miss
    std::size_t inserts{};      ///< acknowledged before its query began
    std::vector<std::string> found;  ///< the sort keys of its query's pages so far
  };

  void on_usable(client::Endpoint& endpoint) override;
  void on_answer(client::Endpoint& endpoint, const client::Connection::Answer& answer) override;
  void on_unusable(client::Endpoint& endpoint, const std::string& why) override;

  void begin();
  void start_rate_timer();
  void on_tick();
  /// Begins what is due, as far as there are slots.
  void pump();
  void start(std::size_t slot, Instant intended, Instant now);
  void send_read(std::size_t slot, const std::string& key);
  void send_write(std::size_t slot, const std::string& key);
  void send_atomic(std::size_t slot, std::string key);
  void send_query(std::size_t slot, std::string_view cursor);
  RangeQuery query_of(const Operation& operation) const;
  std::string collection_of(std::size_t slot) const;
  void send(std::size_t slot, std::string_view key, const client::Request& request);
  void on_read(std::size_t slot, wire::Reader result);
  void on_written(std::size_t slot, wire::Reader result);
  void on_atomic(std::size_t slot, wire::Reader result);
  void on_page(std::size_t slot, wire::Reader result);
  void note_siblings(std::size_t count);
  void finish(std::size_t slot);
  void fail_with(std::size_t slot, std::string_view error);
  void release(std::size_t slot);
  void expire_silent(Instant now);

  const Plan& plan_;
  Ledger& ledger_;
  Inserts inserts_;
  Mix mix_;
  Mix::Drawn next_, after_next_;  ///< drawn ahead, so that the ledger can expect them
  Random request_ids_;            ///< never those of another run: the nodes would know its writes again
  client::Loop loop_;
  Lanes lanes_;
  std::optional<Pace> pace_;  ///< once all are connected
  std::vector<Operation> operations_;
  std::vector<std::size_t> free_;
  Tally tally_;
  Stretches stretches_;
  std::optional<tools::Interrupt> interrupt_;  ///< likewise: before that, Ctrl-C ends the program
  Instant begun_;
  Instant last_expiry_;
  Instant next_look_;
  Instant next_ring_;
  std::string trouble_;
  bool ended_{};  ///< the tally is final
  client::Ticker ticker_;
  RateTimer rate_timer_;
  client::OwnedHandle<uv_poll_t> beats_;  ///< of an open loop
};

}  // namespace starling::bench
