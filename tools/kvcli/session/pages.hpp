#pragma once

#include <iterator>
#include <type_traits>
#include <utility>

#include "starling/types.hpp"

namespace starling::cli {

/// The results of a scan, page by page, for one range-based for loop. `scan` fetches a page for given options.
/// An error is the last result. A page is fetched only when the loop reaches it.
template <class Scan>
class Pages {
 public:
  Pages(api::ScanOptions options, Scan scan) : options_(std::move(options)), scan_(std::move(scan)) {}

  struct Iterator {
    Pages& pages;
    std::invoke_result_t<Scan, const api::ScanOptions&> page;
    bool done{};

    const auto& operator*() const { return page; }
    bool operator==(std::default_sentinel_t /*end*/) const { return done; }
    void operator++() {
      // Only the cursor marks the end: a page without items may be followed by more.
      done = !page || page->cursor.empty();
      if (done) return;
      pages.options_.cursor = page->cursor;
      page = pages.scan_(pages.options_);
    }
  };

  Iterator begin() { return {*this, scan_(options_)}; }
  std::default_sentinel_t end() const { return {}; }

 private:
  api::ScanOptions options_;
  Scan scan_;
};

}  // namespace starling::cli
