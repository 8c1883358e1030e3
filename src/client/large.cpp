#include <deque>
#include <vector>

#include "client/transfer.hpp"

namespace starling::api {
namespace {

constexpr std::size_t read_ahead_max = 8;  ///< in parts of 1 MiB
constexpr std::size_t source_buffer_bytes = 256 * 1024;
constexpr int download_attempts_max = 3;

/// Returns the end offset of the range in a value of `size` bytes.
std::uint64_t end_of(const Range& range, std::uint64_t size) {
  return range.from >= size ? range.from : range.from + std::min(range.length, size - range.from);
}

}  // namespace

void Client::look(std::string_view key, const ReadOptions& options, Callback<Holding> then) {
  impl_->submit(impl_->new_read(protocol::method("kv.get"), key, options, true), std::move(then));
}
Result<Holding> Client::look(std::string_view key, const ReadOptions& options) {
  return impl_->wait<Holding>([&](auto then) { look(key, options, then); });
}

Result<void> Client::read(const AnyValue& value, const Sink& sink, Range range, milliseconds timeout) {
  const std::uint64_t end = end_of(range, value.size);
  if (!value.is_large())
    return end == range.from ? Result<void>()
                             : sink(std::string_view(value.bytes).substr(range.from, end - range.from));
  if (impl_->background.on_own_thread())
    return Error{ErrorCode::invalid, {}, "a value cannot be read inside a callback, which would wait for itself", {}};
  struct Part {
    std::uint64_t length{};
    TransferCall<std::string> call;
  };
  std::deque<Part> ahead;
  AdaptiveWindow window(read_ahead_max);
  for (std::uint64_t next = range.from; next < end || !ahead.empty();) {
    while (next < end && ahead.size() < window.size()) {
      const std::uint64_t length = std::min<std::uint64_t>(end - next, mebibyte - next % mebibyte);
      auto call = new_transfer(*impl_, protocol::method("kv.read"), {value.handle, next, length}, {.timeout = timeout});
      ahead.push_back({length, {*impl_, std::move(call)}});
      next += length;
    }
    auto answer = ahead.front().call.wait();
    if (!answer.result) return std::move(answer.result).error();
    if (answer.result->size() != ahead.front().length)
      return Error{ErrorCode::malformed, {}, "the node sent a part of the wrong length", {}};
    ahead.pop_front();
    window.update(answer.took);
    if (Result<void> taken = sink(*answer.result); !taken) return taken;
  }
  return {};
}

Result<std::string> Client::read(const AnyValue& value, Range range, milliseconds timeout) {
  std::string bytes;
  auto keep = [&](std::string_view piece) -> Result<void> {
    bytes.append(piece);
    return {};
  };
  if (Result<void> read_all = read(value, keep, range, timeout); !read_all) return std::move(read_all).error();
  return bytes;
}

Result<Holding> Client::get_to(std::string_view key, const Sink& sink, const ReadOptions& options) {
  bool begun = false;
  auto forward = [&](std::string_view piece) {
    begun = true;
    return sink(piece);
  };
  for (int attempts = 1;; ++attempts) {
    Result<Holding> current = look(key, options);
    if (!current || !current->found()) return current;
    if (current->values.size() > 1)
      return Error{ErrorCode::too_many_siblings,
                   {},
                   "the key has " + std::to_string(current->values.size()) +
                       " siblings: look() tells them apart, and read() takes one",
                   {}};
    Result<void> streamed = read(current->values.front(), forward, {}, options.timeout);
    if (streamed) return current;
    // Retry if the value was replaced since it was looked up.
    if (begun || streamed.error().code != ErrorCode::not_found || attempts == download_attempts_max)
      return std::move(streamed).error();
  }
}

Result<Written> Client::put_from(std::string_view key, const Source& source, const WriteOptions& options) {
  Upload upload(*this, key, options);
  std::vector<char> buffer(source_buffer_bytes);
  for (;;) {
    const Result<std::size_t> got = source(buffer);
    if (!got) {
      upload.abort();  // If this fails, the upload expires.
      return got.error();
    }
    if (*got == 0) return upload.commit();
    if (Result<void> written = upload.write({buffer.data(), std::min(*got, buffer.size())}); !written) {
      if (written.error().code == ErrorCode::disk_full) upload.abort();
      return std::move(written).error();
    }
  }
}

}  // namespace starling::api
