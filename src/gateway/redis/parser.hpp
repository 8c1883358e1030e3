#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "base/bytes.hpp"
#include "base/error.hpp"
#include "redis/encoding/words.hpp"

namespace starling::gateway::redis {

using namespace starling::redis;

/// The limits of one command, and of all commands of a transaction together.
inline constexpr std::size_t command_bytes_max = std::size_t{16} * 1024 * 1024;
inline constexpr std::size_t command_words_max = 100'000;
inline constexpr std::size_t line_bytes_max = std::size_t{64} * 1024;
/// Most commands have no more words.
inline constexpr std::size_t usual_words_max = 8;

/// Splits a stream into commands: RESP arrays of bulk strings, or inline commands. Memory grows with the bytes that
/// arrive, and not with the sizes that they announce.
class Parser {
 public:
  void append(BytesView bytes);
  /// Returns the next command, or no words if it is incomplete. Fails with `denied` for HTTP, with `unsupported` for a
  /// command that is too large, and with `malformed` for other input that is not RESP or exceeds a limit; the stream
  /// cannot be resumed then.
  Result<Words> next();

  bool empty() const { return rest().empty() && missing_words_ == 0; }
  /// Returns the memory used for input that next() has not returned yet.
  std::size_t held_bytes() const { return rest().size() + word_bytes_ + words_.size() * sizeof(Bytes); }

 private:
  BytesView rest() const { return {input_.data() + consumed_, input_.size() - consumed_}; }
  void consume(std::size_t bytes);
  /// Both return whether the input was complete.
  Result<bool> read_line();
  Result<bool> read_bulk();
  Result<> interpret(BytesView line);

  Bytes input_;
  std::size_t consumed_{};
  Words words_;
  std::size_t word_bytes_{};
  std::size_t missing_words_{};
  std::optional<std::size_t> bulk_bytes_;  ///< announced, and not read yet
};

}  // namespace starling::gateway::redis
