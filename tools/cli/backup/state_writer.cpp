#include "cli/backup/state_writer.hpp"

#include <utility>

#include "cli/backup/backup_file.hpp"

namespace starling::cli {
namespace {

constexpr std::size_t states_max = 512;  ///< under way at once
constexpr std::size_t state_bytes_max = std::size_t{16} * 1024 * 1024;

}  // namespace

StateWriter::StateWriter(api::Backup& backup, api::WriteOptions options)
    : backup_(backup), options_(std::move(options)), window_(states_max, state_bytes_max) {}

void StateWriter::write(api::StoredKey key, Manner manner) {
  // A key whose values are too large together for one part can only be joined.
  if (key.states.size() > 1) manner = Manner::join;
  if (manner != Manner::join && key.values == 0) return;
  const std::size_t bytes = bytes_of(key);
  window_.enter(bytes);
  go_on(std::make_shared<Job>(Job{std::move(key), manner, bytes}));
}

/// Each state, and each value, follows the one before it.
void StateWriter::go_on(std::shared_ptr<Job> job) {
  Job& it = *job;
  const bool joins = it.manner == Manner::join;
  if (it.done == (joins ? it.key.states.size() : it.key.values)) return window_.leave(it.bytes);
  const std::string& state = joins ? it.key.states[it.done] : it.key.states.front();
  ++it.done;
  auto then = [this, job = std::move(job)](const api::Result<api::Written>& written) {
    if (written) return go_on(job);
    fail(written.error());
    window_.leave(job->bytes);
  };
  if (joins) return backup_.write(it.key.key, state, options_, std::move(then));
  const api::Backup::Rewind which{it.done, it.manner == Manner::add || it.done > 1};
  backup_.rewind(it.key.key, state, which, options_, std::move(then));
}

void StateWriter::fail(const api::Error& error) {
  const std::lock_guard lock(mutex_);
  if (!error_) error_ = error;
}

std::optional<api::Error> StateWriter::error() const {
  const std::lock_guard lock(mutex_);
  return error_;
}

}  // namespace starling::cli
