#include "sim/world/disk.hpp"

#include <algorithm>
#include <utility>

#include "base/ensure.hpp"
#include "flow/work.hpp"
#include "sim/model/links.hpp"
#include "storage/unsynced_puts.hpp"

namespace starling::sim {

namespace {

/// From the disk thread to the loop: a process that dies in between has committed and told nobody.
constexpr Duration hop = 20us;
/// As the disk thread: after so long without work there is time for the larger housekeeping.
constexpr Duration idle_after = 1s;
/// A few rows, so that the passes of a link take several pages.
constexpr std::uint32_t small_page_bytes = 1024;

}  // namespace

Result<storage::BootRecord> Disk::boot() {
  auto record = open();
  if (!record && record.error().code == ErrorCode::storage_failed && directory_->salvage()) record = open();
  if (record) check_at_start_ = restored_ = false;
  return record;
}

void Disk::damage(const std::string& file, std::uint64_t offset, vfs::Damage damage) {
  vfs::damage_file(*files(), file, offset, damage);
  may_be_damaged_ = true;
}

Result<storage::BootRecord> Disk::open() {
  auto engine = directory_->open();
  if (!engine) return std::unexpected(std::move(engine.error()));
  engine_ = *engine;
  if (auto intact = check_at_start_ ? engine_->check() : Result<>{}; !intact) return std::unexpected(intact.error());
  auto record =
      storage::boot(*engine_, random_, storage::Durability::full,
                    {.now = place_, .machine = directory_->machine_starts(), .restored = restored_}, sending_);
  if (!record) return record;
  storage::ShardOptions options{.digests = 16, .clock = [&agenda = agenda_] { return agenda.now(); }};
  if (has_small_change_cache_) options.change_bytes = 1024;
  auto shard = storage::Shard::open(*engine_, random_.fork(), options, std::move(record->trees));
  if (!shard) return std::unexpected(shard.error());
  shard_.emplace(std::move(*shard));
  scheduler_.emplace(*shard_);
  engine_->read_by([this](auto reads) { read_at(agenda_.now() + draw_duration(), std::move(reads)); });
  if (on_opened) on_opened(*this);
  return record;
}

void Disk::submit(port::Ticket ticket, storage::Command command) {
  if (auto* read = std::get_if<storage::ReadChanges>(&command); read && has_small_change_cache_)
    read->bytes_max = std::min(read->bytes_max, small_page_bytes);
  if (passes_sync(command)) {
    auto read = scheduler_->read(ticket, command);
    if (read && on_committed) on_committed(command, *read);
    if (read) answer({ticket}, {*std::move(read)});
    return;
  }
  counts_.written += flow::work_of(command);
  waiting_tickets_.push_back(ticket);
  waiting_.push_back(std::move(command));
  resume();
}

void Disk::resume() {
  if (!is_running_ && (!waiting_.empty() || scheduler_->has_ready())) begin();
}

void Disk::read_at(Instant at, std::shared_ptr<storage::DiskReads> reads) {
  static constexpr Duration stall_poll = 20ms;
  agenda_.at(at, [this, life = life_, reads = std::move(reads)] {
    if (life != life_) return;
    if (stalled()) return read_at(agenda_.now() + stall_poll, reads);
    for (std::size_t i = 0; i < reads->count(); ++i) reads->run(i);
    resume();
  });
}

bool Disk::passes_sync(const storage::Command& command) const {
  const auto access = storage::access_of(command);
  return is_written_ && !stalled() && (access ? !access->writes() : storage::is_short_query(command)) &&
         shard_->may_read(command);
}

bool Disk::is_writing() const {
  const auto writes = [](const storage::Command& command) {
    return std::holds_alternative<storage::Put>(command) || std::holds_alternative<storage::Merge>(command);
  };
  return std::ranges::any_of(running_, writes) || std::ranges::any_of(waiting_, writes) ||
         (scheduler_ && scheduler_->has_parked(writes));
}

Duration Disk::draw_duration() {
  Random& random = delays_ ? *delays_ : random_;
  Duration takes =
      speed_.commit_min + Duration(random.below(1 + static_cast<std::uint64_t>(speed_.commit_spread.count())));
  if (random.chance(speed_.slow_per_mille, 1000))
    takes += Duration(random.below(1 + static_cast<std::uint64_t>(speed_.slow_max.count())));
  return takes;
}

Duration Disk::time_to_write(const std::vector<storage::Command>& commands) const {
  if (speed_.rate == 0) return {};
  std::uint64_t work = 0;
  for (const storage::Command& command : commands) work += flow::work_of(command);
  return time_at(speed_.rate, work);
}

void Disk::begin() {
  is_running_ = true;
  running_ = std::exchange(waiting_, {});
  running_tickets_ = std::exchange(waiting_tickets_, {});
  const Duration takes = draw_duration() + time_to_write(running_);
  if (sending_ == storage::Sending::before_sync) write_and_tell();
  if (speed_.rate != 0 && files() != nullptr && !is_written_) {  // the engine may then serve reads during the sync
    unsynced_ = write(false);
    is_written_ = true;
  }
  agenda_.after(takes, [this, life = life_] {
    if (life == life_) run();
  });
}

void Disk::run() {
  if (agenda_.now() >= stalled_until_) return commit();
  held_ = true;
  go_on_when_stall_ends();
}

void Disk::stall(Duration length) {
  stalled_until_ = agenda_.now() + length;
  if (held_) go_on_when_stall_ends();
}

void Disk::go_on_when_stall_ends() {
  agenda_.at(stalled_until_, [this, life = life_] {
    if (life != life_ || !held_ || agenda_.now() < stalled_until_) return;
    held_ = false;
    commit();
  });
}

std::vector<Result<storage::Answer>> Disk::write(bool syncs) {
  scheduler_->resume(running_tickets_, running_);
  std::vector<storage::Command> asked = on_committed ? running_ : std::vector<storage::Command>{};
  auto answers = scheduler_->write(running_tickets_, running_);
  if (syncs) shard_->sync(answers);
  scheduler_->erase_parked(asked);
  for (std::size_t i = 0; i < asked.size(); ++i) on_committed(asked[i], answers[i]);
  return answers;
}

/// All the time that the batch takes is then that of its sync.
void Disk::write_and_tell() {
  if (std::ranges::none_of(running_, [](const auto& one) { return std::holds_alternative<storage::Put>(one); })) return;
  unsynced_ = write(false);
  is_written_ = true;
  for (auto& [place, put] : storage::unsynced_puts(running_, unsynced_))
    answer({running_tickets_[place]}, {storage::Answer(std::move(put))});
}

void Disk::answer(std::vector<port::Ticket> tickets, std::vector<Result<storage::Answer>> answers) {
  agenda_.after(hop, [this, life = life_, tickets = std::move(tickets), answers = std::move(answers)]() mutable {
    for (std::size_t i = 0; i < tickets.size() && life == life_; ++i) {
      const bool is_read = answers[i] && (std::holds_alternative<storage::GetAnswer>(*answers[i]) ||
                                          std::holds_alternative<storage::ScanAnswer>(*answers[i]));
      counts_.reads += is_read ? 1 : 0;
      if (speed_.read_rate == 0 || !is_read) {
        on_answered(tickets[i], std::move(answers[i]));
        continue;
      }
      reading_until_ = std::max(reading_until_, agenda_.now()) + time_at(speed_.read_rate, 1);
      agenda_.at(reading_until_, [this, life, ticket = tickets[i], row = std::move(answers[i])]() mutable {
        if (life == life_) on_answered(ticket, std::move(row));
        after_answers();
      });
    }
    after_answers();
  });
}

void Disk::commit() {
  std::vector<Result<storage::Answer>> answers = std::exchange(unsynced_, {});
  if (std::exchange(is_written_, false))
    shard_->sync(answers);
  else
    answers = write(true);
  is_running_ = false;
  answer(std::move(running_tickets_), std::move(answers));
  running_.clear();
  running_tickets_.clear();
  worked_at_ = agenda_.now();
  keep_house(storage::Engine::Pace::busy);
  keep_house_when_idle();
  resume();
}

void Disk::keep_house(storage::Engine::Pace pace) {
  auto kept = engine_->maintain(pace);
  // A full disk is told to the next write; everything else means that the engine is lost.
  if (kept || kept.error().code == ErrorCode::disk_full) return;
  check_at_start();
  agenda_.after(hop, [this, life = life_, error = std::move(kept.error())] {
    if (life == life_) on_broken(error);
  });
}

void Disk::keep_house_when_idle() {
  if (std::exchange(idle_awaited_, true)) return;
  agenda_.at(worked_at_ + idle_after, [this, life = life_] {
    if (life != life_) return;
    idle_awaited_ = false;
    if (agenda_.now() < worked_at_ + idle_after) return keep_house_when_idle();
    if (!is_running_) keep_house(storage::Engine::Pace::idle);
  });
}

void Disk::stop() {
  if (shard_) shard_->sync(unsynced_);
  closed_in_order_ = shard_ && !shard_->poisoned() && storage::mark_clean_stop(*engine_, shard_->trees());
  closed_in_order_ ? directory_->close() : directory_->crash();
  leave();
}

void Disk::cut_power() {
  directory_->cut_power();
  if (is_running_ && !is_written_) unsynced_ = write(false);
  if (is_running_) shard_->sync(unsynced_);
}

void Disk::crash() {
  closed_in_order_ = false;
  directory_->crash();
  leave();
}

void Disk::leave() {
  if (shard_ && shard_->poisoned()) check_at_start();
  ++life_;
  idle_awaited_ = false;
  held_ = is_running_ = is_written_ = false;
  scheduler_.reset();
  shard_.reset();
  engine_ = nullptr;
  waiting_.clear();
  waiting_tickets_.clear();
  running_.clear();
  running_tickets_.clear();
  unsynced_.clear();
}

void Disk::use(EngineKind kind) {
  ensure(!shard_, "an engine is chosen while no process has the directory open");
  directory_ = make_directory(kind, directory_random_);
}

DirectoryCopy Disk::copy() const {
  DirectoryCopy copy = directory_->copy();
  copy.may_be_damaged = may_be_damaged_;
  return copy;
}

void Disk::restore(const DirectoryCopy& copy) {
  ensure(!shard_, "a directory is replaced while no process has it open");
  directory_->restore(copy);
  may_be_damaged_ = copy.may_be_damaged;
  restored_ = announces_restores_;
}

}  // namespace starling::sim
