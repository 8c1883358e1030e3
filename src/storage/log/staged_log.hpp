#pragma once

#include <memory>
#include <optional>

#include "storage/log/log.hpp"

namespace starling::storage::log {

/// Writes a second log, without an index, into the directory of the log that it is going to replace.
class StagedLog {
 public:
  explicit StagedLog(Files& files);

  /// Opens the staged log for appending, or creates it.
  Result<> open(const LogOptions& options);
  /// Appends an entry. The next sync() reports any error.
  void add(const Entry& entry);
  /// Makes all entries durable.
  Result<> sync();

  /// Deletes the staged segments.
  static Result<> discard(Files& files);
  /// Renames the staged segments to regular ones. Idempotent; requires that the old segments are gone.
  static Result<> install(Files& files);

 private:
  void flush();

  std::unique_ptr<Files> files_;
  std::optional<Log> log_;
  Bytes frame_ = Bytes(frame_header_bytes, '\0');
  Result<> status_;
};

}  // namespace starling::storage::log
