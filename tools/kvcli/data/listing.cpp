#include "kvcli/data/listing.hpp"

#include <algorithm>

#include "kvcli/data/large_values.hpp"
#include "kvcli/documents/keys.hpp"

namespace starling::cli {
namespace {

/// Returns whether lines of KEY, tab, VALUE would be read back as something else.
bool breaks_lines(const api::ScanItem& item) {
  return item.key.find_first_of("\t\r\n") != std::string::npos ||
         std::ranges::any_of(item.values,
                             [](const auto& value) { return value.contains('\n') || value.ends_with('\r'); });
}

}  // namespace

void Listing::print(const api::ScanItem& item) {
  if (format_ == Format::json) return print_as<documents::ListLine>(item, values_);
  ambiguous_ |= breaks_lines(item);
  if (!values_ || item.deleted) print_fields({item.key}, format_ == Format::raw);
  for (const std::string& value : item.values) print_fields({item.key, value}, format_ == Format::raw);
  report_large_values(item.key, item.large);
}

void Listing::finish() const {
  if (ambiguous_)
    say("some keys or values contain tabs or line ends, so this output is ambiguous: use 'kvcli export' to save them");
}

}  // namespace starling::cli
