#include "gateway/state/budget.hpp"

namespace starling::gateway {
namespace {

std::size_t total_size(const std::vector<Bytes>& values) {
  std::size_t size = 0;
  for (const Bytes& value : values) size += value.size();
  return size;
}

template <class T>
std::size_t carried_by(const T& one) {
  if constexpr (requires { one.value.size(); }) return one.value.size();
  if constexpr (requires { one.state.size(); }) return one.state.size();
  if constexpr (requires { one.position.size(); }) return one.position.size();
  if constexpr (requires { one.payload.size(); }) return one.payload.size();
  if constexpr (requires { one.operation; }) return one.operation.value.size() + one.operation.receipts.size();
  if constexpr (std::same_as<T, op::Direct>) return payload_of(one.request);
  std::size_t size = 0;
  if constexpr (std::same_as<T, op::Batch>)
    for (const auto& item : one.items) {
      const auto* put = std::get_if<op::Put>(&item);
      size += sizeof item + (put != nullptr ? put->value.size() : 0);
    }
  return size;
}

}  // namespace

Charge Budget::note_request(const port::ClientRequest& request, std::size_t bytes,
                            std::optional<std::size_t> from_client) {
  Charge charge{.bytes = bytes, .reads = from_client && returns_payload(request)};
  // A short Redis command says nothing about the size of its reply.
  if (from_client && *from_client > (charge.reads ? read_estimate : 0)) observe(*from_client);
  if (const auto* put = std::get_if<port::PutRequest>(&request)) note_size(put->key.token, put->value.size());
  if (const auto* get = std::get_if<port::GetRequest>(&request)) {
    charge.key = get->key.token;
    charge.bytes += known_size(charge.key);
  }
  return charge;
}

void Budget::note_reply(const Charge& charge, const port::ClientReply& reply) {
  if (!charge.reads) return;
  const std::size_t bytes = payload_of(reply);
  observe(bytes);
  if (std::holds_alternative<port::GetReply>(reply)) note_size(charge.key, bytes);
}

std::size_t payload_of(const Action& action) {
  return std::visit([](const auto& one) { return carried_by(one); }, action);
}

std::size_t payload_of(const port::ClientRequest& request) {
  return std::visit([](const auto& one) { return carried_by(one); }, request);
}

std::size_t payload_of(const port::ClientReply& reply) {
  if (const auto* get = std::get_if<port::GetReply>(&reply)) return total_size(get->values);
  if (const auto* atomic = std::get_if<port::AtomicReply>(&reply)) return atomic->applied ? 0 : atomic->value.size();
  std::size_t size = 0;
  if (const auto* scan = std::get_if<port::ScanReply>(&reply)) {
    if (scan->packed) return scan->packed->payload_bytes();
    for (const auto& item : scan->items)
      size += item.collection.size() + item.key.size() + total_size(item.values) + item.receipts.size();
  }
  if (const auto* feed = std::get_if<port::FeedReply>(&reply))
    for (const auto& change : feed->changes) size += change.key.bytes.size() + total_size(change.values);
  if (const auto* backup = std::get_if<port::BackupReply>(&reply)) {
    for (const auto& item : backup->items) size += total_size(item.states);
    size += total_size(backup->summaries);
  }
  return size;
}

bool returns_payload(const port::ClientRequest& request) {
  return std::holds_alternative<port::AtomicRequest>(request) || std::visit(
                                                                     [](const auto& one) {
                                                                       return requires { one.r; };
                                                                     },
                                                                     request);
}

}  // namespace starling::gateway
