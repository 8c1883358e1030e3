#include "causal/codec.hpp"

#include <algorithm>
#include <new>
#include <string>
#include <utility>
#include <vector>

#include "base/byte_stream.hpp"
#include "causal/baselines.hpp"
#include "causal/compressed.hpp"

namespace starling::causal {

namespace {

constexpr std::uint8_t format_version = 1;
/// In place of the version, and followed by the name of a baseline. Contexts use 2 for another purpose.
constexpr std::uint8_t format_compact = 3;
constexpr std::uint8_t kind_value = 0;
constexpr std::uint8_t kind_tombstone = 1;
constexpr std::uint8_t kind_expiring_value = 2;  ///< has a deadline; written only after the upgrade is finished
/// Added to a kind in place of compressed_flag, which releases before 0.5.0 would ignore. They refuse this.
constexpr std::uint8_t kind_compressed = 4;
/// Added to a kind if Sibling::replaces follows; written only after the upgrade to 0.7.0 is finished.
constexpr std::uint8_t kind_replacing = 8;

constexpr std::size_t dot_bytes_min = 8 + 1;
constexpr std::size_t dot_bytes_max = 8 + 5;
constexpr std::size_t sibling_bytes_min = dot_bytes_min + 1 + 3;
constexpr std::size_t sibling_bytes_max = dot_bytes_max + 1 + 6 * varint_bytes_max;  ///< without its strings
constexpr std::size_t dot_set_bytes_min = 8 + 2;

/// A run of dots costs a few bytes here and up to 65,536 containers of a bitmap in memory. All the
/// sets of one decode may hold as many together as one set can, a few MiB.
constexpr std::uint64_t containers_max = 65'536;

// --- Dots and version vectors -----------------------------------------------------------------

void write(ByteWriter& out, Dot dot) {
  out.fixed64(dot.actor.value);
  out.varint(dot.n);
}

Dot read_dot(ByteReader& in) {
  const ActorId actor{in.fixed64()};
  const std::uint64_t n = in.varint();
  in.require(actor && n != 0 && n <= counter_max);
  return {actor, n};
}

// With a baseline, only the differences are listed. An actor is then its position there plus 1, or 0 and its id.

void write(ByteWriter& out, ActorId actor, const Baseline& baseline) {
  const std::size_t index = baseline.index_of(actor);
  out.varint(index < baseline.entries.size() ? index + 1 : 0);
  if (index == baseline.entries.size()) out.fixed64(actor.value);
}

/// Returns the baseline's entry for the next actor.
Dot read_actor(ByteReader& in, const Baseline& baseline) {
  const std::uint64_t place = in.varint();
  if (place != 0 && place <= baseline.entries.size()) return baseline.entries[place - 1];
  const ActorId actor{in.fixed64()};
  in.require(place == 0 && actor && baseline[actor] == 0);
  return {actor, 0};
}

/// Returns the baseline of the compact encoding, or null if the plain one is as short.
const Baseline* useful_baseline(const VersionVector& vector) {
  return vector.baseline() && vector.differences().size() + 1 < vector.size() ? vector.baseline().get() : nullptr;
}

std::size_t bytes_max(const VersionVector& vector, const Baseline* baseline) {
  return 2 * varint_bytes_max +
         (baseline != nullptr ? vector.differences().size() : vector.size()) * (1 + dot_bytes_max);
}

void write(ByteWriter& out, const VersionVector& vector, const Baseline* baseline) {
  if (vector.baseline() && baseline == nullptr) return write(out, VersionVector(vector.entries()), nullptr);
  out.varint(vector.differences().size());
  for (const Dot& dot : vector.differences()) {
    if (baseline == nullptr) {
      write(out, dot);
    } else {
      write(out, dot.actor, *baseline);
      out.varint(dot.n);
    }
  }
}

VersionVector read_differences(ByteReader& in, const BaselinePtr& baseline) {
  std::vector<Dot> differences(in.count(2));
  ActorId previous;
  for (Dot& dot : differences) {
    const Dot shared = read_actor(in, *baseline);
    dot = {shared.actor, in.varint()};
    in.require(std::exchange(previous, dot.actor) < dot.actor && dot.n != shared.n && dot.n <= counter_max);
    if (in.failed()) return {};
  }
  return {baseline, std::move(differences)};
}

VersionVector read_version_vector(ByteReader& in, const BaselinePtr& baseline) {
  if (baseline) return read_differences(in, baseline);
  const std::size_t count = in.count(dot_bytes_min);
  if (count == 0) return {};  // as in most rows
  std::vector<Dot> entries;
  entries.reserve(count);
  for (std::size_t i = 0; i < count; ++i) {
    const Dot dot = read_dot(in);
    in.require(entries.empty() || entries.back().actor < dot.actor);
    if (in.failed()) return {};
    entries.push_back(dot);
  }
  return VersionVector(std::move(entries));
}

// --- Dot sets and what was seen ---------------------------------------------------------------
// The base, then the runs above it, each as (how far beyond the nearest place where it could begin,
// its length - 1). Every pair of numbers is then a valid run, and no set has two encodings.

void write(ByteWriter& out, const DotSet& dots) {
  const std::vector<Run> runs = runs_of(dots.above());
  out.varint(dots.base());
  out.varint(runs.size());
  std::uint64_t previous = dots.base();
  for (const Run& run : runs) {
    out.varint(run.first - previous - 2);
    out.varint(run.last - run.first);
    previous = run.last;
  }
}

DotSet read_dot_set(ByteReader& in, std::uint64_t& containers_left) {
  const std::uint64_t base = in.varint();
  in.require(base <= counter_max);
  const std::size_t count = in.count(2);
  Bitmap above;
  std::uint64_t previous = base;
  std::uint64_t container = 0;  // The first that no run has reached yet.
  for (std::size_t i = 0; i < count; ++i) {
    const std::uint64_t skip = in.varint();
    const std::uint64_t more = in.varint();
    in.require(skip <= counter_max && more <= counter_max);
    const std::uint64_t first = previous + 2 + skip;
    const std::uint64_t last = first + more;
    const std::uint64_t reached = (last >> 16) + 1;
    const std::uint64_t containers = reached - std::max(container, first >> 16);
    in.require(last <= counter_max && containers <= containers_left);
    if (in.failed()) return {};
    above.addRange(first, last + 1);
    containers_left -= containers;
    container = reached;
    previous = last;
  }
  return {base, std::move(above)};
}

/// Writes the sets of the actors that are in `bases` or have gaps. With a baseline, `bases` are the differences.
void write_sets(ByteWriter& out, const Seen& seen, std::span<const Dot> bases, const Baseline* baseline) {
  const auto is_listed = [&](const Seen::Entry& entry) {
    return std::ranges::binary_search(bases, entry.first, {}, &Dot::actor);
  };
  out.varint(bases.size() + seen.with_gaps().size() - std::ranges::count_if(seen.with_gaps(), is_listed));
  auto base = bases.begin();
  for (auto set = seen.with_gaps().begin(); base != bases.end() || set != seen.with_gaps().end();) {
    const bool has_gaps = set != seen.with_gaps().end() && (base == bases.end() || set->first <= base->actor);
    const ActorId actor = has_gaps ? set->first : base->actor;
    baseline != nullptr ? write(out, actor, *baseline) : out.fixed64(actor.value);
    if (has_gaps) {
      write(out, set++->second);
    } else {
      out.varint(base->n);
      out.varint(0);
    }
    if (base != bases.end() && base->actor == actor) ++base;
  }
}

Seen read_seen_differences(ByteReader& in, const BaselinePtr& baseline) {
  std::vector<Dot> differences;
  std::vector<Seen::Entry> with_gaps;
  ActorId previous;
  std::uint64_t containers_left = containers_max;
  for (std::size_t left = in.count(3); left > 0; --left) {
    const Dot shared = read_actor(in, *baseline);
    DotSet dots = read_dot_set(in, containers_left);
    in.require(std::exchange(previous, shared.actor) < shared.actor && dots != DotSet(shared.n, {}));
    if (in.failed()) return {};
    if (dots.base() != shared.n) differences.push_back({shared.actor, dots.base()});
    if (dots.max() > dots.base()) with_gaps.emplace_back(shared.actor, std::move(dots));
  }
  Seen seen(VersionVector(baseline, std::move(differences)));
  for (const auto& [actor, dots] : with_gaps) seen.join(actor, dots);
  return seen;
}

std::size_t bytes_max(const Seen& seen, const Baseline* baseline) {
  return 2 * bytes_max(seen.base(), baseline);  // the writer grows if there are gaps
}

void write(ByteWriter& out, const Seen& seen, const Baseline* baseline) {
  if (seen.base().baseline() && baseline == nullptr) return write_sets(out, seen, seen.base().entries(), nullptr);
  write_sets(out, seen, seen.base().differences(), baseline);
}

Seen read_seen(ByteReader& in, const BaselinePtr& baseline) {
  if (baseline) return read_seen_differences(in, baseline);
  const std::size_t count = in.count(dot_set_bytes_min);
  Seen seen;
  ActorId previous;
  std::uint64_t containers_left = containers_max;
  for (std::size_t i = 0; i < count; ++i) {
    const ActorId actor{in.fixed64()};
    const DotSet dots = read_dot_set(in, containers_left);
    in.require(actor > previous && dots.max() != 0);
    if (in.failed()) return {};
    seen.join(actor, dots);
    previous = actor;
  }
  return seen;
}

// --- Objects ----------------------------------------------------------------------------------

std::size_t bytes_max(const Object& object, const Baseline* baseline) {
  std::size_t bytes = bytes_max(object.context, baseline) + varint_bytes_max;
  for (const Sibling& sibling : object.siblings)
    bytes += sibling_bytes_max + sibling.replaces.bytes().size() + sibling.value.size();
  return bytes;
}

void write(ByteWriter& out, const Sibling& sibling) {
  write(out, sibling.dot);
  const auto kind = sibling.tombstone ? kind_tombstone : sibling.expires != 0 ? kind_expiring_value : kind_value;
  out.byte(kind | (is_compressed(sibling) ? kind_compressed : 0) | (sibling.replaces.empty() ? 0 : kind_replacing));
  out.varint(sibling.flags & ~compressed_flag);
  out.varint(sibling.hlc);
  out.varint(sibling.request);
  if (kind == kind_expiring_value) out.varint(sibling.expires);
  if (!sibling.replaces.empty()) out.sized_bytes(sibling.replaces.bytes());
  if (!sibling.tombstone) out.sized_bytes(sibling.value);
}

void write(ByteWriter& out, const Object& object, const Baseline* baseline) {
  write(out, object.context, baseline);
  out.varint(object.siblings.size());
  for (const Sibling& sibling : object.siblings) write(out, sibling);
}

/// Reads a sibling up to its value.
void read_head(ByteReader& in, Sibling& sibling) {
  sibling.dot = read_dot(in);
  const std::uint8_t form = in.byte();
  const int kind = form & ~(kind_compressed | kind_replacing);
  const std::uint64_t flags = in.varint();
  in.require(kind <= kind_expiring_value && flags <= UINT32_MAX && (flags & compressed_flag) == 0);
  sibling.tombstone = kind == kind_tombstone;
  sibling.flags = static_cast<std::uint32_t>(flags) | ((form & kind_compressed) != 0 ? compressed_flag : 0);
  sibling.hlc = in.varint();
  sibling.request = in.varint();
  if (kind == kind_expiring_value) {
    sibling.expires = in.varint();
    in.require(sibling.expires != 0);
  }
  if ((form & kind_replacing) != 0) {
    const BytesView ids = in.sized_bytes();
    in.require(!ids.empty() && WriteIds::is_valid(ids));
    if (!in.failed()) sibling.replaces = WriteIds(ids);
  }
}

/// With a `source`, large values are shared.
[[gnu::flatten]] Object read_object(ByteReader& in, const BaselinePtr& baseline, const Slice* source) {
  Object object{.siblings = {}, .context = read_version_vector(in, baseline)};
  object.siblings = std::vector<Sibling>(in.count(sibling_bytes_min));
  Dot previous;
  for (Sibling& sibling : object.siblings) {
    read_head(in, sibling);
    if (!sibling.tombstone) {
      const BytesView value = in.sized_bytes();
      ::new (&sibling.value) Slice(source != nullptr ? source->part(value) : Bytes(value));  // it owns nothing yet
    }
    in.require(std::exchange(previous, sibling.dot) < sibling.dot);
    if (in.failed()) break;
  }
  return object;
}

// --- The frame around each --------------------------------------------------------------------

void write(ByteWriter& out, const PartitionState& state, const Baseline* baseline) {
  // The counter is not written: what an actor that is not in doubt has issued is what was seen of it.
  out.fixed64(state.actor().value_or(ActorId{}).value);
  write(out, state.seen(), baseline);
}

std::size_t bytes_max(const PartitionState& state, const Baseline* baseline) {
  return 8 + bytes_max(state.seen(), baseline);
}

/// Goes on behind `before`.
template <class T>
[[gnu::flatten]] Bytes framed(const T& value, const Baseline* baseline, std::size_t room = 0, Bytes&& before = {}) {
  ByteWriter out(std::move(before), room + 1 + bytes_max(value, baseline));
  out.leave_room(room);
  out.byte(baseline != nullptr ? format_compact : format_version);
  if (baseline != nullptr) out.fixed64(baseline->name);
  write(out, value, baseline);
  return std::move(out).take();
}

template <class Read>
auto unframed(BytesView bytes, const Baselines* baselines, const char* what, Read read)
    -> Result<decltype(read(std::declval<ByteReader&>(), BaselinePtr()))> {
  ByteReader in(bytes);
  BaselinePtr baseline;
  if (const std::uint8_t format = in.byte(); format != format_version) {
    const std::uint64_t name = in.fixed64();
    in.require(format == format_compact);
    if (baselines == nullptr || in.failed()) return fail(ErrorCode::malformed, std::string("malformed ") + what);
    baseline = baselines->find(name);
    if (!baseline) return fail(ErrorCode::not_ready, "this node still lacks a baseline of its peers");
  }
  auto value = read(in, baseline);
  if (!in.finished()) return fail(ErrorCode::malformed, std::string("malformed ") + what);
  return value;
}

}  // namespace

Bytes encode(const VersionVector& vector, std::size_t room) { return framed(vector, nullptr, room); }
Bytes encode(const Seen& seen) { return framed(seen, nullptr); }
Bytes encode(const Object& object) { return framed(object, nullptr); }
Bytes encode(const PartitionState& state) { return framed(state, nullptr); }

Bytes encode(const DotSet& dots) {
  ByteWriter out(1 + 2 * varint_bytes_max);
  out.byte(format_version);
  write(out, dots);
  return std::move(out).take();
}

Bytes encode_compact(const VersionVector& vector, std::size_t room) {
  return framed(vector, useful_baseline(vector), room);
}
Bytes encode_compact(const Seen& seen) { return framed(seen, useful_baseline(seen.base())); }
Bytes encode_compact(const Object& object) { return framed(object, useful_baseline(object.context)); }
Bytes encode_compact(const PartitionState& state) { return framed(state, useful_baseline(state.seen().base())); }

void append_compact(Bytes& bytes, const Object& object) {
  bytes = framed(object, useful_baseline(object.context), 0, std::move(bytes));
}

bool names_baseline(BytesView bytes) { return bytes.starts_with(static_cast<char>(format_compact)); }

Result<VersionVector> decode_version_vector(BytesView bytes, const Baselines* baselines) {
  return unframed(bytes, baselines, "version vector", read_version_vector);
}

Result<DotSet> decode_dot_set(BytesView bytes) {
  return unframed(bytes, nullptr, "dot set", [](ByteReader& in, const BaselinePtr&) {
    std::uint64_t containers_left = containers_max;
    return read_dot_set(in, containers_left);
  });
}

Result<Seen> decode_seen(BytesView bytes, const Baselines* baselines) {
  return unframed(bytes, baselines, "set of seen dots", read_seen);
}

Result<Object> decode_object(BytesView bytes, const Baselines* baselines) {
  return unframed(bytes, baselines, "object",
                  [](ByteReader& in, const BaselinePtr& baseline) { return read_object(in, baseline, nullptr); });
}

Result<Object> decode_stored_object(BytesView bytes, const Baselines* baselines) {
  auto object = decode_object(bytes, baselines);
  if (object)
    for (const Sibling& sibling : object->siblings) object->context.advance(sibling.dot);
  return object;
}

Result<bool> holds_unseen(BytesView object, const Seen& seen) {
  ByteReader in(object);
  bool unseen = false;
  for (std::uint64_t left = skip_to_siblings(in); left > 0 && !in.failed(); --left) {
    BytesView value;
    unseen |= !seen.contains(read_sibling(in, value).dot);
  }
  if (!in.finished()) return fail(ErrorCode::malformed, "malformed object");
  return unseen;
}

Result<Object> decode_filled_object(BytesView bytes, const Baselines* baselines, const Slice* source) {
  return unframed(bytes, baselines, "filled object", [source](ByteReader& in, const BaselinePtr& baseline) {
    Object object = read_object(in, baseline, source);
    in.require(object.filled());
    return object;
  });
}

Result<PartitionState> decode_partition_state(BytesView bytes, const Baselines* baselines) {
  return unframed(bytes, baselines, "partition state", [](ByteReader& in, const BaselinePtr& baseline) {
    const ActorId actor{in.fixed64()};
    Seen seen = read_seen(in, baseline);
    const std::uint64_t counter = seen.max(actor);
    PartitionState state(actor, counter, std::move(seen));
    in.require(state.actor().value_or(ActorId{}) == actor);
    return state;
  });
}

std::uint64_t skip_to_siblings(ByteReader& in) {
  const std::uint8_t format = in.byte();
  if (format == format_version) {
    for (std::size_t left = in.count(dot_bytes_min); left > 0; --left) read_dot(in);
  } else {
    in.require(format == format_compact);
    in.fixed64();
    for (std::size_t left = in.count(2); left > 0; --left) {
      if (in.varint() == 0) in.fixed64();
      in.varint();
    }
  }
  return in.varint();
}

Sibling read_sibling_head(ByteReader& in) {
  Sibling sibling;
  read_head(in, sibling);
  return sibling;
}

}  // namespace starling::causal
