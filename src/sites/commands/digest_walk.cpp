#include "sites/commands/digest_walk.hpp"

#include <memory>
#include <utility>

namespace starling::sites {
namespace {

constexpr std::size_t parallel_stretches = 16;

class Walker : public std::enable_shared_from_this<Walker> {
 public:
  Walker(feed::Runner& runner, DigestWalk walk, feed::Callback<Stretches> then)
      : runner_(runner), walk_(std::move(walk)), then_(std::move(then)) {}

  void advance() {
    while (goes_on_ && !error_ && running_ < parallel_stretches && !walk_.stretches.empty()) {
      const Stretch stretch = std::move(walk_.stretches.front());
      walk_.stretches.pop_front();
      ++running_;
      read_digest_pair(runner_, walk_.endpoint, walk_.site, stretch.partition, stretch.ranges,
                       std::bind_front(&Walker::on_pair, shared_from_this(), stretch));
    }
    if (running_ > 0) return;
    if (error_) return then_(std::unexpected(*error_));
    then_(std::move(walk_.stretches));
  }

 private:
  void on_pair(const Stretch& stretch, Result<DigestPair> pair) {
    --running_;
    if (pair) {
      format::ScanRanges rest = ranges_after(stretch.ranges, pair->reached);
      if (!rest.empty()) walk_.stretches.push_front({stretch.partition, std::move(rest)});
      goes_on_ &= walk_.visit(stretch.partition, *std::move(pair));
    } else {
      error_ = pair.error();
    }
    advance();
  }

  feed::Runner& runner_;
  DigestWalk walk_;
  feed::Callback<Stretches> then_;
  std::size_t running_{};
  bool goes_on_ = true;
  std::optional<Error> error_;
};

}  // namespace

Stretch whole_partition(PartitionId partition, const ring::Ring& ring) {
  return {partition, {{ring.first_token(partition), ring.last_token(partition)}}};
}

void walk_digests(feed::Runner& runner, DigestWalk walk, feed::Callback<Stretches> then) {
  std::make_shared<Walker>(runner, std::move(walk), std::move(then))->advance();
}

}  // namespace starling::sites
