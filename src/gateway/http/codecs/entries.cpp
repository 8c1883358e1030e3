#include "gateway/http/codecs/entries.hpp"

#include "base/error_table.hpp"
#include "gateway/http/codecs/representation.hpp"
#include "gateway/http/json/entries.hpp"
#include "gateway/http/json/errors.hpp"
#include "gateway/http/syntax/fields.hpp"

namespace starling::gateway::http {

namespace {

/// The source of a results::Error.
struct ConditionError {
  std::string_view message;
  std::uint64_t code = number_for_clients(ErrorCode::condition_failed);
  std::string_view name = name_of(ErrorCode::condition_failed);
  bool retryable{};
  std::span<const NodeId> acked{};
  std::uint32_t retry_after_ms{};
};

template <class Document, class View>
Response read_response(const Request& request, const Call& call, const auto& reply, std::size_t preview) {
  std::string etag = entity_tag(reply);
  if (is_conditional(request)) {
    const Precondition precondition = read_precondition(request);
    if (!precondition.match_holds(etag)) return condition_response(value_has_changed, call, reply);
    if (!precondition.none_match_holds(etag)) return with_etag(Response(304), std::move(etag));
  }
  return with_etag(json_response(200, json_of<Document>(View::of(call, reply, preview))), std::move(etag));
}

}  // namespace

Response entry_response(const Request& request, const Call& call, const port::GetReply& reply, std::size_t preview) {
  return read_response<documents::Entry, EntryView>(request, call, reply, preview);
}

Response entry_response(const Request& request, const Call& call, const port::AtomicReply& reply, std::size_t preview) {
  return read_response<documents::AtomicEntry, AtomicEntryView>(request, call, reply, preview);
}

Response condition_response(std::string_view message, const Call& call, const port::GetReply& current) {
  auto json = json_of<documents::ConditionFailed>(ConditionError{message}, EntryView::of(call, current));
  return with_etag(json_response(412, std::move(json)), entity_tag(current));
}

Response condition_response(std::string_view message, const Call& call, const port::AtomicReply& current) {
  auto json = json_of<documents::AtomicConditionFailed>(ConditionError{message}, AtomicEntryView::of(call, current));
  return with_etag(json_response(412, std::move(json)), entity_tag(current));
}

}  // namespace starling::gateway::http
