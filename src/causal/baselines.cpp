#include "causal/baselines.hpp"

#include <algorithm>

#include "base/byte_stream.hpp"
#include "base/hash.hpp"
#include "base/planted.hpp"
#include "causal/codec.hpp"

// An update: a format byte, the cluster, and up to the end its steps. A step: series, generation, parent, and the
// raised entries as a version vector with its length. A series: 16 times the partition, plus the vector.
namespace starling::causal {

namespace {

constexpr std::uint8_t update_format = 1;
constexpr std::uint64_t generation_max = std::uint64_t{1} << 48;
constexpr std::uint64_t vectors_max = 16;

std::uint64_t number_of(Series series) { return series.partition.value * vectors_max + series.vector; }

/// Calls `visit` with the cluster, each step without its entries, and their encoding.
Result<> read_update(BytesView update, const auto& visit) {
  ByteReader in(update);
  in.require(in.byte() == update_format);
  const ClusterId cluster{in.fixed64()};
  for (std::uint64_t lowest = 0; !in.failed() && !in.finished();) {
    const std::uint64_t number = in.varint(), generation = in.varint(), parent = in.fixed64();
    const BytesView raised = in.sized_bytes();
    in.require(number >= std::exchange(lowest, number + 1) && number / vectors_max <= UINT16_MAX && generation != 0 &&
               generation <= generation_max);
    const Series series{{static_cast<std::uint16_t>(number / vectors_max)},
                        static_cast<std::uint8_t>(number % vectors_max)};
    const BaselineUpdate::Step step{series, generation, parent, {}};
    if (!in.failed()) in.require(visit(cluster, step, raised));
  }
  if (in.failed()) return fail(ErrorCode::malformed, "malformed update of baselines");
  return {};
}

}  // namespace

Bytes encode(const BaselineUpdate& update) {
  ByteWriter out(64);
  out.byte(update_format);
  out.fixed64(update.cluster.value);
  Bytes bytes = std::move(out).take();
  for (const BaselineUpdate::Step& step : update.steps) {
    const Bytes raised = encode(step.raised);
    ByteWriter one(4 * varint_bytes_max + raised.size());
    one.varint(number_of(step.series));
    one.varint(step.generation);
    one.fixed64(step.parent);
    one.sized_bytes(raised);
    bytes += std::move(one).take();
  }
  return bytes;
}

std::uint64_t Baselines::name_of(BytesView update) { return hash64(update); }

Result<> Baselines::check(BytesView update) {
  return read_update(update, [](ClusterId, const BaselineUpdate::Step&, BytesView raised) {
    return decode_version_vector(raised).has_value();
  });
}

Result<> Baselines::add(BytesView update) {
  const std::uint64_t update_name = name_of(update);
  if (updates_.contains(update_name)) return {};
  if (auto valid = check(update); !valid) return valid;
  digest_ += update_name;
  bytes_ += update.size();
  const Bytes& kept = updates_[update_name] = update;
  return read_update(kept, [&](ClusterId cluster, const BaselineUpdate::Step& step, BytesView raised) {
    // Two nodes may define the same generation differently, and so may a cluster before and after a rollback.
    const std::uint64_t origin = planted(Bug::baselines_numbered) ? step.generation : update_name;
    const std::uint64_t name = hash_words(origin, number_of(step.series)) | 1;
    Head& head = heads_[{cluster, step.series}];
    head.latest = std::max(head.latest, {step.generation, name});
    steps_.emplace(name, Step{&head, step.parent, raised});
    return true;
  });
}

BaselinePtr Baselines::find(std::uint64_t name) const {
  const auto found = steps_.find(name);
  if (found == steps_.end()) return nullptr;
  if (const std::uint64_t latest = found->second.head->latest.name;
      name != latest && planted(Bug::baseline_name_ignored))
    return find(latest);
  const Step& step = found->second;
  if (BaselinePtr built = step.built.lock()) return built;
  BaselinePtr built = build(name);
  step.built = built;
  return (name == step.head->latest.name ? step.head->found_latest : step.head->found_older) = built;
}

BaselinePtr Baselines::build(std::uint64_t name) const {
  std::vector<Dot> entries;
  // A name depends on that of the parent, so only a collision of hashes could make a cycle.
  for (std::uint64_t next = name, steps_left = steps_.size(); next != 0; --steps_left) {
    const auto found = steps_.find(next);
    if (found == steps_.end() || steps_left == 0) return nullptr;
    const VersionVector raised = decode_version_vector(found->second.raised).value();
    entries.append_range(raised.differences());
    next = found->second.parent;
  }
  std::ranges::sort(entries, [](Dot a, Dot b) { return std::tie(a.actor, b.n) < std::tie(b.actor, a.n); });
  entries.erase(std::ranges::unique(entries, {}, &Dot::actor).begin(), entries.end());
  entries.shrink_to_fit();
  return std::make_shared<const Baseline>(name, std::move(entries));
}

Baselines::Latest Baselines::latest(ClusterId cluster, Series series) const {
  const auto found = heads_.find({cluster, series});
  return found != heads_.end() ? found->second.latest : Latest();
}

}  // namespace starling::causal
