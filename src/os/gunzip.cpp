#include "os/gunzip.hpp"

#include <zlib.h>

#include <utility>

#include "base/ensure.hpp"

namespace starling::os {

Gunzip::Gunzip() : stream_(std::make_unique<z_stream>()) {
  constexpr int gzip_header = 16;
  ensure(inflateInit2(stream_.get(), MAX_WBITS + gzip_header) == Z_OK, "zlib cannot be initialised");
}

Gunzip::~Gunzip() { inflateEnd(stream_.get()); }

bool Gunzip::needs_input() const { return stream_->avail_in == 0 && !output_pending_; }

void Gunzip::feed(std::string compressed) {
  ensure(needs_input(), "compressed input would be dropped");
  input_ = std::move(compressed);
  stream_->next_in = reinterpret_cast<Bytef*>(input_.data());
  stream_->avail_in = static_cast<uInt>(input_.size());
}

std::expected<std::size_t, std::string> Gunzip::drain(std::string& output, std::size_t bytes_max) {
  if (complete_) inflateReset(stream_.get());
  const std::size_t before = output.size();
  output.resize(before + bytes_max);
  stream_->next_out = reinterpret_cast<Bytef*>(output.data() + before);
  stream_->avail_out = static_cast<uInt>(bytes_max);
  const int status = inflate(stream_.get(), Z_NO_FLUSH);
  output.resize(output.size() - stream_->avail_out);
  if (status != Z_OK && status != Z_STREAM_END && status != Z_BUF_ERROR)
    return std::unexpected(std::string("the gzip data is damaged: ") + (stream_->msg ? stream_->msg : zError(status)));
  complete_ = status == Z_STREAM_END;
  output_pending_ = !complete_ && stream_->avail_out == 0;
  return output.size() - before;
}

}  // namespace starling::os
