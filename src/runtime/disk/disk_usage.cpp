#include "runtime/disk/disk_usage.hpp"

#include <system_error>
#include <utility>

namespace starling::runtime {

namespace {

namespace fs = std::filesystem;

constexpr Duration period = 5s;

double bytes_below(const fs::path& directory) {
  std::error_code gone;  // a file may go while it is looked at
  double bytes = 0;
  for (const fs::directory_entry& entry : fs::directory_iterator(directory, gone))
    if (const auto size = entry.file_size(gone); !gone) bytes += static_cast<double>(size);
  return bytes;
}

}  // namespace

DataRoom::DataRoom(fs::path directory, Instant now)
    : directory_(std::move(directory)), figures_(look(directory_)), next_(now + period) {}

DataRoom::Figures DataRoom::look(const fs::path& directory) {
  Figures figures{.taken = bytes_below(directory), .left = {}};
  std::error_code unknown;
  if (const fs::space_info space = fs::space(directory, unknown); !unknown)
    figures.left = static_cast<double>(space.available);
  return figures;
}

void DataRoom::tick(Instant now) {
  if (looking_.valid() && looking_.wait_for(std::chrono::seconds(0)) == std::future_status::ready)
    figures_ = looking_.get();
  if (looking_.valid() || now < next_) return;
  next_ = now + period;
  looking_ = std::async(std::launch::async, look, directory_);
}

void DataRoom::append_to(std::vector<port::Metric>& metrics) const {
  metrics.push_back(port::gauge("starling_data_bytes", "What the files of the data directory take.", figures_.taken));
  if (figures_.left)
    metrics.push_back(
        port::gauge("starling_disk_free_bytes", "Room that is left where the data directory is.", *figures_.left));
}

}  // namespace starling::runtime
