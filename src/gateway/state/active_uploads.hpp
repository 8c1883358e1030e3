#pragma once

#include <map>

#include "format/large/upload_id.hpp"

namespace starling::gateway::large {

/// The uploads that a node is writing chunks for. They share one window of chunks in flight.
class ActiveUploads {
 public:
  /// Registers one operation that writes to an upload.
  class Writer {
   public:
    Writer(ActiveUploads& all, const format::large::UploadId& upload);
    ~Writer();
    Writer(const Writer&) = delete;
    Writer& operator=(const Writer&) = delete;

    /// Returns how many chunks it may have in flight: at least one.
    std::size_t window() const;
    /// Returns whether a concurrent writer has recently found the upload open, so that this one need not check.
    bool skip_check();
    void checked();

   private:
    ActiveUploads& all_;
    format::large::UploadId upload_;
  };

  /// Returns whether clients should send smaller pieces, one at a time.
  bool many() const { return uploads_.size() > 2; }

 private:
  struct Active {
    std::size_t writers{};
    std::size_t skips_left{};
  };

  std::map<format::large::UploadId, Active> uploads_;
  std::size_t writers_{};
};

}  // namespace starling::gateway::large
