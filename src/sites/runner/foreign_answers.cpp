#include "sites/runner/foreign_answers.hpp"

#include <string>
#include <variant>

#include "base/compression.hpp"
#include "base/printable.hpp"
#include "format/key.hpp"
#include "ring/policy.hpp"
#include "wire/object_bytes.hpp"

namespace starling::sites {

namespace {

/// For all but rows and values: the dots of all partitions, digests, or the names of buckets.
constexpr std::size_t lists_bytes_max = 16 * 1024 * 1024;
constexpr std::size_t homes_bytes_max = 1024 * 1024;
constexpr std::size_t message_bytes_max = 1000;
constexpr std::size_t sites_max = 256;

void tame(std::string& text) { tame_text(text, message_bytes_max); }

void tame(wire::SiteReadReply& reply) {
  for (wire::PartitionPage& page : reply.pages) {
    if (!ring::Key::from_bytes(page.error_key)) page.error_key.clear();
    if (!page.error) continue;
    // Release 0.6.0 names the key in this message.
    if (page.error->message.starts_with("the siblings of the key '"))
      page.error->message = "the siblings of a key are too large to cross: resolve them at the other site";
    tame(page.error->message);
  }
}

void tame(wire::SiteChangesReply& reply) {
  for (wire::PartitionChanges& page : reply.partitions)
    if (page.error) tame(page.error->message);
}

void tame(std::optional<wire::Neighbours>& neighbours) {
  if (neighbours &&
      std::max({neighbours->served.size(), neighbours->upstream.size(), neighbours->paused.size()}) > sites_max)
    neighbours.reset();
}

void tame(wire::SiteCheckpointReply& reply) {
  tame(reply.neighbours);
  for (wire::PartitionDots& one : reply.partitions)
    if (one.upstream.size() > sites_max) one.upstream.clear();
}

void tame(wire::SiteHelloReply& reply) {
  tame_text(reply.consumer, ring::user_name_bytes_max);
  std::erase_if(reply.buckets, [](const auto& rules) { return rules.bucket.size() > ring::bucket_bytes_max; });
  if (!ring::check_endpoint(reply.members, {})) reply.members.clear();
  tame(reply.neighbours);
}

void tame(wire::AtomicBucketsReply& reply) {
  std::erase_if(reply.buckets, [](const Bytes& bucket) { return bucket.size() > ring::bucket_bytes_max; });
}

}  // namespace

std::size_t answer_bytes_max(const wire::SiteMessage& request) {
  // The first row always crosses, however large it is.
  if (std::holds_alternative<wire::SiteRead>(request)) return wire::object_bytes_max + lists_bytes_max;
  if (const auto* read = std::get_if<wire::SiteChanges>(&request)) return read->bytes_max + lists_bytes_max;
  if (std::holds_alternative<wire::SiteChunk>(request)) return compressible_bytes_max;
  return std::holds_alternative<wire::SiteHomes>(request) ? homes_bytes_max : lists_bytes_max;
}

void tame_text(std::string& text, std::size_t bytes_max) {
  text = printable(text.substr(0, bytes_max + 1));
  if (text.size() > bytes_max) text = printable(text.substr(0, bytes_max)) + "...";
}

void tame_texts(Result<wire::SiteMessage>& answer) {
  if (!answer) return tame(answer.error().message);
  const auto tame_any = [](auto& reply) {
    if constexpr (requires { tame(reply); }) tame(reply);
  };
  std::visit(tame_any, *answer);
}

}  // namespace starling::sites
