#pragma once

#include "gateway/http/syntax/message.hpp"

namespace starling::gateway::http {

inline constexpr const char* value_has_changed = "the key has another value by now";

/// Returns the response to a read, as its Accept, Range and conditional headers select it: one value, all siblings
/// under 300, or 404. With `raw` a success is always the bytes of one value, and siblings are a 409.
Response represent(const Request& request, port::GetReply reply, bool raw, const large::Signer& signer);
/// Returns the response to a read of one large value by its handle.
Response represent(const Request& request, const format::large::Manifest& value);
/// Returns the response to a read of an atomic key.
Response represent(const Request& request, port::AtomicReply reply);

/// Returns the ETag of a key; empty if the key is absent.
std::string entity_tag(const port::GetReply& reply);
std::string entity_tag(const port::AtomicReply& reply);
/// Adds an ETag, unless it is empty.
Response with_etag(Response response, std::string etag);
/// Adds the ETag and the time left of an atomic key, if it exists.
Response with_version(Response response, const port::AtomicReply& reply);

}  // namespace starling::gateway::http
