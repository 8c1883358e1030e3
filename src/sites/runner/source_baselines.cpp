#include "sites/runner/source_baselines.hpp"

#include <algorithm>
#include <ranges>

namespace starling::sites {
namespace {

constexpr std::size_t reply_bytes_max = 1024 * 1024;
/// Another site must not exhaust this node's memory. The largest supported history takes less.
constexpr std::uint64_t copy_bytes_max = 256 * 1024 * 1024;

void refer_to(const causal::BaselinePtr& baseline, auto& dots) {
  dots.drop_baseline();
  dots.rebase(baseline);
}

}  // namespace

Bytes SourceBaselines::encode(wire::SiteHeader header, const wire::SiteMessage& request) const {
  header.baselines = digest_;
  const auto* read = std::get_if<wire::SiteRead>(&request);
  const auto* checkpoint = std::get_if<wire::SiteCheckpoint>(&request);
  if (copy_.updates().empty() || (read == nullptr && checkpoint == nullptr))
    return wire::encode_site_message(header, request);

  const auto baseline_of = [&](PartitionId id) { return copy_.find(copy_.latest(header.source, {id}).name); };
  wire::SiteMessage compact = request;
  if (read != nullptr) {
    for (wire::PartitionRead& one : std::get<wire::SiteRead>(compact).partitions)
      refer_to(baseline_of(one.partition), one.since);
  } else {
    for (wire::Confirmation& one : std::get<wire::SiteCheckpoint>(compact).confirmations) {
      const causal::BaselinePtr baseline = baseline_of(one.partition);
      refer_to(baseline, one.seen);
      for (wire::Extensions& of_site : one.extensions)
        for (causal::VersionVector* dots : {&of_site.touches, &of_site.dots}) refer_to(baseline, *dots);
    }
  }
  return wire::encode_compact_site_message(header, compact);
}

Result<wire::DecodedSiteMessage> SourceBaselines::decode(BytesView reply) const {
  return wire::decode_foreign_site_message(reply, &copy_);
}

std::optional<wire::SiteBaselines> SourceBaselines::next_fetch(std::uint64_t digest) {
  if (digest == 0 || digest == digest_ || is_fetching_ || copy_.bytes() > copy_bytes_max) return std::nullopt;
  is_fetching_ = true;
  return wire::SiteBaselines{std::ranges::to<std::vector>(copy_.updates() | std::views::keys)};
}

void SourceBaselines::on_fetched(const Result<wire::SiteBaselinesReply>& reply) {
  is_fetching_ = false;
  const auto add = [this](const Bytes& update) { return copy_.add(update).has_value(); };
  if (reply && std::ranges::all_of(reply->updates, add) && reply->digest != 0) digest_ = reply->digest;
}

wire::SiteBaselinesReply missing_updates(const causal::Baselines& own, const wire::SiteBaselines& request) {
  wire::SiteBaselinesReply reply;
  std::size_t bytes = 0;
  for (const auto& [name, update] : own.updates()) {
    if (std::ranges::binary_search(request.held, name)) continue;
    if (bytes >= reply_bytes_max) return reply;
    bytes += reply.updates.emplace_back(update).size();
  }
  reply.digest = own.digest();
  return reply;
}

}  // namespace starling::sites
