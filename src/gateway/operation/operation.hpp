#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <variant>
#include <vector>

#include "format/large/content.hpp"
#include "format/large/entry.hpp"
#include "gateway/operation/methods.hpp"
#include "gateway/operation/precondition.hpp"
#include "gateway/operation/signature.hpp"
#include "gateway/operation/upload_token.hpp"
#include "port/client.hpp"
#include "port/every_bucket.hpp"

namespace starling::gateway {

enum class ErrorShape : std::uint8_t { string, map };

/// The options that several methods share, and those that shape a result.
struct Options {
  port::QuorumLevel r{};
  port::QuorumLevel w{};
  std::optional<Duration> timeout{};
  std::uint64_t request_id{};
  bool sloppy{};
  bool trace{};
  bool large{};  ///< the client can read large values
  bool keys_only{};
  bool versions{};   ///< with `keys_only`, items keep their context or version
  bool all_pages{};  ///< a scan continues to its end
  std::optional<ErrorShape> errors{};
  bool legacy_backup{};                         ///< the client saves neither atomic keys nor bucket defaults
  std::optional<bool> replace{};                ///< as in port::PutRequest
  std::optional<std::uint64_t> ttl_ms{};        ///< likewise
  std::optional<std::uint64_t> retry_age_ms{};  ///< likewise
  bool reports_other_kind{};                    ///< the result has a place for Call::other_kind
  bool other_kind{};                            ///< a read that finds nothing looks up the other kind of key
  std::optional<QuorumLevel> for_write{};       ///< as in port::GetRequest
  std::uint64_t delay_ms{};                     ///< as in port::PutRequest
  std::uint64_t adjacent_ids_ms{};              ///< as in wire::AtomicOperation
  bool knows_types{};                           ///< the client does not take a Redis collection for a string
  bool omits_items{};                           ///< the client is an older kvcli, which would overlook collections
  bool omits_atomic_items{};                    ///< likewise, for release 0.5.0
};

/// What clients can ask for, independent of any protocol. Each comment names the result.
///
/// An action that the core serves with one request is that request. A protocol fills in the fields that select the
/// data. Levels, timeout and the other fields that Options has are set from there (tasks/requests.hpp).
namespace op {

/// Done.
struct Ping {};

/// InfoReply. With a token, logs the caller in.
struct Hello {
  std::optional<TokenHash> login{};
  Bytes client{};
};

/// GetReply, with values as they are stored (format/large/content.hpp).
using Get = port::GetRequest;

/// PutReply or Conflict. May take a read and an upload before the core's write.
struct Put {
  ring::Key key;
  Bytes value{};
  std::optional<Bytes> context{};
  bool tombstone{};
  bool read_first{};  ///< overwrites the values that a read finds; unlike Options::replace, races leave siblings
  Bytes content_type{};
  std::optional<Precondition> precondition{};
  std::optional<std::uint64_t> ttl_ms{};      ///< overrides Options::ttl_ms
  std::uint64_t expires{};                    ///< as in port::PutRequest
  bool sibling{};                             ///< one of several values, which all stay even where the last write wins
  std::optional<std::uint64_t> if_version{};  ///< of an atomic item; the result is then an AtomicReply
};

/// PutReply, with no siblings if the key is absent.
using Touch = port::TouchRequest;

/// AtomicReply. Of the options only the timeout applies.
using Atomic = port::AtomicRequest;

/// One part for each item, in any order, then Done.
struct Batch {
  std::vector<std::variant<Get, Put>> items;
};

/// ScanReply. With Options::all_pages each page is a part, and the result is Done. The bucket may be
/// port::every_bucket. With `collections` it lists only those that have items.
using Scan = port::ScanRequest;

/// ScanReply: a page of a collection, or the number of items up to the cursor.
using Query = port::QueryRequest;

/// ScanReply.
using WatchItems = port::ItemWatchRequest;

/// FeedReply, with values as they are stored.
using ReadFeed = port::FeedRequest;

/// ScanReply, with the count of deleted items, and a cursor if a part of the range remains (delete_range.hpp).
struct DeleteRange {
  ring::ItemRange range;
  Bytes cursor{};
};

/// Data: a range of a large value. With `streamed` the bytes come as parts, and the result is empty.
struct Read {
  format::large::Manifest value;
  std::uint64_t offset{};
  std::uint64_t length{};
  bool streamed{};
  large::Signature signature{};
};

/// Progress.
struct UploadBegin {
  ring::Key key;
  format::large::Declared declared{};
};

/// Progress or Conflict.
struct UploadWrite {
  large::UploadToken token;
  Bytes value{};
  std::optional<std::uint64_t> offset{};  ///< replaces the token's offset; checked against the stored chunks
  format::large::Declared declared{};
  std::uint64_t end{};                      ///< of the piece, if `offset` is not 0
  std::uint64_t stored{};                   ///< the client has acknowledgements for all bytes before this offset
  std::optional<std::uint32_t> checksum{};  ///< for the next token
};

/// Progress.
struct UploadFind {
  large::UploadToken token;
};

/// As Put. Key and value are the upload's.
struct UploadCommit {
  large::UploadToken token;
  Put put{};
  bool find_end{};                          ///< commits all stored bytes, whatever the token's offset
  std::optional<std::uint32_t> checksum{};  ///< the CRC-32 that the value must have
};

/// Done.
struct UploadAbort {
  large::UploadToken token;
};

/// UploadList.
struct UploadsList {
  bool recent{};  ///< only those begun in the last two days
};
/// Done.
struct UploadsAbort {
  format::large::UploadId upload;
};
/// Done, with the number of uploads whose chunks were deleted.
struct Sweep {
  enum class Mode : std::uint8_t { scheduled, urgent, count };  ///< see large/sweep.hpp
  WallTime now;
  Mode mode{};
};
/// As Sweep. The nodes also begin to reclaim all other garbage.
struct Reclaim {};

/// Done. Names in the audit log what a node would see only as ordinary writes.
struct Audit {
  bool clears{};  ///< or imports
  Bytes bucket{};
  Bytes prefix{};
};
/// StatsReply, StatusReply and RepairStatusReply as parts, then Done.
struct Metrics {};

/// The reply to one core request that is not limited to a bucket: administration and backup.
struct Direct {
  port::ClientRequest request;
};

}  // namespace op

/// A struct instead of an alias, so that only operation.cpp compiles the copy, move and destructor of each alternative.
struct Action : std::variant<op::Ping, op::Get, op::Put, op::Batch, op::Scan, op::Read, op::UploadBegin,
                             op::UploadWrite, op::UploadFind, op::UploadCommit, op::UploadAbort, op::UploadsList,
                             op::UploadsAbort, op::Sweep, op::Reclaim, op::Metrics, op::Direct, op::Hello, op::Touch,
                             op::Atomic, op::Audit, op::Query, op::WatchItems, op::DeleteRange, op::ReadFeed> {
  using variant::variant;
  Action();
  Action(const Action&);
  Action(Action&&) noexcept;
  Action& operator=(const Action&);
  Action& operator=(Action&&) noexcept;
  ~Action();
};

/// Returns the one bucket that an action names, if any.
inline constexpr auto named_bucket = [](const auto& action) -> std::optional<BytesView> {
  if constexpr (requires { action.key; }) return action.key.bucket();
  if constexpr (requires { action.token; }) return action.token.key.bucket();
  if constexpr (requires { action.range; }) return ring::split_item(action.range.collection).value().bucket;
  if constexpr (requires { action.bucket; })
    if (action.bucket != port::every_bucket) return action.bucket;
  return std::nullopt;
};

/// A client's name for all attempts of one write, which need not state their age (tasks/idempotent_write.hpp).
struct IdempotencyKey {
  std::uint64_t hash{};
  Duration window{};             ///< for how long it is remembered
  bool is_request_id{};          ///< a different write that reuses it is then a write of its own, and is not refused
  std::uint64_t literal_hash{};  ///< of the header as it was sent, by which release 0.6.0 knows the key; 0 if the same
};

struct Operation {
  const Method* method{};
  Options options{};
  Action action{};
  /// Set if the value of a Put or UploadWrite follows through Channel::write(): its expected size, or 0 if unknown.
  std::optional<std::uint64_t> streamed{};
  std::optional<IdempotencyKey> idempotency_key{};
};

/// The part of an operation that comes back with its result.
struct Call {
  const Method* method{};
  Options options{};
  std::uint64_t tag{};             ///< chosen by the protocol
  std::optional<Secret> secret{};  ///< set if the result may have handles or upload tokens to sign
  /// With a secret: the key read, or the start of every scanned key. Of hello: the user. Of an administrative action:
  /// its audit subject.
  Bytes subject{};
  /// "atomic" or "plain" if the result, or the present part, found no key but one of that kind (other_kind.hpp).
  std::string_view other_kind{};
  std::shared_ptr<const std::vector<Bytes>>
      writable_buckets{};  ///< with an InfoReply; null if the caller may write all

  /// Has the result's handles and upload tokens signed. `key` is the one that is read, or the start of all scanned.
  void sign(const std::optional<Secret>& with, BytesView key) {
    secret = with;
    if (secret) subject = key;
  }
  /// Returns the signer for the values that were read, or for those of one scanned key.
  large::Signer signer(BytesView scanned = {}) const { return {secret, subject, scanned}; }
};

struct Done {
  std::uint64_t count{};
  std::optional<std::vector<std::uint64_t>> uploads_left{};  ///< of a sweep, as in port::ChunksSwept
};

struct Data {
  Bytes bytes;
};

struct Progress {
  large::UploadToken token;
  std::size_t piece{};                             ///< bytes that the client should send at a time
  std::size_t ahead{};                             ///< further pieces that it may send without waiting
  std::optional<large::UploadToken> found_from{};  ///< of an UploadFind: the client's token
};

struct UploadList {
  struct Item {
    large::UploadToken end;
    std::string_view state;
    std::uint64_t age_ms{};
  };
  std::vector<Item> uploads;
};
/// A precondition failed, and nothing was written.
struct Conflict {
  Error error;
  std::optional<std::uint64_t> offset{};    ///< of an upload: where it has to resume
  std::optional<port::GetReply> current{};  ///< of a condition on a key: the state that has failed it
  bool key_reused{};                        ///< the idempotency key belongs to another write
};

template <class... Replies>
std::variant<Replies..., Done, Data, Progress, UploadList, Conflict> with_own_results(const std::variant<Replies...>&);

/// A reply of the core, port::Failure included, or one of the results above. A struct for the same reason as Action.
struct Outcome : decltype(with_own_results(std::declval<port::ClientReply>())) {
  using variant::variant;
  Outcome();
  Outcome(const Outcome&);
  Outcome(Outcome&&) noexcept;
  Outcome& operator=(const Outcome&);
  Outcome& operator=(Outcome&&) noexcept;
  ~Outcome();
};

}  // namespace starling::gateway
