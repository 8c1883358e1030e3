#pragma once

#include <cstdint>
#include <optional>

#include "base/address.hpp"
#include "base/bytes.hpp"
#include "base/error.hpp"
#include "base/ids.hpp"
#include "base/slice.hpp"
#include "wire/version.hpp"

namespace starling::wire {

/// The peer protocol: `u32 length (big endian), body`, the length capped before anything is
/// allocated; the first frame of each side is its hello.
inline constexpr std::uint32_t hello_frame_max = 16 * 1024;
inline constexpr std::uint32_t frame_max = 64 * 1024 * 1024;

/// Who is at the other end of a peer connection, and which versions of the peer protocol it speaks.
///
/// Version 1 has a hello of its own, with one version instead of two, and answers any other with its own before it
/// closes: the node that dialled it knows then, and dials again with that hello.
struct Hello {
  Version newest{newest_version};
  Version oldest{oldest_version};
  ClusterId cluster;  ///< zero: in no cluster yet
  NodeId node;
  Generation generation;
  Address peer;  ///< where the sender listens for peers
  /// From `probes_since` on. Of the dialler: it only knows an address, which may be another one of a node that it is connected
  /// to. Of the other end: that is so, and this connection ends.
  bool is_probe{};
};
inline constexpr Version probes_since = 7;
Bytes encode(const Hello& hello);
Result<Hello> decode_hello(BytesView body);  ///< tells HTTP and clients on the wrong port so in words

/// The version in which two ends talk: the newest that both speak. They may if there is one, and if they are in the
/// same cluster or at least one is in none (founding). `wrong_cluster` names both ids; `unsupported` the versions.
Result<Version> agree(const Hello& ours, const Hello& theirs);

/// Starts a frame in `out` and returns where; finish_frame() writes the length once the body is there.
std::size_t begin_frame(Bytes& out);
/// The body has `spliced` further bytes, which are not in `out`.
void finish_frame(Bytes& out, std::size_t at, std::size_t spliced = 0);

/// Cuts a stream into frames. Copies only a frame that arrives in several pieces.
class FrameReader {
 public:
  explicit FrameReader(std::uint32_t first_frame_max = hello_frame_max) : limit_(first_frame_max) {}
  /// After the hello.
  void raise_limit(std::uint32_t frame_bytes_max) { limit_ = frame_bytes_max; }

  /// The bytes must stay valid until next() has returned no frame, and only then may further ones follow.
  void feed(BytesView bytes);
  /// The next whole body, valid until the next call of any member; nothing yet; or `malformed`
  /// for a length of 0 or over the limit (close the connection).
  Result<std::optional<BytesView>> next();
  /// Returns the slice in which the last body lies, if that has arrived in pieces. Else an empty one.
  const Slice& collected() const { return collected_; }
  std::size_t buffered() const { return partial_.size() + input_.size(); }

 private:
  /// Moves input to `partial_` until that has `size` bytes. Returns whether it has.
  bool collect(std::size_t size);

  BytesView input_;
  Bytes partial_;  ///< precedes `input_`
  Slice collected_;
  std::uint32_t limit_;
};

}  // namespace starling::wire
