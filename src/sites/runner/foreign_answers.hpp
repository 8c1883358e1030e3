#pragma once

#include <cstddef>
#include <string>

#include "base/error.hpp"
#include "wire/site_codec.hpp"

/// The other end of a link is run by other people, and may not even be a node. Nothing that it sends is taken
/// unbounded.
namespace starling::sites {

/// Returns the size that no right answer to the request exceeds.
std::size_t answer_bytes_max(const wire::SiteMessage& request);

/// Cuts and escapes a text that goes into logs, terminals and the reports between members.
void tame_text(std::string& text, std::size_t bytes_max);
/// Does so for all texts of an answer.
void tame_texts(Result<wire::SiteMessage>& answer);

}  // namespace starling::sites
