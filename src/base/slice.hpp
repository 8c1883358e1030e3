#pragma once

#include <compare>
#include <cstddef>
#include <memory>
#include <utility>

#include "base/boxed.hpp"
#include "base/bytes.hpp"

namespace starling {

/// Immutable bytes that can be passed by reference. A slice either owns its bytes, as `Bytes` does, or is *shared*: it
/// is then a part of a counted buffer, and its copies refer to that buffer too. Copies may be in different threads.
///
/// A shared slice keeps its whole buffer alive. Use one for a value on its way, and not in a cache.
class Slice {
 public:
  /// Fewer bytes are cheaper to copy than to share.
  static constexpr std::size_t shared_bytes_min = 4096;

  Slice() = default;
  // NOLINTBEGIN(google-explicit-constructor): it stands wherever Bytes do
  Slice(Bytes&& bytes) : own_(std::move(bytes)) {}
  Slice(const Bytes& bytes) : own_(bytes) {}
  Slice(const char* text) : own_(text) {}
  operator BytesView() const { return shared_ ? shared_->bytes : BytesView(own_); }
  // NOLINTEND(google-explicit-constructor)

  /// Takes over `bytes`, and shares them if they are large.
  static Slice share(Bytes&& bytes) {
    return bytes.size() < shared_bytes_min ? Slice(std::move(bytes)) : Slice(std::make_shared<Bytes>(std::move(bytes)));
  }
  /// Returns `bytes` as a slice that is shared if it is large. They are copied unless they lie in this shared slice.
  Slice part(BytesView bytes) const { return bytes.size() < shared_bytes_min ? Bytes(bytes) : large_part(bytes); }
  /// Moves the bytes out, or copies them if they are shared.
  Bytes take() && { return shared_ ? Bytes(shared_->bytes) : std::move(own_); }

  bool is_shared() const { return static_cast<bool>(shared_); }
  std::size_t size() const { return BytesView(*this).size(); }
  bool empty() const { return size() == 0; }
  /// Frees the memory too.
  void clear() {
    Bytes().swap(own_);
    shared_ = {};
  }

  friend bool operator==(const Slice& a, BytesView b) { return BytesView(a) == b; }
  friend auto operator<=>(const Slice& a, BytesView b) { return BytesView(a) <=> b; }
  template <std::same_as<Slice> Same>
  friend bool operator==(const Slice& a, const Same& b) {
    return BytesView(a) == BytesView(b);
  }
  template <std::same_as<Slice> Same>
  friend auto operator<=>(const Slice& a, const Same& b) {
    return BytesView(a) <=> BytesView(b);
  }

 private:
  struct Shared {
    std::shared_ptr<const Bytes> buffer;
    BytesView bytes;
  };
  explicit Slice(const std::shared_ptr<const Bytes>& buffer) : shared_(Shared{buffer, *buffer}) {}
  Slice large_part(BytesView bytes) const;

  Bytes own_;
  Boxed<Shared> shared_;
};

}  // namespace starling
