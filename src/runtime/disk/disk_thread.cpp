#include "runtime/disk/disk_thread.hpp"

#include <pthread.h>

#include <algorithm>
#include <utility>

#include "storage/access.hpp"

namespace starling::runtime {

namespace {
/// After so long without work there is time for the larger housekeeping.
constexpr Duration idle_after = 1s;
/// Between two steps of it.
constexpr Duration chore_pause = 3ms;
constexpr Duration file_check_period = 1s;
/// A commit costs as much CPU as many writes. When commands come in numbers, waiting for more of
/// them saves more than it delays: the longer the more of them came the last time, so one that
/// comes alone is not kept waiting at all.
constexpr std::size_t worth_a_commit = 32;
constexpr Duration patience_per_command = 32us;
constexpr Duration patience_max = 1ms;

/// A chunk is none: it is seldom in memory, and a download would keep the loop from its other sockets to its end.
bool is_quick_read(const storage::Command& command) {
  const auto access = storage::access_of(command);
  return access ? !access->writes() && access->key.kind != ring::KeyKind::chunk : storage::is_short_query(command);
}
}  // namespace

DiskThread::DiskThread(Loop& loop, EventSink& sink, ShardLane& lane, std::function<void(Error)> broken)
    : sink_(sink), lane_(lane), broken_(std::move(broken)), answers_ready_([&loop](uv_async_t* async) {
        return uv_async_init(loop.get(), async, [](uv_async_t* ready) {
          if (ready->data != nullptr) static_cast<DiskThread*>(ready->data)->take_answers();
        });
      }), readers_([this] {
        reads_done_ = true;
        uv_async_send(answers_ready_.get());
      }) {
  lane_.read_by([this](std::shared_ptr<storage::DiskReads> reads) { readers_.start(std::move(reads)); });
  answers_ready_->data = this;
  lane_.before_waiting = [this] { read_for_loop(); };
  thread_ = std::thread([this] { work(); });
  pthread_setname_np(thread_.native_handle(), "disk");
}

DiskThread::~DiskThread() {
  pass_on();
  {
    const std::lock_guard lock(queues_);
    ending_ = true;
  }
  work_arrived_.notify_one();
  thread_.join();
  lane_.before_waiting = {};
  lane_.read_by({});
}

void DiskThread::submit(port::Ticket ticket, storage::Command&& command) { submitted_.add(ticket, std::move(command)); }

void DiskThread::hand_over() {
  while (read_here()) {
  }
  pass_on();
}

bool DiskThread::read_here() {
  if (std::none_of(submitted_.commands.begin(), submitted_.commands.end(), is_quick_read)) return false;
  const auto inside = lane_.try_enter();
  if (!inside) return false;
  std::swap(reading_, submitted_);
  if (std::ranges::all_of(reading_.commands, is_quick_read)) lane_.expect(reading_.commands);
  for (std::size_t i = 0; i < reading_.commands.size(); ++i) {
    if (!is_quick_read(reading_.commands[i]) || !lane_.may_read(reading_.commands[i]))
      submitted_.add(reading_.tickets[i], std::move(reading_.commands[i]));
    else if (auto answer = lane_.scheduler().read(reading_.tickets[i], reading_.commands[i]))
      sink_.on_stored(reading_.tickets[i], *std::move(answer));
  }
  const bool has_read = submitted_.size() < reading_.size();
  reading_.clear();
  return has_read;
}

void DiskThread::pass_on() {
  if (submitted_.empty()) return;
  bool wake = false;
  {
    const std::lock_guard lock(queues_);
    waiting_.append(submitted_);
    wake = wake_at_ != never && is_enough(wake_at_);
    if (wake) wake_at_ = never;
  }
  if (wake) work_arrived_.notify_one();
}

void DiskThread::take_answers() {
  std::optional<Error> failure;
  {
    const std::lock_guard lock(queues_);
    taken_.swap(answered_);
    failure = std::exchange(housekeeping_failure_, std::nullopt);
  }
  if (reads_done_.exchange(false)) resume_here();
  for (auto& [ticket, answer] : taken_) sink_.on_stored(ticket, std::move(answer));
  taken_.clear();
  if (failure) broken_(std::move(*failure));
}

void DiskThread::resume_here() {
  if (const auto inside = lane_.try_enter()) {
    resume_reads(taken_);
    if (!lane_.scheduler().has_ready()) return;
  }
  const std::lock_guard lock(queues_);
  resumes_ = true;
  if (wake_at_ != never && is_enough(wake_at_)) work_arrived_.notify_one();
}

void DiskThread::resume_reads(std::vector<port::StorageAnswered>& answers) {
  lane_.scheduler().resume_reads(
      [&](const storage::Command& one) { return is_quick_read(one) && lane_.may_read(one); },
      [&](port::Ticket ticket, Result<storage::Answer> answer) { answers.emplace_back(ticket, std::move(answer)); });
}

void DiskThread::work() {
  DiskBatch batch;
  while (wait_for_work(batch)) {
    answer(batch, lane_.run(batch, [&](storage::UnsyncedPuts puts) { tell(batch, std::move(puts)); }));
    last_batch_ = batch.size();
    batch.clear();
    // A read may have finished, and the loop have looked, before its command was parked.
    if (const auto inside = lane_.enter(); lane_.scheduler().has_ready()) {
      const std::lock_guard lock(queues_);
      resumes_ = true;
    }
    check_files();
    keep_house(storage::Engine::Pace::busy);
    read_for_loop();
  }
  lane_.scheduler().drain();
  lane_.run(batch);
}

/// What the loop would have read itself, had the lane been free: in the next batch these reads would wait for its sync.
/// More of them may find the lane taken meanwhile, but writes wait too.
void DiskThread::read_for_loop() {
  constexpr int rounds_max = 3;
  for (int round = 0; round < rounds_max && read_what_waits(); ++round) {
  }
}

bool DiskThread::read_what_waits() {
  if (const std::lock_guard lock(queues_); !resumes_ && std::ranges::none_of(waiting_.commands, is_quick_read))
    return false;
  DiskBatch reads;
  auto inside = lane_.enter();
  {
    const std::lock_guard lock(queues_);
    split(waiting_, reads, [&](const storage::Command& one) { return is_quick_read(one) && lane_.may_read(one); });
  }
  std::vector<port::StorageAnswered> answers;
  resume_reads(answers);
  lane_.expect(reads.commands);
  for (std::size_t i = 0; i < reads.size(); ++i)
    if (auto answer = lane_.scheduler().read(reads.tickets[i], reads.commands[i]))
      answers.emplace_back(reads.tickets[i], *std::move(answer));
  inside.unlock();  // before the loop is woken
  if (answers.empty()) return false;
  leave_for_loop([&] { std::ranges::move(answers, std::back_inserter(answered_)); });
  return true;
}

bool DiskThread::wait_for_work(DiskBatch& batch) {
  std::unique_lock lock(queues_);
  for (Clock::time_point chores_due; !sleep_until(lock, 1, has_chores_ ? chore_pause : idle_after);) {
    lock.unlock();
    check_files();
    if (has_chores_ || Clock::now() >= chores_due) {
      keep_house(storage::Engine::Pace::idle);
      chores_due = Clock::now() + 1h;
    }
    lock.lock();
  }
  if (last_batch_ > 1)
    sleep_until(lock, worth_a_commit, std::min(patience_max, patience_per_command * static_cast<int>(last_batch_)));
  take_next(waiting_, batch, small_before_);
  small_before_ = batch.large < batch.size();
  return std::exchange(resumes_, false) || !batch.empty();
}

/// Large values make a commit worth its cost by themselves, and reads alone need none.
bool DiskThread::is_enough(std::size_t rows) const {
  return waiting_.rows + (resumes_ ? 1 : 0) >= rows || waiting_.large > 0 ||
         (!waiting_.empty() && std::ranges::all_of(waiting_.commands, storage::is_read));
}

/// False when so many rows have not come in time.
bool DiskThread::sleep_until(std::unique_lock<std::mutex>& lock, std::size_t rows, Duration at_most) {
  const auto enough = [&] { return is_enough(rows) || ending_; };
  if (enough()) return true;
  wake_at_ = rows;
  const bool came = work_arrived_.wait_for(lock, at_most, enough);
  wake_at_ = never;
  return came;
}

template <class Leave>
void DiskThread::leave_for_loop(const Leave& leave) {
  {
    const std::lock_guard lock(queues_);
    leave();
  }
  uv_async_send(answers_ready_.get());
}

void DiskThread::answer(const DiskBatch& batch, std::vector<Result<storage::Answer>> answers) {
  if (answers.empty()) return;
  leave_for_loop([&] {
    for (std::size_t i = 0; i < answers.size(); ++i) answered_.emplace_back(batch.tickets[i], std::move(answers[i]));
  });
}

void DiskThread::tell(const DiskBatch& batch, storage::UnsyncedPuts puts) {
  if (puts.empty()) return;
  leave_for_loop([&] {
    for (auto& [place, put] : puts) answered_.emplace_back(batch.tickets[place], storage::Answer(std::move(put)));
  });
}

void DiskThread::keep_house(storage::Engine::Pace pace) {
  auto kept = lane_.maintain(pace);
  has_chores_ = kept.value_or(false);
  // A full disk is told to the next write; everything else means that the engine is lost.
  if (kept || kept.error().code == ErrorCode::disk_full) return;
  const auto files = lane_.check_files();  // a missing file is the better explanation
  report(files ? kept.error() : files.error());
}

/// A commit checks only the files that it writes, and an idle node commits nothing.
void DiskThread::check_files() {
  if (Clock::now() < next_file_check_) return;
  next_file_check_ = Clock::now() + file_check_period;
  if (auto checked = lane_.check_files(); !checked) report(std::move(checked.error()));
}

/// Keeps the first failure, which is the cause of later ones.
void DiskThread::report(Error failure) {
  leave_for_loop([&] {
    if (!housekeeping_failure_) housekeeping_failure_ = std::move(failure);
  });
}

}  // namespace starling::runtime
