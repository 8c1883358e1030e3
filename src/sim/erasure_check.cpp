#include "sim/erasure_check.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "sim/workloads/marked_data.hpp"
#include "sim/world/rings.hpp"
#include "sim/young_size.hpp"

namespace starling::sim {
namespace {

constexpr const char* erased_rule = "erased";
constexpr Duration short_bound = 15min;
/// After a crash, a node keeps its offloaded receipts for another ten minutes.
constexpr Duration time_per_fault = 11min;

class ErasureRun {
 public:
  ErasureRun(World& world, ErasurePlan plan) : world_(world), plan_(plan), faults_left_(plan.faults) {}
  ~ErasureRun() {
    for (auto& [host, observer] : observers_) world_.host(host).disk().on_committed = std::move(observer);
  }

  /// Returns what went wrong, or "".
  std::string run() {
    make_whole();
    MarkedData data(world_, members_);
    if (std::string failure = data.write_and_remove(); !failure.empty()) return failure;
    std::uint64_t removed_ms = 0;
    for (const HostIndex host : members_) removed_ms = std::max(removed_ms, world_.host(host).clock().wall().unix_ms);
    const Instant end = world_.now() + short_bound + plan_.faults * time_per_fault;
    for (const HostIndex host : members_) aim_faults_at(host);

    while (status_.erased_ms < (plan_.is_ordered ? ordered_ms_.value_or(UINT64_MAX) : removed_ms)) {
      if (world_.now() >= end)
        return "nothing is erased in time" + (status_.delays.empty() ? "" : ": " + status_.delays.front().text);
      if (random_.chance(1, 200)) break_host(any_member());
      world_.run_for(1s);
      poll();
    }
    faults_left_ = 0;
    if (std::string found = data.find_removed(); !found.empty()) return found + " when the status says it is erased";
    for (const HostIndex host : members_) cut_power(world_.host(host));
    if (std::string found = data.find_removed(); !found.empty()) return found + " again after a power cut";
    for (const HostIndex host : members_) world_.host(host).disk().ail(Ailment::none);
    world_.heal();
    world_.run_until([this] { return world_.all_ready(); }, 1min);
    return data.check_kept();
  }

  bool waits_for_tombstones() const {
    return !status_.delays.empty() && status_.delays.front().waits_for == "tombstones";
  }

 private:
  HostIndex any_member() { return members_[random_.below(members_.size())]; }

  void make_whole() {
    install_newest_release(world_);
    for (int step = 0; step < 12; ++step, world_.run_for(5s)) {
      world_.start_all();
      tidy_up(world_);
    }
    const ring::Ring ring = ring_of(world_).value();
    for (HostIndex host = 0; host < world_.hosts(); ++host)
      if (world_.host(host).up() && ring.find(world_.host(host).id()) != nullptr) members_.push_back(host);
    sweep_earlier_uploads();
    if (!plan_.is_ordered)
      for (const HostIndex host : members_) world_.host(host).config().erase_within = short_bound;
  }

  /// The chunks of commits that the faults have left in doubt stay for hours. These sweeps run as if days had passed.
  void sweep_earlier_uploads() {
    Host& host = world_.host(members_.front());
    for (std::uint64_t years = 1; years <= 3; ++years, world_.run_for(10s)) {
      const WallTime later{host.clock().wall().unix_ms + years * 365 * (24h / 1ms)};
      call(host, {&gateway::method_named("uploads.sweep"), {}, gateway::op::Sweep{later}}, [](const auto&) {});
    }
  }

  /// Does what `kvcli reclaim --erase` does, and runs it again if it gives up.
  void poll() {
    const HostIndex host = members_.front();
    if (!world_.host(host).ready()) return;
    const auto reply = world_.ask(host, port::StatusRequest{});
    const auto* status = reply ? std::get_if<port::StatusReply>(&*reply) : nullptr;
    if (status == nullptr) return;
    status_ = status->erasure;
    idle_polls_ = status_.in_progress ? 0 : idle_polls_ + 1;
    if (!plan_.is_ordered || idle_polls_ < 3 || (ordered_ms_ && status_.erased_ms >= ordered_ms_)) return;
    const auto ordered = world_.ask(host, port::RepairNowRequest{.reclaim = true, .erase = true});
    if (const auto* begun = ordered ? std::get_if<port::RepairNowReply>(&*ordered) : nullptr)
      ordered_ms_ = begun->ordered_ms;
    idle_polls_ = 0;
  }

  void aim_faults_at(HostIndex host) {
    Disk::Committed& observer = world_.host(host).disk().on_committed;
    observers_[host] = observer;
    observer = [this, host](const storage::Command& command, const Result<storage::Answer>& answer) {
      if (observers_[host]) observers_[host](command, answer);
      const auto* erase = std::get_if<storage::EraseFiles>(&command);
      if (erase == nullptr || erase->through == 0 || !random_.chance(1, 4)) return;
      world_.agenda().after(1us * random_.below(500), [this, host, alive = std::weak_ptr(alive_)] {
        if (!alive.expired()) break_host(host);
      });
    };
  }

  static void cut_power(Host& host) {
    if (!host.up()) return;
    host.disk().cut_power();
    host.kill();
  }

  void break_host(HostIndex index) {
    if (faults_left_ == 0) return;
    --faults_left_;
    Host& host = world_.host(index);
    const std::uint64_t kind = random_.below(4);
    if (kind <= 1) host.disk().ail(Ailment::full);
    if (kind == 1 || kind == 2) cut_power(host);
    if (kind == 3) host.kill();
    world_.agenda().after(1ms * random_.below(random_.chance(1, 4) ? 40'000 : 5'000), [&host] { host.start(); });
    world_.agenda().after(1ms * random_.below(60'000), [&host] { host.disk().ail(Ailment::none); });
  }

  World& world_;
  ErasurePlan plan_;
  int faults_left_;
  Random random_ = world_.random().fork();
  std::vector<HostIndex> members_;
  std::map<HostIndex, Disk::Committed> observers_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>();
  std::optional<std::uint64_t> ordered_ms_;
  int idle_polls_{};
  port::Erasure status_;
};

}  // namespace

std::optional<Violation> check_erasure(World& world, ErasurePlan plan, bool has_lost_data, Coverage& coverage) {
  ErasureRun run(world, plan);
  std::string failure = run.run();
  const bool is_excused = !failure.empty() && has_lost_data && run.waits_for_tombstones();
  is_excused ? coverage.excuse(erased_rule, Exemption::lost_dot) : coverage.judge(erased_rule);
  if (failure.empty() || is_excused) return std::nullopt;
  return Violation{erased_rule, std::move(failure)};
}

}  // namespace starling::sim
