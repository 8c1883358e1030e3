#pragma once

#include "redis/call.hpp"

/// Handlers and their parts that several collection types share.
namespace starling::redis {

/// How a reply shows elements: names alone, each followed by its value, or each with its value in an array.
enum class ElementForm : std::uint8_t { names, flat, nested };

/// Returns the form of WITHSCORES and WITHVALUES.
ElementForm paired_form(const Call& call);
/// Returns an array of the elements.
Bytes range_reply(Call& call, Elements& elements, Positions range, bool backwards, ElementForm form);
/// Removes up to `count` elements from one end, and returns them as an array.
Bytes pop_range(Call& call, Elements& elements, std::size_t count, bool backwards, ElementForm form);
/// Returns up to `count` different random positions below `size`.
std::vector<std::size_t> sample_positions(Call& call, std::size_t size, std::size_t count);

/// These take the type from the first letter of the command's name.
Result<Bytes> count_elements(Call& call);
Result<Bytes> has_element(Call& call);
Result<Bytes> remove_elements(Call& call);
Result<Bytes> random_elements(Call& call);
Result<Bytes> scan_elements(Call& call);
Result<Bytes> multi_pop(Call& call);

}  // namespace starling::redis
