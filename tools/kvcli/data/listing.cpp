#include "kvcli/data/listing.hpp"

#include <algorithm>

#include "kvcli/data/expiry.hpp"
#include "kvcli/data/large_values.hpp"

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
  if (format_ == Format::json) {
    Json line = {{"key", json_bytes(item.key)}};
    if (values_) {
      line["values"] = json_values(item.values);
      for (const Json& large : json_values(item.large)) line["values"].push_back(large);
    }
    if (item.version != 0) line["version"] = item.version;
    if (item.deleted) line["deleted"] = true;
    return print_json(with_ttl(std::move(line), item));
  }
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
