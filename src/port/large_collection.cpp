#include "port/large_collection.hpp"

#include <fmt/format.h>

#include "base/printable.hpp"
#include "base/words.hpp"

namespace starling::port {

std::string LargeCollection::warning() const {
  if (excess.empty()) return {};
  return fmt::format(
      "{} in {} has about {} items and {}, and takes {}. More nodes do not divide a collection: spread its items over "
      "several, such as one per month, delete old items, or enlarge the node",
      name.empty() ? "a collection" : fmt::format("collection '{}'", printable(name)),
      bucket.empty() ? "the default bucket" : fmt::format("bucket '{}'", printable(bucket)), items,
      bytes_in_words(bytes), excess);
}

}  // namespace starling::port
