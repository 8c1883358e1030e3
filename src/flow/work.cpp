#include "flow/work.hpp"

#include "port/asker.hpp"

namespace starling::flow {
namespace {

constexpr std::uint64_t message_overhead = 64;

std::uint64_t bytes_of(const causal::Object& object) {
  std::uint64_t bytes = 0;
  for (const causal::Sibling& sibling : object.siblings) bytes += sibling.value.size();
  return bytes;
}

template <class T>
std::uint64_t work_of_one(const T& message) {
  if constexpr (port::OneOf<T, wire::MergeRequest, wire::StandInRequest, wire::AtomicAccept>) {
    return message_overhead + message.key.size() + message.object.size();
  } else if constexpr (port::OneOf<T, wire::ReadReply, wire::AtomicPromise>) {
    return message_overhead + message.object.size();
  } else if constexpr (port::OneOf<T, wire::ScanReply, wire::PullReply, wire::ExpiryMerge>) {
    std::uint64_t bytes = message_overhead;
    for (const wire::Row& row : message.rows) bytes += row.key.size() + row.object.size();
    return bytes;
  } else if constexpr (std::same_as<T, wire::ScanRequest>) {
    return message_overhead + message.items.size() + message.pass.size() + 8 * message.known.size();
  } else if constexpr (std::same_as<T, wire::ForwardWrite>) {
    return message_overhead + message.key.size() + message.value.size() + message.base.size();
  } else if constexpr (std::same_as<T, wire::AtomicForward>) {
    return message_overhead + message.key.size() + message.operation.value.size();
  } else if constexpr (std::same_as<T, wire::AtomicOutcome>) {
    return message_overhead + message.result.value.size();
  } else if constexpr (port::OneOf<T, wire::FeedRequest, wire::FeedReply>) {
    return message_overhead + message.payload.size();
  } else {
    // These count so that their sender learns the round trip.
    return port::OneOf<T, wire::ReadRequest, wire::AtomicPrepare, wire::PullRequest, wire::HandoffOffer,
                       wire::HandoffGrant, wire::AtomicConfirm, wire::AtomicConfirmed>
               ? message_overhead
               : 0;
  }
}

}  // namespace

std::uint64_t work_of(const storage::Command& command) {
  if (const auto* merge = std::get_if<storage::Merge>(&command)) return write_overhead + merge->object.size();
  if (const auto* put = std::get_if<storage::Put>(&command))
    return write_overhead + put->sibling.value.size() + put->base.size();
  if (const auto* keep = std::get_if<storage::KeepPayload>(&command)) return write_overhead + keep->object.size();
  if (const auto* remove = std::get_if<storage::RemoveExpired>(&command))
    return write_overhead * (remove->puts.size() + remove->merges.size());
  std::uint64_t work = 0;
  if (const auto* page = std::get_if<storage::MergePage>(&command))
    for (const storage::ScannedRow& row : page->rows) work += write_overhead + bytes_of(row.object);
  if (const auto* linked = std::get_if<storage::MergeLinked>(&command))
    for (const storage::MergeLinked::Partition& page : linked->partitions)
      for (const storage::UnseenRow& row : page.rows) work += write_overhead + row.object.size();
  return work;
}

std::uint64_t work_of(const wire::Message& message) {
  return std::visit([](const auto& one) { return work_of_one(one); }, message);
}

bool is_background(const wire::Message& message) {
  using enum port::Room;
  if (const auto* merge = std::get_if<wire::MergeRequest>(&message))
    return port::asker_of(merge->request) == handoff || port::asker_of(merge->request) == repair;
  if (const auto* row = std::get_if<wire::ReadReply>(&message)) return port::asker_of(row->request) == repair;
  if (const auto* request = std::get_if<wire::FeedRequest>(&message)) return request->background;
  if (const auto* reply = std::get_if<wire::FeedReply>(&message)) return reply->background;
  const auto* page = std::get_if<wire::PullReply>(&message);
  return page != nullptr && !page->rows.empty();
}

void refuse_in_place_of(NodeId to, const wire::Message& message, const Error& error, port::Outbox& out) {
  std::visit(
      [&]<class T>(const T& one) {
        if constexpr (port::OneOf<T, wire::ReadReply, wire::ScanReply, wire::PullReply, wire::AtomicOutcome,
                                  wire::FeedReply>)
          out.send(to, wire::Message(T{.request = one.request, .error = error}));
      },
      message);
}

}  // namespace starling::flow
