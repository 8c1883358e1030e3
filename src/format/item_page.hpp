#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "base/bytes.hpp"
#include "base/ids.hpp"

namespace starling::format {

/// A page of a collection in one buffer, which goes from storage to the client's protocol without being taken apart.
/// It holds only simple items (storage/simple_item.hpp): each shows one value, and all have the same version vector.
class ItemPage {
 public:
  struct Item {
    Token token;
    std::uint64_t digest{};  ///< by which another replica confirms it
    BytesView sort_key;
    BytesView object;  ///< as stored
    BytesView value;   ///< the end of `object`
    std::uint64_t request{};
  };

  void reserve(std::size_t items, std::size_t bytes) {
    offsets_.reserve(items);
    buffer_.reserve(bytes);
  }
  void push_back(const Item& item) {
    const std::size_t key = buffer_.size();
    const std::size_t end = buffer_.append(item.sort_key).append(item.object).size();
    offsets_.push_back(
        {item.token, item.digest, item.request, key, end - item.object.size(), end - item.value.size(), end});
    payload_bytes_ += item.sort_key.size() + item.value.size();
  }

  std::size_t size() const { return offsets_.size(); }
  Item operator[](std::size_t index) const {
    const auto& [token, digest, request, key, object, value, end] = offsets_[index];
    const char* at = buffer_.data();
    return {token, digest, {at + key, object - key}, {at + object, end - object}, {at + value, end - value}, request};
  }
  /// Returns the total size of the sort keys and values.
  std::size_t payload_bytes() const { return payload_bytes_; }

  BytesView context(std::size_t index) const {
    const std::size_t bytes = contexts.size() / size();
    return {contexts.data() + index * bytes, bytes};
  }

  Bytes contexts;  ///< of all items in order, once the coordinator has signed them; they have equal lengths

 private:
  struct Offsets {
    Token token;
    std::uint64_t digest{};
    std::uint64_t request{};
    std::size_t key{}, object{}, value{}, end{};
  };

  Bytes buffer_;
  std::vector<Offsets> offsets_;
  std::size_t payload_bytes_{};
};

}  // namespace starling::format
