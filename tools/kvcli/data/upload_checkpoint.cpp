#include "kvcli/data/upload_checkpoint.hpp"

#include <fmt/format.h>

#include <chrono>
#include <fstream>
#include <iterator>
#include <system_error>

#include "backup/file.hpp"
#include "base/hash.hpp"
#include "kvcli/session/state_directory.hpp"

namespace starling::cli {
namespace {

namespace fs = std::filesystem;

/// Uploads have expired on the nodes by then.
constexpr std::chrono::hours kept_for{48};

void remove_old(const fs::path& directory) {
  std::error_code ignored;
  for (const fs::directory_entry& each : fs::directory_iterator(directory, ignored))
    if (const auto written = each.last_write_time(ignored);
        !ignored && fs::file_time_type::clock::now() - written > kept_for)
      fs::remove(each.path(), ignored);
}

}  // namespace

UploadCheckpoint::UploadCheckpoint(std::string_view what) {
  fs::path directory = state_directory();
  if (directory.empty()) return;
  directory /= "uploads";
  std::error_code ignored;
  fs::create_directories(directory, ignored);
  remove_old(directory);
  file_ = directory / fmt::format("{:016x}", hash64(what));
}

std::string UploadCheckpoint::token() const {
  std::ifstream file(file_, std::ios::binary);
  return {std::istreambuf_iterator<char>(file), std::istreambuf_iterator<char>()};
}

void UploadCheckpoint::save(std::string_view token) const {
  if (file_.empty()) return;
  auto next = backup::File::stage(file_, file_);
  if (!next) return;
  next->write(token);
  std::error_code ignored;
  if (next->flush()) fs::rename(fs::path(file_).concat(".part"), file_, ignored);  // not worth a sync
}

void UploadCheckpoint::discard() const {
  std::error_code ignored;
  if (!file_.empty()) fs::remove(file_, ignored);
}

}  // namespace starling::cli
