#include "base/utf8.hpp"

#include <cstddef>

namespace starling {

bool is_utf8(BytesView bytes) {
  const auto at = [&](std::size_t i) { return i < bytes.size() ? static_cast<unsigned char>(bytes[i]) : 0U; };
  for (std::size_t i = 0; i < bytes.size();) {
    const unsigned first = at(i);
    if (first < 0x80) {
      ++i;
      continue;
    }
    const std::size_t length = first >= 0xf0 ? 4 : first >= 0xe0 ? 3 : 2;
    // The second byte reveals overlong forms, surrogates and code points beyond Unicode.
    const unsigned second_min = first == 0xe0 ? 0xa0 : first == 0xf0 ? 0x90 : 0x80;
    const unsigned second_max = first == 0xed ? 0x9f : first == 0xf4 ? 0x8f : 0xbf;
    if (first < 0xc2 || first > 0xf4 || at(i + 1) < second_min || at(i + 1) > second_max) return false;
    for (std::size_t next = 2; next < length; ++next)
      if ((at(i + next) & 0xc0) != 0x80) return false;
    i += length;
  }
  return true;
}

}  // namespace starling
