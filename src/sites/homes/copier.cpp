#include "sites/homes/copier.hpp"

#include <algorithm>
#include <utility>

#include "sites/homes/exchange.hpp"

namespace starling::sites::homes {

namespace {

/// Also the time that an idle partition takes to learn that it is up to date, as a promotion needs to.
constexpr Duration change_wait = 1s;
constexpr Duration round_interval = 50ms;
constexpr Duration failure_pause = 500ms;
constexpr Duration save_interval = 5s;
/// Replies are sized for rounds of about this length. A register refuses a copy that is older than a minute.
constexpr Duration round_target = 2s;
constexpr std::uint32_t reply_bytes_max = 4 * 1024 * 1024;
constexpr std::size_t copy_writes_max = 128;
constexpr std::size_t loads_max = 32;
/// A change of the ring or of the puller fails a few rounds.
constexpr std::uint32_t reported_failures_min = 5;
constexpr QuorumLevel position_level{QuorumLevel::Kind::quorum};

std::uint64_t history_of(const ring::Ring& ring) {
  return ring.lineages().empty() ? ring.cluster().value
                                 : hash_words(ring.cluster().value, ring.lineages().back().value);
}

}  // namespace

void Copier::poll(Assignment assignment) {
  if (!assignment_.running) answered_at_ = runner_.now();
  assignment_ = std::move(assignment);
  follow_ring();
  load_positions();
  for (const auto& [id, partition] : partitions_) save_position(partition);
  exchange();
  read();
}

std::vector<wire::Copied> Copier::progress() {
  follow_ring();
  std::vector<wire::Copied> copied;
  for (const auto& [id, partition] : partitions_) {
    if (!partition->position) continue;
    const Progress& passed = partition->last_pass.progress;
    const std::uint64_t age_ms = passed.time_ms != 0 ? (runner_.now() - passed.requested) / 1ms + 1 : 0;
    copied.push_back({id, partition->position->time_ms, partition->last_pass.epoch, partition->position->version_max,
                      age_ms, skew_ms_});
  }
  return copied;
}

Progress Copier::copied(PartitionId partition) const {
  if (selection_.empty()) return exchanged_;
  const auto found = partitions_.find(partition);
  if (found == partitions_.end()) return {};
  const Progress& passed = found->second->last_pass.progress;
  return {std::min(exchanged_.time_ms, passed.time_ms), std::min(exchanged_.requested, passed.requested)};
}

std::optional<Error> Copier::problem() const {
  for (const auto& [id, partition] : partitions_)
    if (partition->failures >= reported_failures_min)
      return Error{partition->error.code, "atomic keys are not copied: " + partition->error.message};
  return exchange_error_;
}

void Copier::resync(PartitionId id) {
  if (partitions_.contains(id))
    partitions_[id] = std::make_shared<Partition>(Partition{.id = id, .position = CopyPosition(), .is_unsaved = true});
}

void Copier::follow_ring() {
  Selection selection(own_homes(runner_), assignment_.source.id);
  const std::uint64_t history = history_of(runner_.ring());
  auto before = std::exchange(partitions_, {});
  if (history != history_ || !selection.is_within(selection_)) before.clear();
  const bool has_new_scope = selection != selection_;
  const bool is_move = has_new_scope && history_ != 0;
  selection_ = std::move(selection);
  history_ = history;
  if (selection_.empty()) return;
  for (const PartitionId id : assignment_.partitions) {
    const PartitionPtr kept = before[id];
    if (kept && has_new_scope) kept->is_unsaved = true;
    partitions_[id] = kept ? kept : std::make_shared<Partition>(Partition{.id = id, .follows_move = is_move});
  }
}

void Copier::exchange() {
  if (!assignment_.running || std::exchange(is_exchanging_, true)) return;
  const auto on_exchanged = [this, self = shared_from_this(), requested = runner_.now()](Result<SourceHomes> theirs) {
    is_exchanging_ = false;
    exchange_error_ = theirs ? std::nullopt : std::optional(theirs.error());
    pending_resume_ = theirs ? theirs->pending_resume : 0;
    follow_ring();
    if (!theirs) return;
    exchanged_ = {theirs->time_ms, requested};
    answered_at_ = runner_.now();
    skew_ms_ = theirs->skew_ms;
  };
  exchange_homes(runner_, assignment_.source, on_exchanged);
}

const ring::Key& Copier::row_of(Partition& partition) const {
  if (partition.row.bytes.empty()) partition.row = position_key(runner_.ring(), assignment_.source.id, partition.id);
  return partition.row;
}

void Copier::load_positions() {
  for (const auto& entry : partitions_) {
    const PartitionPtr& partition = entry.second;
    if (loads_ == loads_max) return;
    if (partition->position || partition->uses_row || runner_.now() < partition->read_at) continue;
    partition->uses_row = true;
    ++loads_;
    const port::GetRequest get{row_of(*partition), position_level, {}};
    runner_.request<port::GetReply>(get, [this, self = shared_from_this(), partition](Result<port::GetReply> row) {
      partition->uses_row = false;
      --loads_;
      if (row) {
        const Bytes saved = row->values.empty() ? Bytes() : row->values.front();
        partition->position = decode_position(saved, scope());
        partition->saved_ms = time_of_position(saved);
        const bool is_valid = partition->position->time_ms != 0;
        if (partition->saved_ms != 0 && (is_valid || !partition->follows_move))
          partition->behind_since_ms = partition->saved_ms;
      } else {
        on_failure(*partition, row.error());
      }
      load_positions();
      if (loads_ == 0) read();
    });
  }
}

void Copier::save_position(const PartitionPtr& partition) {
  if (!partition->is_unsaved || !partition->position || partition->uses_row || runner_.now() < partition->save_at)
    return;
  partition->uses_row = true;
  partition->is_unsaved = false;
  partition->saved_ms = partition->position->time_ms;
  partition->save_at = runner_.now() + save_interval;
  const port::PutRequest put{.key = row_of(*partition),
                             .value = encode_position(*partition->position, scope()),
                             .context = {},
                             .w = position_level,
                             .timeout = {},
                             .ttl_ms = 0,
                             .replace = true};
  runner_.request<port::PutReply>(put, [partition](const Result<port::PutReply>& saved) {
    partition->uses_row = false;
    partition->is_unsaved |= !saved;
  });
}

/// A replica that was away may hold a failed proposal, or may have been copying older states as a second puller.
bool Copier::needs_comparison(const Partition& partition) const {
  const auto is_reachable = [this](NodeId node) { return runner_.view().peers.reachable(node); };
  return partition.position->missed_replica && partition.position->compared_to.empty() &&
         runner_.now() >= partition.compare_at &&
         std::ranges::all_of(runner_.ring().preference_list(partition.id), is_reachable);
}

void Copier::read() {
  if (!assignment_.running || open_parts_ > 0) return;
  std::vector<PartitionPtr> asked;
  for (const auto& [id, partition] : partitions_) {
    if (!partition->position || runner_.now() < partition->read_at) continue;
    if (needs_comparison(*partition)) {
      partition->position = partition->position->restarted();
      partition->compare_pause *= 2;
    }
    asked.push_back(partition);
  }
  if (asked.empty()) return;
  // The first partitions of a request have priority, so they take turns.
  std::ranges::rotate(asked, asked.begin() + static_cast<std::ptrdiff_t>(++rounds_ % asked.size()));
  wire::SiteChanges request{{}, selection_.filter(), reply_bytes_, change_wait};
  for (const PartitionPtr& partition : asked) request.partitions.push_back({partition->id, partition->position->local});

  open_parts_ = 1;
  round_began_ = runner_.now();
  is_behind_ = false;
  const Source& source = assignment_.source;
  runner_.call({source.endpoint, change_wait}, source.id, std::move(request),
               std::bind_front(&Copier::on_reply, shared_from_this(), asked,
                               PageContext{selection_, round_began_, session_, rounds_}));
}

void Copier::on_reply(const std::vector<PartitionPtr>& asked, PageContext context,
                      Result<wire::SiteChangesReply> reply) {
  if (!reply) {
    for (const PartitionPtr& partition : asked) on_failure(*partition, reply.error());
    return end_part();
  }
  std::map<PartitionId, wire::PartitionChanges> pages;
  std::size_t filled_pages = 0;
  for (wire::PartitionChanges& page : reply->partitions) {
    filled_pages += page.changes.empty() ? 0 : 1;
    pages.emplace(page.partition, std::move(page));
  }
  context.writes_max = 1 + copy_writes_max / std::max<std::size_t>(filled_pages, 1);
  const auto shared = std::make_shared<const PageContext>(std::move(context));
  for (const PartitionPtr& partition : asked) {
    const auto current = partitions_.find(partition->id);
    if (!assignment_.running || current == partitions_.end() || current->second != partition) continue;
    apply(partition, std::move(pages[partition->id]), *reply, shared);
  }
  end_part();
}

void Copier::apply(const PartitionPtr& partition, wire::PartitionChanges page, const wire::SiteChangesReply& reply,
                   const std::shared_ptr<const PageContext>& context) {
  CopyPosition next = *partition->position;
  if (page.error) {
    if (page.error->code == ErrorCode::position_expired) {
      if (reply.has_kept_deletes) next.loss = HomeLoss::certain;
      partition->position = next.restarted();
    }
    return on_failure(*partition, *page.error);
  }
  is_behind_ |= page.behind;
  if (page.behind && page.position.empty()) return;  // it has not had its turn
  if (!page.position.empty()) next.local = std::move(page.position);
  if (page.first_pass) next.compared_to = page.reached;
  next.version_max = std::max(next.version_max, reply.version_max);
  const Pass reached{{reply.time_ms, context->requested}, reply.epoch, reply.running_since_ms};
  // Under load every reply may be behind. A pass still has all writes from before its first page.
  Pass pass = page.behind ? partition->pass.value_or(reached) : reached;
  pass.epoch = std::min(pass.epoch, reached.epoch);
  const bool ends_pass = page.reached.empty();
  const bool ends_comparison = ends_pass && page.first_pass;
  // The home notices a rollback by the dots of the position, but not the loss of copies that are newer than those. A
  // position that is still valid first catches up, so that the comparison finds no ordinary deletes.
  // That takes a whole pass since the home's restart.
  const auto follows_restart = [&](const Pass& one) {
    return partition->behind_since_ms && one.running_since_ms > *partition->behind_since_ms;
  };
  const bool may_be_lost = follows_restart(reached);
  const bool owes_comparison = may_be_lost && !page.first_pass;
  const bool starts_comparison = owes_comparison && ends_pass && follows_restart(pass);
  if (starts_comparison || (may_be_lost && page.first_pass && next.time_ms == 0))
    next.loss = std::max(next.loss, HomeLoss::possible);
  const std::uint64_t copied_ms =
      std::min(next.time_ms, next.loss == HomeLoss::possible ? reply.running_since_ms : UINT64_MAX);
  const Suspicion suspicion{page.first_pass, next.loss, copied_ms};
  if (ends_comparison) next.loss = HomeLoss::none;
  if (ends_pass && pass.progress.time_ms != 0) next.time_ms = pass.progress.time_ms;
  if (starts_comparison) next = next.restarted();
  // A save is a write, whose dot moves the positions of other sites. If each move were saved, no site would come to
  // rest. One save after a restart of the home spares the next puller a comparison.
  const bool is_worth_saving = page.first_pass || !page.changes.empty() || reply.running_since_ms > partition->saved_ms;

  const auto on_written = [=, this, self = shared_from_this()](Result<PageWritten> written) {
    if (!written) {
      if (!partition->behind_since_ms && reached.progress.time_ms != 0)
        partition->behind_since_ms = reached.progress.time_ms;
      on_failure(*partition, written.error());
      return end_part();
    }
    partition->position = next;
    partition->position->missed_replica |= written->missed_replica;
    partition->pass = ends_pass ? std::nullopt : std::optional(pass);
    if (ends_pass && !owes_comparison) partition->last_pass = pass;
    const bool needs_another_pass = owes_comparison && !starts_comparison;
    if (ends_pass && pass.progress.time_ms != 0 && !needs_another_pass) partition->behind_since_ms.reset();
    partition->is_unsaved |= is_worth_saving;
    partition->failures = 0;
    if (ends_comparison) {
      partition->compare_at = runner_.now() + partition->compare_pause;
      runner_.out().notice(port::NoticeKind::copies_compared);
    }
    end_part();
  };
  ++open_parts_;
  write_page(runner_, context, std::move(page), partition->position->compared_to, suspicion, on_written);
}

void Copier::on_failure(Partition& partition, Error error) {
  partition.error = std::move(error);
  // If the home is lost, a promotion needs the last time to state the loss, also after a restart.
  if (++partition.failures == 1) partition.is_unsaved = true;
  partition.read_at = runner_.now() + failure_pause;
}

void Copier::end_part() {
  ensure(open_parts_ > 0, "each part of a round ends once");
  if (--open_parts_ > 0) return;
  const Duration length = runner_.now() - round_began_;
  if (length > 2 * round_target) reply_bytes_ = std::max(reply_bytes_ / 2, reply_bytes_min);
  if (length < round_target && is_behind_) reply_bytes_ = std::min(reply_bytes_ * 2, reply_bytes_max);
  runner_.after(std::max(round_interval - length, Duration()), std::bind_front(&Copier::read, shared_from_this()));
}

}  // namespace starling::sites::homes
