#pragma once

#include <string>
#include <string_view>

namespace starling {

/// Owned bytes. A std::string because it keeps short ones inline and every library takes it;
/// nothing in it is assumed to be text.
using Bytes = std::string;
using BytesView = std::string_view;

/// As resize(), but new bytes are not set: the caller writes them before anything reads them.
inline void resize_for_overwrite(Bytes& bytes, std::size_t size) {
  bytes.resize_and_overwrite(size, [size](char*, std::size_t) { return size; });
}

}  // namespace starling
