#include "kvcli/data/transfer_progress.hpp"

#include <fmt/format.h>

#include <optional>
#include <string>

#include "base/words.hpp"

namespace starling::cli {

void TransferProgress::show(std::uint64_t done) {
  const double seconds = std::chrono::duration<double>(Clock::now() - began_).count();
  const auto rate = static_cast<std::uint64_t>(static_cast<double>(done - before_) / std::max(seconds, 0.001));
  std::string words = bytes_in_words(done);
  if (bytes_ > 0) words += " of " + bytes_in_words(bytes_);
  std::optional<double> share;
  if (bytes_ > 0) share = static_cast<double>(done) / static_cast<double>(bytes_);
  progress_.show_share(share, fmt::format("{}, {}/s", words, bytes_in_words(rate)));
}

}  // namespace starling::cli
