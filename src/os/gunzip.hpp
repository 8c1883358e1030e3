#pragma once

#include <cstddef>
#include <expected>
#include <memory>
#include <string>

struct z_stream_s;

namespace starling::os {

/// Decompresses gzip as it arrives, also several members in a row.
class Gunzip {
 public:
  Gunzip();
  ~Gunzip();

  /// Returns whether all input so far is used up.
  bool needs_input() const;
  /// Supplies the next compressed bytes. Requires needs_input().
  void feed(std::string compressed);
  /// Appends at most `bytes_max` bytes to `output`, and returns how many. Fails if the input is damaged.
  std::expected<std::size_t, std::string> drain(std::string& output, std::size_t bytes_max);
  /// Returns whether the input may end here: a member is complete, and its checksum is right.
  bool complete() const { return complete_; }

 private:
  std::unique_ptr<z_stream_s> stream_;
  std::string input_;
  bool output_pending_{};
  bool complete_{};
};

}  // namespace starling::os
