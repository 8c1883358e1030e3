#include "gateway/redis/pipeline.hpp"

#include <algorithm>
#include <ranges>
#include <utility>

#include "base/error_table.hpp"
#include "redis/encoding/collection.hpp"
#include "redis/program.hpp"

namespace starling::gateway::redis {

namespace {

using ProgramKind = wire::AtomicOperation::Kind;

constexpr std::size_t slots_max = 128;
/// The pipeline takes no further command at so many bytes, and a program no further unit.
constexpr std::size_t slot_bytes_max = std::size_t{1} << 20;
constexpr std::size_t program_bytes_max = std::size_t{256} * 1024;
/// `status` reports a pipeline in which so many writes on different keys wait.
constexpr std::ptrdiff_t deep_writes = 12;
/// After a minute, a key that was created and deleted may look untouched.
constexpr std::uint64_t stamp_life_ms = 30'000;

/// Returns whether a program's first unit is certain to have failed by its own fault, and not by the cluster's.
bool is_own_fault(const Error& error) {
  return error.code == ErrorCode::invalid || error.code == ErrorCode::unsupported;
}

Error earlier_write_failed() {
  return {ErrorCode::unavailable, "the command was not run, because an earlier write of its pipeline has failed"};
}

}  // namespace

bool Pipeline::full() const { return slots_.size() >= slots_max || input_bytes_ + reply_bytes_ >= slot_bytes_max; }

void Pipeline::push(Transaction transaction, bool is_last) {
  input_bytes_ += transaction.bytes();
  Slot& slot = slots_.emplace_back(std::move(transaction), is_last);
  if (refuses_writes_ && slot.transaction.writes()) slot.failure = earlier_write_failed();
  if (!slot.has_one_key()) return;
  const ring::Key& key = slot.transaction.parts()[0].key;
  for (auto earlier = std::next(slots_.rbegin()); earlier != slots_.rend(); ++earlier) {
    if (!earlier->has_one_key() || earlier->transaction.parts()[0].key.token != key.token ||
        earlier->transaction.parts()[0].key != key)
      continue;
    slot.previous_on_key = &*earlier;
    earlier->next_on_key = &slot;
    return;
  }
}

void Pipeline::push_reply(BytesView reply) {
  slots_.back().following += reply;
  input_bytes_ += reply.size();
}

void Pipeline::on_input_drained() {
  const auto is_failed_write = [](const Slot& slot) {
    return slot.failure && slot.transaction.writes() && slot.started > 0;
  };
  refuses_writes_ = refuses_writes_ && std::ranges::any_of(slots_, is_failed_write);
}

Result<> Pipeline::check_write() const {
  return refuses_writes_ ? std::unexpected(earlier_write_failed()) : Result<>();
}

// --- Starting ---

void Pipeline::start() {
  if (empty()) return;
  Slot& first = slots_.front();
  if (!first.has_one_key() || slots_.size() == 1 || !connection_.server.gateway.access.runs_programs()) {
    while (first.waits() && may_send()) send(first);
  } else if (connection_.server.settings.pipeline_per_key) {
    start_per_key();
  } else if (first.waits() && pass_.empty() && !start_pass()) {
    start_in_order();
  }
}

/// Sends the leading transactions on one key, and prepares the write that follows them.
void Pipeline::start_in_order() {
  auto next = std::next(slots_.begin());
  for (; next != slots_.end() && next->previous_on_key == &*std::prev(next); ++next) next->may_start = true;
  send(slots_.front());
  if (next != slots_.end() && next->has_one_key() && next->transaction.writes() && next->waits()) prepare(*next);
  const auto opens_key = [](const Slot& slot) { return slot.transaction.writes() && slot.previous_on_key == nullptr; };
  if (std::ranges::count_if(slots_, opens_key) >= deep_writes) connection_.server.note_deep_pipeline();
}

void Pipeline::prepare(Slot& slot) {
  if (std::exchange(slot.prepared, true)) return;
  connection_.channel.submit(
      {&method_for(true), {}, op::Atomic{slot.transaction.parts()[0].key, {.kind = ProgramKind::prepare}}}, no_tag);
}

void Pipeline::start_per_key() {
  bool any_open = false;
  bool write_open = false;
  for (Slot& slot : slots_) {
    if (slot.ended()) continue;
    if (!slot.has_one_key()) break;
    const bool may_release = slot.transaction.may_release();
    slot.may_start = !(slot.is_last && any_open) && !(may_release && write_open);
    any_open = true;
    write_open |= slot.transaction.writes() && !may_release;
  }
  const auto is_next_on_key = [](const Slot& slot) {
    const Slot* earlier = slot.previous_on_key;
    while (earlier != nullptr && earlier->failure && earlier->ended()) earlier = earlier->previous_on_key;
    return earlier == nullptr || earlier->ended();
  };
  for (Slot& slot : slots_) {
    if (!slot.may_start || !slot.waits() || !is_next_on_key(slot)) continue;
    if (!may_send() || (reply_bytes_ >= slot_bytes_max && &slot != &slots_.front())) return;
    send(slot);
  }
}

/// Sends the leading reads at once, unless they are few or all on one key.
bool Pipeline::start_pass() {
  const auto end = std::ranges::find_if(
      slots_, [](const Slot& slot) { return !slot.has_one_key() || slot.transaction.writes() || !slot.waits(); });
  const auto reads = std::ranges::subrange(slots_.begin(), end);
  if (std::ranges::count(reads, nullptr, &Slot::previous_on_key) < 2 ||
      (std::ranges::distance(reads) < 3 && slots_.front().passes == 0))
    return false;
  for (Slot& slot : reads) slot.may_start = false;  // each travels alone
  for (Slot& slot : reads) {
    if (pass_.size() == pass_size_max_ || !may_send()) break;
    pass_.push_back(&slot);
    send(slot);
  }
  return true;
}

/// A double collect (Afek et al. 1993): the reads whose keys are unchanged since an earlier pass all held when this one
/// began, and the next read held some time later. So these count, in their order. The others run again.
void Pipeline::end_pass() {
  const auto next = std::ranges::find_if(pass_, [](const Slot* slot) { return !slot->unchanged && !slot->failure; });
  const std::size_t valid = next - pass_.begin() + 1;
  for (Slot* slot : pass_ | std::views::drop(valid)) {
    slot->started = 0;
    slot->transaction.parts()[0].replies.clear();
    reply_bytes_ -= std::exchange(slot->reply_bytes, 0);
  }
  // Busy keys shorten the passes, so that few reads are wasted.
  const bool met_change = next != pass_.end() && (*next)->passes > 1;
  pass_size_max_ = met_change ? 2 * valid + 2 : 2 * std::min(pass_size_max_, slots_max);
  pass_.clear();
}

/// Sends the next part of a slot, with the waiting slots on its key that may start too.
void Pipeline::send(Slot& first) {
  Request request{&first, first.started};
  const auto if_version = first.transaction.if_version();
  std::vector<BytesView> units;
  std::size_t bytes = 0;
  bool writes = false;
  for (Slot* slot = &first; slot != nullptr; slot = slot->next_on_key) {
    if (slot != &first && (!slot->may_start || !slot->waits() || if_version || bytes >= program_bytes_max)) break;
    const Transaction::Part& part = slot->transaction.parts()[slot->started++];
    ++slot->running;
    slot->possible_writes += part.writes;
    writes |= part.writes;
    bytes += units.emplace_back(part.unit).size();
  }
  request.count = units.size();
  request.writes = writes;
  wire::AtomicOperation program{.kind = writes ? ProgramKind::program : ProgramKind::query,
                                .value = encode_program(connection_.version, units),
                                .if_version = if_version};
  connection_.channel.submit(
      {&method_for(writes), {}, op::Atomic{first.transaction.parts()[request.part].key, std::move(program)}},
      requests_.insert(request));
}

// --- Ending ---

std::optional<Bytes> Pipeline::take_reply() {
  for (const auto& [tag, outcome] : results_) {
    const Request* request = requests_.find(tag);
    if (request == nullptr) continue;
    const auto* failure = std::get_if<port::Failure>(&outcome);
    failure != nullptr ? on_failure(*request, failure->error)
                       : on_replies(*request, std::get<port::AtomicReply>(outcome));
    requests_.erase(tag);
  }
  results_.clear();
  if (!pass_.empty() && requests_.size() == 0) end_pass();
  if (empty() || !pass_.empty() || !slots_.front().ended()) return std::nullopt;

  Slot& slot = slots_.front();
  Bytes reply = slot.failure ? slot.transaction.failure_reply(*slot.failure, slot.possible_writes > 0)
                             : slot.transaction.take_reply();
  reply += slot.following;
  if (watch_.key && !watch_.version) watch_.failed = true;
  if (slot.next_on_key != nullptr) slot.next_on_key->previous_on_key = nullptr;
  input_bytes_ -= slot.transaction.bytes() + slot.following.size();
  reply_bytes_ -= slot.reply_bytes;
  slots_.pop_front();
  return reply;
}

void Pipeline::on_replies(const Request& request, const port::AtomicReply& result) {
  const Items replies = decode_items(result.value).value_or(Items());
  std::span<const BytesView> left = replies;
  Slot* slot = request.first;
  if (watch_.key == slot->transaction.parts()[request.part].key) {
    if (!watch_.version) watch_.version = result.version;
    watch_.changed |= result.applied || watch_.version != result.version;
  }
  for (std::size_t count = request.count; count > 0; --count, slot = slot->next_on_key) {
    Transaction::Part& part = slot->transaction.parts()[request.part];
    const bool has_run = left.size() >= part.commands;
    --slot->running;
    if (part.writes && !(has_run && result.applied)) --slot->possible_writes;
    if (!has_run) {  // the watched key has changed, or the program has stopped before this unit
      if (slot != request.first)
        --slot->started;
      else if (!slot->transaction.if_version())
        fail_slot(*slot, {ErrorCode::malformed, "a replica sent no reply"});
      continue;
    }
    for (const BytesView reply : left.first(part.commands)) hold(*slot, part.replies.emplace_back(reply).size());
    left = left.subspan(part.commands);
    Server::Counters& counters = connection_.server.counters;
    if (!part.writes && slot->passes == 0) ++(result.found() ? counters.hits : counters.misses);
    if (pass_.empty()) continue;
    slot->unchanged =
        slot->passes++ > 0 && slot->stamp == result.stamp && result.now_ms < slot->stamp_ms + stamp_life_ms;
    slot->stamp = result.stamp;
    slot->stamp_ms = result.now_ms;
  }
}

void Pipeline::on_failure(const Request& request, const Error& error) {
  const bool in_doubt = meaning_of(error.code).may_have_happened;
  Slot* slot = request.first;
  for (std::size_t count = request.count; count > 0; --count, slot = slot->next_on_key) {
    const bool writes = slot->transaction.parts()[request.part].writes;
    --slot->running;
    if (writes && !in_doubt) --slot->possible_writes;
    // A transaction runs again if it has failed only for the company that it was in.
    const bool is_innocent = (error.code == ErrorCode::disk_full && request.writes && !writes) ||
                             (is_own_fault(error) && slot != request.first);
    if (is_innocent)
      --slot->started;
    else
      fail_slot(*slot, writes || !in_doubt ? error : Error{ErrorCode::unavailable, error.message});
  }
}

/// A later write could overtake one that is in doubt, or announce data that the cluster could not store. A command's
/// own fault concerns no other, as in Redis.
void Pipeline::fail_slot(Slot& slot, const Error& error) {
  if (slot.failure) return;
  slot.failure = error;
  if (!slot.transaction.writes() || is_own_fault(error)) return;
  refuses_writes_ = true;
  for (auto later = slots_.rbegin(); &*later != &slot; ++later)
    if (later->waits() && later->transaction.writes()) later->failure = earlier_write_failed();
}

void Pipeline::hold(Slot& slot, std::size_t bytes) {
  slot.reply_bytes += bytes;
  reply_bytes_ += bytes;
  if (slot.reply_bytes > connection_.channel.limits().output_bytes_max) fail_slot(slot, reply_too_long(connection_));
}

void Pipeline::abort(const Error& error) {
  for (Slot* slot : std::exchange(pass_, {})) slot->failure = error;
  for (Slot& slot : slots_) {
    if (!slot.ended()) slot.failure = error;
    slot.running = 0;
  }
  requests_ = SlotTable<Request>(0);
}

}  // namespace starling::gateway::redis
