#pragma once

#include <optional>
#include <string_view>

#include "gateway/http/json/json.hpp"
#include "gateway/operation/operation.hpp"

/// Writes the results about keys as JSON, by their lists (protocol/results). Their lists have rows for only one
/// protocol, or values that JSON spells differently. All other results are packed and then converted, by
/// json_of_result(). The callers append Call::other_kind, which is last in JSON.
namespace starling::gateway::http {

/// These add the fields of a read, or of a write, to an object.
void add_read(Json& object, const port::GetReply& reply, const large::Signer& signer);
void add_written(Json& object, const port::PutReply& reply, std::string_view warning = {});

Json json_of_atomic(const port::AtomicReply& reply);
/// Returns a page, the changes of a watch or a count, as the call's method has it. `bucket` is that of the query.
Json json_of_listing(const Call& call, const port::ScanReply& reply, std::optional<BytesView> bucket);
/// Returns the bytes of a stored value, or the size and path of a large one.
Json json_of_stored(BytesView stored, const large::Signer& signer);

}  // namespace starling::gateway::http
