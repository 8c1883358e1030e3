#pragma once

#include <algorithm>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "base/random.hpp"
#include "port/event.hpp"
#include "sim/vfs/damage.hpp"
#include "sim/world/agenda.hpp"
#include "sim/world/directory.hpp"
#include "storage/boot.hpp"
#include "storage/scheduler.hpp"

namespace starling::sim {

struct DiskSpeed {
  Duration commit_min = 100us;
  Duration commit_spread = 400us;
  std::uint32_t slow_per_mille = 0;  ///< some commits take much longer
  Duration slow_max = 300ms;
  std::uint64_t rate = 0;  ///< bytes per second, as flow::work_of() counts them; 0: unlimited
  std::uint64_t read_rate = 0;  ///< rows or pages per second, as if none were cached; 0: unlimited

  friend bool operator==(const DiskSpeed&, const DiskSpeed&) = default;
};

/// A machine's disk and the thread that works on it, as the runtime has them: it takes all that
/// waits, runs it as one transaction, and answers when that is committed. The directory outlives
/// the process; what waited or ran when the process died was never committed.
///
/// A disk that sends before its syncs writes a batch with puts at once, and syncs it when its time is over. A crash
/// between the two may lose what other nodes have heard of. Other keys are read meanwhile, as the loop reads them.
///
/// Background reads take as long as commits, and finish in any order.
class Disk {
 public:
  using Answered = std::function<void(port::Ticket, Result<storage::Answer>)>;
  /// Sees every command and its answer in the moment of the commit, whether or not the node lives to hear it.
  /// Of a batch that is told of before its sync: when it is written.
  using Committed = std::function<void(const storage::Command&, const Result<storage::Answer>&)>;

  Disk(Agenda& agenda, Random random)
      : agenda_(agenda), random_(random), place_(random_.nonzero()), directory_random_(Random(random).fork()) {
    use(EngineKind::memory);
  }
  /// Another engine, and an empty directory. Without a process.
  void use(EngineKind kind);
  /// Without a process.
  void send(storage::Sending sending) { sending_ = sending; }
  /// From the next start on, links and the change feed soon have to walk the index. Links also get small pages.
  void shrink_change_cache() { has_small_change_cache_ = true; }
  void make_cold() { directory_->make_cold(); }

  /// A process starts, and opens the directory.
  Result<storage::BootRecord> boot();
  void submit(port::Ticket ticket, storage::Command command);
  /// The process ends in good order: what had not begun is not done.
  void stop();
  /// The process dies.
  void crash();
  /// Makes the crash() that must follow a power cut, in the middle of the sync of the batch that runs.
  void cut_power();
  /// How the last process ended: all that it has done is there, and the directory says so.
  bool closed_in_order() const { return closed_in_order_; }

  /// The directory as it is at this moment. A process may be at work on it.
  DirectoryCopy copy() const;
  /// Everything is replaced: by an older copy of this directory, or by one of another's. Without a process.
  void restore(const DirectoryCopy& copy);
  /// A read, past the queue and at no cost, to see what is there. Only while a process runs.
  Result<storage::Answer> look(const storage::Command& command) { return shard_->read(command); }
  /// Nothing is left. Without a process.
  void wipe() { restore({}); }
  /// What the next process finds is a copy of the directory on another disk.
  void move_to_another() { place_ = random_.nonzero(); }
  /// Changes how long each commit takes, but not the ids that the node draws.
  void draw_delays_from(Random random) { delays_ = random; }
  void ail(Ailment ailment) {
    ailment_ = ailment;
    directory_->ail(ailment);
  }
  Ailment ailment() const { return ailment_; }
  void turn_bit(std::uint64_t choice) { directory_->turn_bit(choice); }
  /// Erases a row without the node's knowledge, as a bug of the engine would. Returns whether that worked.
  bool lose_row(const ring::Key& key) { return engine_->begin() && engine_->erase(key) && engine_->commit(); }
  vfs::FileSystem* files() { return directory_->files(); }
  void damage(const std::string& file, std::uint64_t offset, vfs::Damage damage);
  /// Returns whether the files may have damage that no scrub has found yet.
  bool may_be_damaged() const { return may_be_damaged_; }
  void on_scrubbed() { may_be_damaged_ = false; }
  /// Makes the next start read all files, as it does after a storage failure.
  void check_at_start() { check_at_start_ = true; }
  /// From now on, the first start after restore() is one with `kvnode --restored`.
  void announce_restores() { announces_restores_ = true; }
  bool announces_restores() const { return announces_restores_; }
  /// Nothing is read or written for so long from now on, whatever was said before; 0: it goes on.
  void stall(Duration length);
  bool stalled() const { return agenda_.now() < stalled_until_; }
  /// Returns whether a put or a merge waits for the disk.
  bool is_writing() const;
  /// Returns how long the work that has not begun will take at the disk's rate.
  Duration backlog() const { return std::max(time_to_write(waiting_), reading_until_ - agenda_.now()); }
  DiskSpeed& speed() { return speed_; }
  /// The work so far, in the units of DiskSpeed.
  struct Counts {
    std::uint64_t written{};
    std::uint64_t reads{};
  };
  const Counts& counts() const { return counts_; }

  Answered on_answered;
  /// Follows the answers that come together.
  std::function<void()> after_answers = [] {};
  /// Housekeeping failed: the process must end.
  std::function<void(Error)> on_broken;
  Committed on_committed;
  /// A process has opened the directory, and has done nothing with it yet.
  std::function<void(Disk&)> on_opened;

 private:
  Result<storage::BootRecord> open();
  bool passes_sync(const storage::Command& command) const;
  void begin();
  Duration draw_duration();
  Duration time_to_write(const std::vector<storage::Command>& commands) const;
  void read_at(Instant at, std::shared_ptr<storage::DiskReads> reads);
  void resume();
  /// Writes the running batch, and syncs it if `syncs`.
  std::vector<Result<storage::Answer>> write(bool syncs);
  void run();
  void go_on_when_stall_ends();
  void write_and_tell();
  void commit();
  void answer(std::vector<port::Ticket> tickets, std::vector<Result<storage::Answer>> answers);
  void leave();
  void keep_house(storage::Engine::Pace pace);
  void keep_house_when_idle();

  Agenda& agenda_;
  Random random_;
  std::uint64_t place_;
  Random directory_random_;
  std::optional<Random> delays_;  ///< unset: `random_` draws them too
  DiskSpeed speed_;
  storage::Sending sending_{};
  Ailment ailment_{};
  Instant stalled_until_;
  bool held_{};  ///< what runs would have been committed if it were not for the stall
  std::unique_ptr<Directory> directory_;
  storage::Engine* engine_{};
  std::optional<storage::Shard> shard_;
  std::optional<storage::Scheduler<port::Ticket>> scheduler_;
  bool is_running_{};
  bool is_written_{};  ///< the running batch only lacks its sync
  std::vector<port::Ticket> waiting_tickets_;
  std::vector<storage::Command> waiting_;
  std::vector<port::Ticket> running_tickets_;
  std::vector<storage::Command> running_;
  std::vector<Result<storage::Answer>> unsynced_;  ///< the answers to these, if they are written already
  std::uint64_t life_{};
  bool closed_in_order_{};
  bool check_at_start_{};
  bool announces_restores_{};
  bool restored_{};
  bool has_small_change_cache_{};
  bool may_be_damaged_{};
  Counts counts_;
  Instant reading_until_;  ///< see DiskSpeed::read_rate
  Instant worked_at_;
  bool idle_awaited_{};
};

}  // namespace starling::sim
