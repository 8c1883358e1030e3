#pragma once

#include "client/atomic_type.hpp"
#include "client/error.hpp"
#include "client/fields.hpp"
#include "protocol/results/atomic.hpp"
#include "protocol/results/backup.hpp"
#include "protocol/results/cluster.hpp"
#include "protocol/results/feed.hpp"
#include "protocol/results/large.hpp"
#include "protocol/results/node.hpp"
#include "protocol/results/policy.hpp"
#include "protocol/results/status.hpp"
#include "starling/backup.hpp"
#include "starling/buckets.hpp"
#include "starling/collection.hpp"
#include "starling/feed.hpp"
#include "starling/links.hpp"
#include "starling/users.hpp"

/// Decodes results into the client's structs.
namespace starling::client {

/// A result of which only the arrival matters.
struct AnyResult {};

/// The result of one item.count or item.delete_range.
struct RangePart {
  std::uint64_t items{};
  std::string next;  ///< the cursor
};

/// Of an upload: the token for its next request, and how far it has come.
struct UploadReached {
  std::string token;
  std::uint64_t offset{};
  std::uint64_t piece{};           ///< of whose multiples all bytes but the last are sent; told when it begins
  std::vector<std::string> ahead;  ///< tokens for the places one piece further, two pieces further ...
  /// Of a find: the CRC-32 that was sent with the piece of the given token, and the end of that piece.
  std::optional<std::uint32_t> checksum{};
  std::uint64_t checksum_offset{};
};

struct UsersAnswer {
  std::vector<api::User> users;
  std::optional<std::vector<std::string>> unreported;  ///< absent before 0.5.0
};

// The type of result that each struct is read from. These are never called.
auto result_type(bool&) -> results::Flag;
auto result_type(std::string&) -> results::Bytes;
auto result_type(AnyResult&) -> results::Unused;
auto result_type(api::Reading&) -> results::Read;
auto result_type(api::Holding&) -> results::Read;
auto result_type(api::Written&) -> results::Written;
auto result_type(api::TraceStep&) -> results::TraceStep;
auto result_type(api::Origin&) -> results::Origin;
auto result_type(api::ScanPage&) -> results::Page;
auto result_type(api::ItemChanges&) -> results::ItemChanges;
auto result_type(api::FeedBatch&) -> results::FeedBatch;
auto result_type(api::AtomicValue&) -> results::AtomicState;
auto result_type(api::AtomicWritten&) -> results::AtomicWritten;
auto result_type(api::AtomicCount&) -> results::Counter;
auto result_type(api::AtomicItem&) -> results::ListedAtomicKey;  // also has the fields of backup.atomic_get
auto result_type(api::AtomicPage&) -> results::AtomicPage;
auto result_type(api::StoredPage&) -> results::StoredPage;
auto result_type(api::StoredState&) -> results::StoredState;
auto result_type(UploadReached&) -> results::UploadProgress;
auto result_type(api::UploadInfo&) -> results::Upload;
auto result_type(api::Member&) -> results::Member;
auto result_type(api::RingInfo&) -> results::Ring;
auto result_type(api::Status&) -> results::Status;
auto result_type(api::Garbage&) -> results::Garbage;
auto result_type(api::Erasure&) -> results::Erasure;
auto result_type(api::NodeInfo&) -> results::NodeInfo;
auto result_type(api::NodeStats&) -> results::Counters;
auto result_type(api::RepairStatus&) -> results::RepairStatus;
auto result_type(api::Founded&) -> results::Founded;
auto result_type(api::ChangeReport&) -> results::Change;
auto result_type(api::ReconcileReport&) -> results::ReconcileStep;
auto result_type(api::StopVerdict&) -> results::StopVerdict;
auto result_type(api::PolicyReport&) -> results::PolicyChange;
auto result_type(api::BucketList&) -> results::BucketList;
auto result_type(api::LinkAdded&) -> results::LinkAdded;
auto result_type(api::LinkProgress&) -> results::LinkProgress;
auto result_type(api::LinkComparison&) -> results::LinkComparison;
auto result_type(api::Promoted&) -> results::Promoted;
auto result_type(UsersAnswer&) -> results::Users;
template <class T>
auto result_type(std::vector<T>& items) -> results::Array<decltype(result_type(items.front()))>;

template <class T>
using ResultType = decltype(result_type(std::declval<T&>()));

// The members whose shape differs from that of their field.

inline void read_whole(Field&, results::Unused, AnyResult&) {}

inline void read_whole(Field&, results::KeyKind, bool& exists) { exists = true; }

inline void read_whole(Field& whole, results::Conflicts, bool& replace) { replace = whole.value.bytes() == "latest"; }

inline void read_whole(Field& whole, results::Compression, bool& compress) { compress = whole.value.bytes() != "none"; }

inline void read_whole(Field& whole, results::AtomicType, api::AtomicType& type) {
  const auto named = value_type_named(whole.value.bytes());
  if (!named) return whole.value.fail();
  type = public_type(*named);
}

inline void read_whole(Field& whole, results::LargeValue list, api::AnyValue& value) {
  whole.read_fields(list, value);
  if (value.handle.empty()) whole.value.fail();
}

/// A map stands for a large value.
inline void read_whole(Field& whole, results::Value, api::AnyValue& value) {
  if (whole.value.peek() == wire::Kind::map) return read_whole(whole, results::LargeValue(), value);
  whole.read(value.bytes);
  value.size = value.bytes.size();
}

inline void read_whole(Field& whole, results::Read list, api::Reading& reading) {
  struct : api::Reading {
    results::Unused content_types;
  } read;
  whole.read_fields(list, read);
  reading = std::move(read);
}

/// Reads a struct that has each type and time with its value.
template <class Holder>
void read_with_values(Field& whole, auto list, Holder& holding) {
  struct : Holder {
    std::vector<std::string> content_types;
    std::vector<std::chrono::milliseconds> ttls;
  } read;
  whole.read_fields(list, read);
  for (std::size_t i = 0; i < read.values.size(); ++i) {
    if (i < read.content_types.size()) read.values[i].content_type = read.content_types[i];
    if (i < read.ttls.size()) read.values[i].ttl = read.ttls[i];
  }
  holding = std::move(read);
}

inline void read_whole(Field& whole, results::Read list, api::Holding& holding) {
  read_with_values(whole, list, holding);
}

inline void read_whole(Field& whole, results::FeedChange list, api::FeedChange& change) {
  read_with_values(whole, list, change);
}

inline void read_whole(Field& whole, results::StoredKey, api::StoredKey& stored) {
  if (whole.value.array() != 3) return whole.value.fail();
  whole.read(stored.key);
  whole.read_as(results::Array<results::Opaque>(), stored.states);
  whole.read(stored.values);
}

inline void read_whole(Field& whole, results::UploadProgress list, UploadReached& reached) {
  whole.read_fields(list, reached);
  if (reached.token.empty()) whole.value.fail();
}

inline void read_whole(Field& whole, results::Counters, api::NodeStats& stats) {
  whole.for_each([&](Field& field) { stats.counters.emplace_back(field.name, field.value.natural()); });
}

/// Returns a result as a T. Fails with `malformed` for a result that is not what docs/reference/results.md says.
template <class T, class Type = ResultType<T>>
api::Result<T> decode(wire::Reader result, Type type = {}) {
  T decoded{};
  Field whole({}, result);
  whole.read_as(type, decoded);
  if (whole.value.ok()) return decoded;
  return refuse(api::ErrorCode::malformed,
                "the node's answer is not what the protocol says; is it of another version?");
}

}  // namespace starling::client
