#pragma once

#include <sqlite3.h>

#include <cstdint>
#include <filesystem>
#include <memory>
#include <string>

#include "storage/descriptor.hpp"

namespace starling::storage {

/// Room on the disk that is held for hard times: a file that takes it and says nothing.
class Reserve {
 public:
  /// On SQLite's layer `vfs`, empty: the system's. What a process before this one held is held still.
  Reserve(const std::filesystem::path& file, const std::string& vfs);
  ~Reserve();
  Reserve(const Reserve&) = delete;
  Reserve& operator=(const Reserve&) = delete;

  /// So many bytes from now on, be it more than before or less. False where there is no room for them: then as many as
  /// before.
  bool hold(std::uint64_t bytes);
  std::uint64_t held() const { return held_; }

 private:
  sqlite3_file* file() { return reinterpret_cast<sqlite3_file*>(memory_.get()); }
  bool open();
  bool grow(std::uint64_t bytes);
  bool truncate(std::uint64_t bytes);

  std::string name_;
  sqlite3_vfs* vfs_;
  std::unique_ptr<char[]> memory_;  ///< none while the file could not be opened
  Descriptor plain_;                ///< of the same file, where it is the system's
  std::uint64_t held_{};
};

}  // namespace starling::storage
