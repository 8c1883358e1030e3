#include "base/compression.hpp"

#include <zstd.h>

#include <algorithm>
#include <array>
#include <memory>
#include <new>

#include "base/byte_stream.hpp"
#include "base/hash.hpp"

namespace starling {

namespace {

/// Level 3 makes JSON documents no smaller, and negative levels make them a quarter larger.
constexpr int zstd_level = 1;
constexpr std::size_t frame_offset = sizeof(std::uint64_t);
/// Excludes skippable frames, and the formats before zstd 1.0.
constexpr BytesView frame_magic = "\x28\xb5\x2f\xfd";

/// Returns this thread's context. It only saves allocations: no result depends on an earlier call.
template <class Context, Context* (*create)(), std::size_t (*destroy)(Context*)>
Context* zstd_context() {
  thread_local std::unique_ptr<Context, decltype(destroy)> context(nullptr, destroy);
  if (!context) context.reset(create());
  if (!context) throw std::bad_alloc();
  return context.get();
}

/// Samples 128 bytes from all over the value. Random bytes have 101 ± 4 distinct values there, and text under 70.
bool looks_random(BytesView value) {
  constexpr std::size_t runs = 16;
  constexpr std::size_t run_bytes = 8;
  constexpr int distinct_min = 84;
  static_assert(runs * run_bytes <= compressible_bytes_min);
  std::array<bool, 256> seen{};
  int distinct = 0;
  for (std::size_t run = 0; run < runs; ++run)
    for (const char byte : value.substr(run * (value.size() / runs), run_bytes))
      distinct += std::exchange(seen[static_cast<unsigned char>(byte)], true) ? 0 : 1;
  return distinct >= distinct_min;
}

BytesView zstd_frame(BytesView compressed) { return compressed.substr(std::min(frame_offset, compressed.size())); }

}  // namespace

std::optional<Bytes> compress(BytesView original) {
  if (original.size() < compressible_bytes_min || looks_random(original)) return std::nullopt;
  return compress_like(original, {});
}

std::optional<Bytes> compress_like(BytesView original, BytesView similar) {
  if (original.size() < compressible_bytes_min || original.size() > compressible_bytes_max) return std::nullopt;
  Bytes out;
  resize_for_overwrite(out, original.size() - original.size() / 8);  // zstd fails if the result does not fit
  const std::size_t size = ZSTD_compress_usingDict(
      zstd_context<ZSTD_CCtx, ZSTD_createCCtx, ZSTD_freeCCtx>(), out.data() + frame_offset, out.size() - frame_offset,
      original.data(), original.size(), similar.data(), similar.size(), zstd_level);
  if (ZSTD_isError(size) != 0) return std::nullopt;
  store_fixed64(out.data(), hash64(original));
  out.resize(frame_offset + size);
  return out;
}

Result<Bytes> decompress(BytesView compressed, std::size_t bytes_max, BytesView similar) {
  const auto damaged = [] { return fail(ErrorCode::malformed, "a compressed value is damaged"); };
  const BytesView frame = zstd_frame(compressed);
  const std::size_t size = original_size(compressed);
  if (size == 0 || ZSTD_findFrameCompressedSize(frame.data(), frame.size()) != frame.size()) return damaged();
  if (size > bytes_max) return fail(ErrorCode::malformed, "a compressed value exceeds the size limit");
  Bytes out;
  resize_for_overwrite(out, size);
  const std::size_t written =
      ZSTD_decompress_usingDict(zstd_context<ZSTD_DCtx, ZSTD_createDCtx, ZSTD_freeDCtx>(), out.data(), size,
                                frame.data(), frame.size(), similar.data(), similar.size());
  if (written != size || hash64(out) != original_hash(compressed)) return damaged();
  return out;
}

std::size_t original_size(BytesView compressed) {
  const BytesView frame = zstd_frame(compressed);
  if (!frame.starts_with(frame_magic)) return 0;
  const auto size = ZSTD_getFrameContentSize(frame.data(), frame.size());  // errors are huge numbers
  return size <= compressible_bytes_max ? static_cast<std::size_t>(size) : 0;
}

std::uint64_t original_hash(BytesView compressed) { return ByteReader(compressed).fixed64(); }

}  // namespace starling
