#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "common/load/ranges.hpp"

namespace starling::otherbench {

struct Request {
  std::string key;
  std::optional<bench::RangeQuery> range{};  ///< starts at the key; without it, the RequestSpec applies
};

/// Another store's wire protocol, for one connection. Each batch is fully answered before the next is sent.
class Protocol {
 public:
  Protocol() = default;
  Protocol(const Protocol&) = delete;
  Protocol& operator=(const Protocol&) = delete;
  virtual ~Protocol() = default;

  /// Returns the connection preface.
  virtual std::string greeting() const = 0;
  /// Appends the requests to `out`.
  virtual void ask(std::span<const Request> requests, std::string& out) = 0;
  /// Parses responses and appends any immediate replies to `out`. Returns the bytes consumed.
  virtual std::size_t parse(std::string_view in, std::string& out) = 0;
  /// Returns whether the whole batch is answered.
  virtual bool answered() const = 0;

  /// Returns the number of failures in the last batch.
  std::uint32_t failed() const { return failed_; }
  /// Returns the last error message.
  const std::string& last_error() const { return last_error_; }

 protected:
  void begin_batch() { failed_ = 0; }
  void fail(std::string_view why, std::uint32_t requests = 1) {
    failed_ += requests;
    last_error_ = why;
  }

 private:
  std::uint32_t failed_{};
  std::string last_error_;
};

/// The single-key requests of one connection: all are reads, or all write this value.
struct RequestSpec {
  bool reads{};
  std::string value;      ///< reads must return this length
  bool compares{};        ///< writes require that the key has `value`
  bool waits_for_sync{};  ///< writes to Redis end with WAITAOF too
};

}  // namespace starling::otherbench
