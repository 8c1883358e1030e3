#include "gateway/handlers/answer.hpp"

#include <fmt/format.h>

#include <optional>

#include "base/ensure.hpp"
#include "base/error_table.hpp"
#include "format/large/content.hpp"
#include "gateway/handlers/atomic.hpp"
#include "gateway/results/cluster.hpp"
#include "gateway/results/keys.hpp"
#include "gateway/results/uploads.hpp"
#include "protocol/results/cluster.hpp"
#include "protocol/results/links.hpp"

namespace starling::gateway {

namespace {

using wire::pack_bin;
using wire::pack_str;
using wire::Packer;

struct ErrorView {
  std::uint64_t code{};
  std::string_view name;
  std::string_view message;
  bool retryable{};
  std::span<const NodeId> acked;
  std::uint32_t retry_after_ms{};
  std::span<const port::TraceStep> trace;
};

void pack_error_map(Packer& packer, const Error& error, std::span<const NodeId> acked,
                    std::span<const port::TraceStep> trace) {
  pack_as(packer, results::Error(),
          ErrorView{number_for_clients(error.code), name_of(error.code), error.message,
                    meaning_of(error.code).retryable, acked, retry_after_ms(error), trace});
}

/// What a client is told that has not said that it can read large values.
std::optional<Error> too_large(const Call& call, const Outcome& reply) {
  const auto* read = std::get_if<port::GetReply>(&reply);
  if (read == nullptr || call.options.large) return std::nullopt;
  for (const Bytes& value : read->values)
    if (const auto manifest = format::large::manifest_in(value))
      return Error{ErrorCode::unsupported,
                   fmt::format("the value has {} bytes, too many for one answer: read it with kvcli get KEY -o FILE, "
                               "with HTTP, or with kv.get and kv.read as docs/reference/protocol.md says",
                               manifest->bytes)};
  return std::nullopt;
}

/// Returns the error of a reply that is no failure of the core, but has no result for this call.
std::optional<Error> refusal_of(const Call& call, const Outcome& reply) {
  if (const auto* conflict = std::get_if<Conflict>(&reply)) return conflict->error;
  if (const auto check = handler_of(*call.method).check)
    if (const auto checked = check(reply); !checked) return checked.error();
  if (const auto known = check_types_known(call, reply); !known) return known.error();
  return too_large(call, reply);
}

/// Packs the result of a request that succeeded, unless its handler has another shape for it.
class ResultPacker {
 public:
  ResultPacker(Packer& packer, const Call& call) : packer_(packer), call_(call) {}

  void operator()(const port::GetReply& reply) {
    pack_as(packer_, results::Read(), ReadView(reply, call_.signer(), call_.other_kind));
  }
  void operator()(const port::PutReply& reply) {
    pack_as(packer_, results::Written(), WrittenView{reply, call_.other_kind});
  }
  void operator()(const port::ScanReply& reply) {
    pack_as(packer_, results::Page(), PageView{reply, {reply, call_}, call_.other_kind});
  }
  void operator()(const port::AtomicReply& reply) { pack_atomic(packer_, call_, reply); }

  void operator()(const port::InfoReply& reply) { pack_info(packer_, reply, call_); }
  void operator()(const port::MembersReply& reply) { pack_members(packer_, reply); }
  void operator()(const port::RingReply& reply) { pack_ring(packer_, reply); }
  void operator()(const port::StatusReply& reply) { pack_status(packer_, reply); }
  void operator()(const port::UsersReply& reply) { pack_users(packer_, reply); }
  void operator()(const port::BucketsReply& reply) { pack_buckets(packer_, reply); }

  void operator()(const port::StatsReply& reply) { pack_as(packer_, results::Counters(), reply); }
  void operator()(const port::InitReply& reply) { pack_as(packer_, results::Founded(), reply); }
  void operator()(const port::RepairStatusReply& reply) { pack_as(packer_, results::RepairStatus(), reply); }
  void operator()(const port::RepairNowReply& reply) { pack_as(packer_, results::RepairBegun(), reply); }
  void operator()(const port::ReconcileReply& reply) { pack_as(packer_, results::ReconcileStep(), reply); }
  void operator()(const port::CanStopReply& reply) { pack_as(packer_, results::StopVerdict(), reply); }
  void operator()(const port::ChangeReply& reply) { pack_as(packer_, results::Change(), reply); }
  void operator()(const port::PolicyReply& reply) { pack_as(packer_, results::PolicyChange(), reply); }
  void operator()(const port::BackupReply& reply) { pack_as(packer_, results::StoredPage(), reply); }

  void operator()(const port::SiteReply& reply) { pack_bin(packer_, reply.payload); }
  void operator()(const port::LinkAddReply& reply) { pack_as(packer_, results::LinkAdded(), reply); }
  void operator()(const port::LinkWaitReply& reply) { pack_as(packer_, results::LinkProgress(), reply); }
  void operator()(const port::LinkVerifyReply& reply) { pack_comparison(packer_, reply); }
  void operator()(const port::PromoteReply& reply) { pack_as(packer_, results::Promoted(), reply); }

  void operator()(const Done&) { packer_.pack_nil(); }
  void operator()(const Data& data) { pack_bin(packer_, data.bytes); }
  void operator()(const Progress& progress) { pack_progress(packer_, call_, progress); }
  void operator()(const UploadList& list) { pack_uploads(packer_, list); }

  void operator()(const port::FeedReply&) { ensure(false, "the feed's handler packs its result"); }
  void operator()(const port::StatesReply&) { ensure(false, "only the core reads states"); }
  void operator()(const Conflict&) { ensure(false, "a conflict has no result"); }
  void operator()(const port::Failure&) { ensure(false, "a failure has no result"); }

 private:
  Packer& packer_;
  const Call& call_;
};

}  // namespace

void pack_error(Packer& packer, ErrorShape shape, const Error& error, std::span<const NodeId> acked,
                std::span<const port::TraceStep> trace) {
  if (shape == ErrorShape::map) return pack_error_map(packer, error, acked, trace);
  pack_str(packer, fmt::format("{} {}", name_of(error.code), error.message));
}

void pack_outcome(Packer& packer, ErrorShape shape, const Call& call, const Outcome& reply) {
  if (const auto* failure = std::get_if<port::Failure>(&reply)) {
    pack_error(packer, shape, failure->error, failure->acked, failure->trace);
    packer.pack_nil();
    return;
  }
  if (const auto error = refusal_of(call, reply)) {
    pack_error(packer, shape, *error);
    packer.pack_nil();
    return;
  }
  pack_result(packer.pack_nil(), call, reply);
}

void pack_result(Packer& packer, const Call& call, const Outcome& reply) {
  const auto pack = handler_of(*call.method).pack;
  pack != nullptr ? pack(packer, call, reply) : std::visit(ResultPacker(packer, call), reply);
}

}  // namespace starling::gateway
