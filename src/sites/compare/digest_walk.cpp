#include "sites/compare/digest_walk.hpp"

#include <memory>
#include <utility>

namespace starling::sites {
namespace {

constexpr std::size_t parallel_spans = 16;

class Walker : public std::enable_shared_from_this<Walker> {
 public:
  Walker(Runner& runner, DigestWalk walk, Callback<Spans> then)
      : runner_(runner), walk_(std::move(walk)), then_(std::move(then)) {}

  void advance() {
    while (goes_on_ && !error_ && running_ < parallel_spans && !walk_.spans.empty()) {
      const Span span = std::move(walk_.spans.front());
      walk_.spans.pop_front();
      ++running_;
      read_digest_pair(runner_, walk_.sides, span.partition, span.ranges,
                       std::bind_front(&Walker::on_pair, shared_from_this(), span));
    }
    if (running_ > 0) return;
    if (error_) return then_(std::unexpected(*error_));
    then_(std::move(walk_.spans));
  }

 private:
  void on_pair(const Span& span, Result<DigestPair> pair) {
    --running_;
    if (pair) {
      format::ScanRanges rest = ranges_after(span.ranges, pair->reached);
      if (!rest.empty()) walk_.spans.push_front({span.partition, std::move(rest)});
      goes_on_ &= walk_.visit(span.partition, *std::move(pair));
    } else {
      error_ = pair.error();
    }
    advance();
  }

  Runner& runner_;
  DigestWalk walk_;
  Callback<Spans> then_;
  std::size_t running_{};
  bool goes_on_ = true;
  std::optional<Error> error_;
};

}  // namespace

Span whole_partition(PartitionId partition, const ring::Ring& ring) {
  return {partition, {{ring.first_token(partition), ring.last_token(partition)}}};
}

Spans all_partitions(const ring::Ring& ring) {
  Spans spans;
  for (std::uint32_t id = 0; id < ring.partitions(); ++id)
    spans.push_back(whole_partition({static_cast<std::uint16_t>(id)}, ring));
  return spans;
}

void walk_digests(Runner& runner, DigestWalk walk, Callback<Spans> then) {
  std::make_shared<Walker>(runner, std::move(walk), std::move(then))->advance();
}

}  // namespace starling::sites
