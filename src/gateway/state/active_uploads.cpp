#include "gateway/state/active_uploads.hpp"

#include <algorithm>

#include "format/large/chunks.hpp"

namespace starling::gateway::large {

namespace {

/// Enough for the pieces that one client has in flight over a long link.
constexpr std::size_t shared_window = 16;
static_assert(shared_window <= format::large::chunks_ahead_max);
/// A closed upload keeps its entry for an hour. A slow client needs minutes for this many pieces.
constexpr std::size_t skips_max = 64;

}  // namespace

ActiveUploads::Writer::Writer(ActiveUploads& all, const format::large::UploadId& upload) : all_(all), upload_(upload) {
  ++all_.writers_;
  ++all_.uploads_[upload_].writers;
}

ActiveUploads::Writer::~Writer() {
  --all_.writers_;
  if (--all_.uploads_[upload_].writers == 0) all_.uploads_.erase(upload_);
}

std::size_t ActiveUploads::Writer::window() const { return std::max<std::size_t>(1, shared_window / all_.writers_); }

bool ActiveUploads::Writer::skip_check() {
  std::size_t& left = all_.uploads_[upload_].skips_left;
  if (left == 0) return false;
  --left;
  return true;
}

void ActiveUploads::Writer::checked() { all_.uploads_[upload_].skips_left = skips_max; }

}  // namespace starling::gateway::large
