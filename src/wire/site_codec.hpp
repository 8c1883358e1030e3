#pragma once

#include <variant>

#include "base/bytes.hpp"
#include "base/error.hpp"
#include "causal/codec.hpp"
#include "wire/changes.hpp"
#include "wire/feed_messages.hpp"
#include "wire/home_messages.hpp"
#include "wire/link_messages.hpp"
#include "wire/site_messages.hpp"
#include "wire/version.hpp"

namespace starling::wire {

/// Every request and reply of links and the change feed. Between sites it is the payload of a port::SiteRequest or
/// SiteReply, and between members that of a FeedRequest or FeedReply.
struct SiteMessage
    : std::variant<SiteRead, SiteReadReply, SiteCheckpoint, SiteCheckpointReply, ReplicaRead, ReplicaReadReply,
                   ReplicaHeld, ReplicaHeldReply, ReplicaSurvey, ReplicaSurveyReply, ReplicaApply, ReplicaApplyReply,
                   ConsumerConfirmed, Acknowledged, LinkDelivered, AwaitWrite, SiteChanges, SiteChangesReply, FindNames,
                   FindNamesReply, SiteHomes, SiteHomesReply, AtomicBuckets, AtomicBucketsReply, CopyProgress,
                   CopyProgressReply, SiteHello, SiteHelloReply, SiteChunk, SiteChunkReply, SiteDigests,
                   SiteDigestsReply, LinkProgress, LinkProgressReply, LinkResync, LinkResyncReply, DrainWrites,
                   Relayed<SiteHello>, Relayed<SiteDigests>, SiteCompared, SiteBaselines, SiteBaselinesReply> {
  using variant::variant;
  SiteMessage();
  SiteMessage(const SiteMessage&);
  SiteMessage(SiteMessage&&) noexcept;
  SiteMessage& operator=(const SiteMessage&);
  SiteMessage& operator=(SiteMessage&&) noexcept;
  ~SiteMessage();
};

/// The version of site messages. It is independent of the peer protocol's, because sites are upgraded separately.
///
/// 2: copies carry their receipts, a home drains its writes before it stops, and errors name their key in a field.
/// Digests can list hidden values. A site tells its latest time, its last failover, and the sites that it serves.
/// It relays the requests of a comparison, and may leave one to its consumer. Dots may name the source's baselines.
/// A replica tells which partitions have changed, and a consumer confirms a bucket.
inline constexpr Version site_version = 2;
inline constexpr Version oldest_site_version = 1;

struct DecodedSiteMessage {
  SiteHeader header;
  SiteMessage message;
  Version version{};  ///< a reply must have that of its request
};

/// Returns the MessagePack array [version, header, message]. Only a request to another site has ids in its header.
Bytes encode_site_message(const SiteHeader& header, const SiteMessage& message, Version version = site_version);
/// Does so in the newest version, for a reader that has the baselines of the message's dots.
Bytes encode_compact_site_message(const SiteHeader& header, const SiteMessage& message);

/// Returns the first version that has this kind of message.
Version first_version_of(const SiteMessage& message);
/// Fails with `unsupported` for a later version, and otherwise like decode_message(). A message whose lists would take
/// too much memory is malformed. Fails with `not_ready` for a baseline that `baselines` lacks.
Result<DecodedSiteMessage> decode_site_message(BytesView bytes, const causal::Baselines* baselines = nullptr);
/// Does so with the baselines of another site. The result refers to none, so its dots can be stored and passed on.
Result<DecodedSiteMessage> decode_foreign_site_message(BytesView bytes, const causal::Baselines* baselines);

}  // namespace starling::wire
