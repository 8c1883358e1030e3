#pragma once

#include <deque>
#include <memory>
#include <string>
#include <vector>

#include "base/time.hpp"
#include "common/load/rate_timer.hpp"
#include "common/load/stretches.hpp"
#include "common/load/tally.hpp"
#include "otherbench/keys.hpp"
#include "otherbench/plan.hpp"
#include "otherbench/protocol.hpp"
#include "otherbench/socket.hpp"

namespace starling::otherbench {

/// One run on one thread: every connection asks for a batch, waits for its answers, and asks for the next.
class Load {
 public:
  explicit Load(const Plan& plan);
  ~Load();
  Load(const Load&) = delete;
  Load& operator=(const Load&) = delete;

  /// Runs until the time is up or all keys are loaded. Throws if a server disconnects or stalls.
  bench::Tally go();

 private:
  struct Line {
    Line(const Target& target, std::unique_ptr<Protocol> speaks, Keys& from)
        : socket(target), protocol(std::move(speaks)), keys(from) {}

    Socket socket;
    std::unique_ptr<Protocol> protocol;
    Keys& keys;
    std::vector<Request> asked;  ///< in flight
    Instant intended;            ///< their scheduled start
    bool waits_to_send{};
  };

  void connect();
  void start_rate_timer();
  /// Starts due requests on idle connections.
  void pump(Instant now);
  bool begin(Line& line, Instant intended);
  void parse(Line& line);
  void finish(Line& line);
  /// Sends, and polls for writability if output remains.
  void send(Line& line);

  const Plan& plan_;
  int poll_;
  std::vector<std::unique_ptr<Keys>> keys_;
  std::vector<std::unique_ptr<Line>> lines_;
  std::deque<Line*> free_;
  std::deque<Instant> due_;  ///< open-loop requests waiting for a connection
  bench::RateTimer rate_timer_;
  bench::Stretches stretches_;
  bench::Tally tally_;
  Instant begun_;
  bool over_{};
};

}  // namespace starling::otherbench
