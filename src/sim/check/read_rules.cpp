#include "sim/check/read_rules.hpp"

#include <fmt/format.h>

namespace starling::sim {

namespace {

class ReadCheck {
 public:
  ReadCheck(const KeyHistory& key, const Promises& promises, std::size_t at, Verdict& verdict)
      : key_(key), promises_(promises), at_(at), read_(key.op(at)), verdict_(verdict) {}

  /// Returns whether the read broke a rule.
  bool run() {
    for (const Bytes& bytes : read_.phantoms) report(fmt::format("returned {} bytes that nobody wrote", bytes.size()));
    if (read_.repeats) report("returned a value twice");
    OpSet values = key_.none();
    for (OpId value : read_.values) values.insert(places_.emplace_back(key_.place(value)));
    for (std::size_t place : places_) check_value(place);
    const OpSet gone = key_.accounted_for(values, read_.ended);
    for (std::size_t write = 0; write < key_.size(); ++write) check_shown(write, gone);
    return reported_;
  }

 private:
  void check_value(std::size_t place) {
    const OpId value = key_.id(place);
    const Op& put = key_.op(place);
    if (put.outcome == Outcome::refused || put.began > read_.ended)
      report(fmt::format("returned value {}, whose put was refused", value));
    for (std::size_t other : places_)
      if (key_.must_replace(other).contains(place))
        report(fmt::format("returned {} and what was written over it, {}", value, key_.id(other)));
  }

  /// Whether the read had to show the write takes longest to find out, and is asked last.
  void check_shown(std::size_t write, const OpSet& gone) {
    const Op& op = key_.op(write);
    if (!op.is_write() || op.ended >= read_.began) return;
    const auto is_due = [&] { return promises_.is_shown_to(read_, op); };
    if (read_.empty_context && is_due()) report(fmt::format("has no context, after #{}", key_.id(write)));
    if (op.kind == Op::Kind::put && !gone.contains(write) && is_due())
      report(fmt::format("lacks value {}, acknowledged before it began", key_.id(write)), {key_.id(write)});
    for (std::size_t place : places_)
      if (key_.must_replace(write).contains(place) && is_due())
        report(fmt::format("returned {}, which #{} had been written over", key_.id(place), key_.id(write)),
               {key_.id(write)});
  }

  void report(std::string_view what, std::set<OpId> ops = {}) {
    reported_ = true;
    ops.insert(key_.id(at_));
    ops.insert(read_.values.begin(), read_.values.end());
    verdict_.report("reads", key_.key(), fmt::format("get #{} {}", key_.id(at_), what), std::move(ops));
  }

  const KeyHistory& key_;
  const Promises& promises_;
  std::size_t at_;
  const Op& read_;
  std::vector<std::size_t> places_;  ///< of the values that it returned
  Verdict& verdict_;
  bool reported_{};
};

}  // namespace

void check_reads(const KeyHistory& key, const Promises& promises, Verdict& verdict) {
  for (std::size_t at = 0; at < key.size(); ++at)
    if (key.op(at).kind == Op::Kind::get && key.op(at).outcome == Outcome::done)
      if (ReadCheck(key, promises, at, verdict).run()) return;  // the verdict keeps only the first
}

}  // namespace starling::sim
