#include "cli/backup/key_writer.hpp"

#include <algorithm>
#include <numeric>
#include <optional>
#include <utility>

#include "cli/backup/patience.hpp"

namespace starling::cli {
namespace {

using namespace std::chrono_literals;

constexpr std::size_t keys_max = 512;  ///< under way at once
constexpr std::size_t bytes_max = std::size_t{32} * 1024 * 1024;
constexpr auto again_after = 250ms;

/// Both are few.
struct Compared {
  std::vector<std::size_t> lacking;  ///< places of imported values that are not there
  bool others{};                     ///< values are there that are not imported
};
Compared compare(const std::vector<std::string>& imported, std::vector<std::string> there) {
  Compared compared;
  for (std::size_t i = 0; i < imported.size(); ++i) {
    const auto same = std::ranges::find(there, imported[i]);
    if (same == there.end())
      compared.lacking.push_back(i);
    else
      there.erase(same);
  }
  compared.others = !there.empty();
  return compared;
}

}  // namespace

struct KeyWriter::Job {
  std::size_t line{};
  ExportedKey item;
  std::string id;  ///< its bucket and key
  std::size_t bytes{};

  std::string context;               ///< what the values replace
  std::vector<std::size_t> lacking;  ///< places of the values that are to be written
  std::uint64_t first_request{};     ///< names the write of the first value, the next number that of the second
  bool begun{};                      ///< a value may have been written

  Clock::time_point next_try;
  std::optional<Clock::time_point> give_up;
};

KeyWriter::KeyWriter(const Session& session, api::Client& client, Existing existing, const tools::Interrupt& interrupt)
    : session_(session), client_(client), existing_(existing), interrupt_(interrupt) {}

KeyWriter::~KeyWriter() { finish(); }

void KeyWriter::write(std::size_t line, ExportedKey item) {
  auto job = std::make_unique<Job>();
  job->line = line;
  job->id = item.bucket + '\0' + item.key;
  job->bytes = std::accumulate(item.values.begin(), item.values.end(), job->id.size(),
                               [](std::size_t sum, const std::string& value) { return sum + value.size(); });
  job->item = std::move(item);
  job->first_request = std::uniform_int_distribution<std::uint64_t>(1, 1ULL << 52)(chance_);
  wait_until([&] {
    return keys_.empty() || (keys_.size() < keys_max && bytes_ + job->bytes <= bytes_max && !keys_.contains(job->id));
  });
  {
    const std::lock_guard lock(mutex_);
    if (keys_.empty()) last_end_ = Clock::now();
    keys_.insert(job->id);
    bytes_ += job->bytes;
  }
  read(std::move(job));
}

void KeyWriter::finish() {
  wait_until([this] { return keys_.empty(); });
}

KeyWriter::Counts KeyWriter::counts() const {
  const std::lock_guard lock(mutex_);
  return counts_;
}

std::vector<KeyWriter::Failure> KeyWriter::take_failures() {
  const std::lock_guard lock(mutex_);
  return std::exchange(failures_, {});
}

bool KeyWriter::has_given_up() const {
  const std::lock_guard lock(mutex_);
  return gives_up();
}

bool KeyWriter::gives_up() const { return away_ || interrupt_.came(); }

void KeyWriter::read(OwnedJob job) {
  const ExportedKey& item = job->item;
  api::ReadOptions options = session_.read_before_write();
  options.bucket = item.bucket;
  client_.get(item.key, options, [this, job = std::move(job)](api::Result<api::Reading> there) mutable {
    there ? on_read(std::move(job), *there) : on_failure(std::move(job), std::move(there).error());
  });
}

void KeyWriter::on_read(OwnedJob job, const api::Reading& there) {
  Compared compared = compare(job->item.values, there.values);
  const bool differs = compared.others || !compared.lacking.empty();
  // What this import has begun to write it goes on with, whatever else was written meanwhile.
  const bool beside = existing_ == Existing::merge || (job->begun && (existing_ == Existing::skip || !compared.others));
  if (!differs || (beside && compared.lacking.empty())) {
    const auto as = job->begun ? &Counts::written : &Counts::unchanged;
    return end(std::move(job), as);
  }
  if (there.found() && !beside && existing_ == Existing::skip) {
    if (!compared.others) {
      const std::lock_guard lock(mutex_);
      count(&Counts::incomplete, job->line);
    }
    return end(std::move(job), &Counts::skipped);
  }
  job->lacking = std::move(compared.lacking);
  if (there.found() && !beside) {
    job->lacking.resize(job->item.values.size());
    std::iota(job->lacking.begin(), job->lacking.end(), 0);
  }
  // Each replaces what was read, and none the others.
  job->context = there.found() && beside ? "" : there.context;
  write_next(std::move(job));
}

void KeyWriter::write_next(OwnedJob job) {
  if (job->lacking.empty()) return end(std::move(job), &Counts::written);
  const std::size_t place = job->lacking.back();
  const std::string& value = job->item.values[place];
  job->lacking.pop_back();
  job->begun = true;
  const ExportedKey& item = job->item;
  api::WriteOptions options = session_.write_options(job->context);
  // One that has failed may still be done, after the key was read again.
  options.request_id = job->first_request + place;
  options.bucket = item.bucket;
  client_.put(item.key, value, options, [this, job = std::move(job)](api::Result<api::Written> written) mutable {
    written ? write_next(std::move(job)) : on_failure(std::move(job), std::move(written).error());
  });
}

void KeyWriter::on_failure(OwnedJob job, api::Error error) {
  const std::lock_guard lock(mutex_);
  const Clock::time_point now = Clock::now();
  if (!job->give_up) job->give_up = now + patience;
  if (may_pass(error) && !gives_up() && now < *job->give_up) {
    job->next_try = now + again_after;
    again_.push_back(std::move(job));
    return;
  }
  if (!may_pass(error)) last_end_ = now;
  away_ |= now - last_end_ >= patience;
  count(&Counts::failed, job->line);
  failures_.push_back({job->line, job->item.key, std::move(error)});
  release(*job);
}

void KeyWriter::end(OwnedJob job, Lines Counts::*as) {
  const std::lock_guard lock(mutex_);
  last_end_ = Clock::now();
  count(as, job->line);
  release(*job);
}

void KeyWriter::count(Lines Counts::*as, std::size_t line) {
  Lines& lines = counts_.*as;
  lines.first = lines.count++ == 0 ? line : std::min(lines.first, line);
}

void KeyWriter::release(const Job& job) {
  keys_.erase(job.id);
  bytes_ -= job.bytes;
  changed_.notify_one();
}

void KeyWriter::wait_until(const std::function<bool()>& condition) {
  std::unique_lock lock(mutex_);
  for (;;) {
    if (OwnedJob job = take_due()) {
      lock.unlock();
      read(std::move(job));
      lock.lock();
    } else if (condition()) {
      return;
    } else {
      changed_.wait_for(lock, again_after);
    }
  }
}

KeyWriter::OwnedJob KeyWriter::take_due() {
  const auto due =
      std::ranges::find_if(again_, [now = Clock::now()](const OwnedJob& job) { return job->next_try <= now; });
  if (due == again_.end()) return {};
  OwnedJob job = std::move(*due);
  again_.erase(due);
  return job;
}

}  // namespace starling::cli
