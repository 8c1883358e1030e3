#include "storage/log/staged_log.hpp"

#include <string>
#include <utility>

#include "storage/log/file_names.hpp"

namespace starling::storage::log {

namespace {

constexpr std::string_view staged_prefix = "staged-";

std::string staged_name(std::string_view name) { return std::string(staged_prefix).append(name); }

/// Presents the files with `staged_prefix` as a directory of their own.
class StagedFiles final : public Files {
 public:
  explicit StagedFiles(Files& files) : files_(files) {}

  Result<std::vector<std::string>> names() override {
    auto all = files_.names();
    if (!all) return all;
    std::erase_if(*all, [](const std::string& name) { return !name.starts_with(staged_prefix); });
    for (std::string& name : *all) name.erase(0, staged_prefix.size());
    return all;
  }
  Result<std::unique_ptr<File>> open(const std::string& name) override { return files_.open(staged_name(name)); }
  Result<> remove(const std::string& name) override { return files_.remove(staged_name(name)); }
  Result<> rename(const std::string& from, const std::string& to) override {
    return files_.rename(staged_name(from), staged_name(to));
  }
  Result<> sync_names() override { return files_.sync_names(); }
  Result<> check(const std::string& name, const File* opened, std::uint64_t bytes) override {
    return files_.check(staged_name(name), opened, bytes);
  }

 private:
  Files& files_;
};

}  // namespace

StagedLog::StagedLog(Files& files) : files_(std::make_unique<StagedFiles>(files)) {}

Result<> StagedLog::open(const LogOptions& options) {
  auto log = Log::open(*files_, options, std::nullopt, {}, [](const Place&, const Entry&) {});
  if (!log) return std::unexpected(std::move(log.error()));
  log_.emplace(*std::move(log));
  return {};
}

void StagedLog::add(const Entry& entry) {
  constexpr std::uint64_t frames_per_segment = 64;
  append_entry(frame_, entry);
  if (frame_.size() >= log_->segment_bytes() / frames_per_segment) flush();
}

/// Syncs every frame, so that each proves its predecessors durable and later damage costs a single frame.
void StagedLog::flush() {
  if (frame_.size() == frame_header_bytes) return;
  if (status_) status_ = log_->prepare();
  if (status_) status_ = log_->append(frame_);
  if (status_) status_ = log_->sync();
  frame_.resize(frame_header_bytes);
}

Result<> StagedLog::sync() {
  flush();
  return status_;
}

Result<> StagedLog::discard(Files& files) { return remove_files(files, {staged_name(segment_prefix)}); }

Result<> StagedLog::install(Files& files) {
  const auto numbers = file_numbers(files, staged_name(segment_prefix));
  if (!numbers) return std::unexpected(numbers.error());
  for (const std::uint32_t number : *numbers) {
    const std::string name = name_of(segment_prefix, number);
    if (auto renamed = files.rename(staged_name(name), name); !renamed) return renamed;
  }
  return files.sync_names();
}

}  // namespace starling::storage::log
