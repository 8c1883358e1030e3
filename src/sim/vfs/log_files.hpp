#pragma once

#include "sim/vfs/mount.hpp"
#include "storage/log/files.hpp"

namespace starling::sim::vfs {

/// A mount as the directory of a log. It meets the same faults there as SQLite's files.
class LogFiles final : public storage::log::Files {
 public:
  explicit LogFiles(Mount& mount) : mount_(mount), life_(mount.life()) {}

  Result<std::vector<std::string>> names() override;
  Result<std::unique_ptr<storage::log::File>> open(const std::string& name) override;
  Result<> remove(const std::string& name) override;
  Result<> rename(const std::string& from, const std::string& to) override;
  Result<> sync_names() override;
  Result<> check(const std::string& name, const storage::log::File* opened, std::uint64_t bytes) override;
  storage::DiskSpace space() override;

 private:
  Result<> begin(Call call);

  Mount& mount_;
  std::uint64_t life_;
};

}  // namespace starling::sim::vfs
