#include "gateway/redis/pipeline.hpp"

#include <algorithm>
#include <ranges>
#include <utility>

#include "base/byte_stream.hpp"
#include "base/error_table.hpp"
#include "redis/program.hpp"

namespace starling::gateway::redis {

namespace {

using ProgramKind = wire::AtomicOperation::Kind;

/// The pipeline takes no further command at so many bytes, and a program no further unit.
constexpr std::size_t slot_bytes_max = std::size_t{1} << 20;
constexpr std::size_t program_bytes_max = std::size_t{256} * 1024;
/// `status` reports a pipeline in which so many writes on different keys wait.
constexpr std::size_t deep_writes = 12;
/// After a minute, a key that was created and deleted may look untouched.
constexpr std::uint64_t stamp_life_ms = 30'000;

/// Returns whether a program's first unit is certain to have failed by its own fault, and not by the cluster's.
bool is_own_fault(const Error& error) {
  return error.code == ErrorCode::invalid || error.code == ErrorCode::unsupported;
}

Error earlier_write_failed() {
  return {ErrorCode::unavailable, "the command was not run, because an earlier write of its pipeline has failed"};
}

/// Returns the error of a read whose program has failed. If the program also writes, its error describes the write.
Error error_of_read(Error error, bool program_writes) {
  const bool in_doubt = meaning_of(error.code).may_have_happened;
  if (in_doubt) error.code = ErrorCode::unavailable;
  if (!program_writes || is_own_fault(error)) return error;
  error.message = in_doubt ? "this read changed nothing, but its reply was lost with that of a write to its key: see "
                             "the write's error, and read again"
                           : "this read was sent together with a write to its key, which failed: " + error.message;
  return error;
}

/// Returns the error of a write whose program has failed. A full disk refuses all writes of a program for the sake of
/// one, although it takes a delete alone.
Error error_of_write(Error error, std::size_t program_writes) {
  if (error.code == ErrorCode::disk_full && program_writes > 1)
    error.message = "this write was refused together with others to its key, so send it alone if it needs no space: " +
                    error.message;
  return error;
}

/// Takes so many items from `encoded` and returns their encoding, or nothing if it has fewer.
BytesView take_items(ByteReader& encoded, std::size_t count) {
  const BytesView start = encoded.rest();
  for (; count > 0; --count) encoded.sized_bytes();
  return encoded.failed() ? BytesView() : start.substr(0, start.size() - encoded.rest().size());
}

}  // namespace

bool Pipeline::full() const {
  return slots_.size() >= Slots::size_max || input_bytes_ + reply_bytes_ >= slot_bytes_max;
}

void Pipeline::on_pushed(Slot& slot) {
  input_bytes_ += slot.transaction.bytes();
  if (refuses_writes_ && slot.transaction.writes()) slot.failure = earlier_write_failed();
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
  if (empty() || !pass_.empty()) return;
  Slot& first = slots_.front();
  if (!first.has_one_key() || slots_.size() == 1 || !connection_.server.gateway.access.runs_programs()) {
    while (first.waits() && may_send()) send(first, Followers::none);
  } else if (connection_.server.settings.pipeline_per_key) {
    start_per_key();
  } else if (first.waits() && !start_pass()) {
    start_in_order();
  }
}

/// Sends the leading transactions on one key, and prepares the write that follows them.
void Pipeline::start_in_order() {
  auto next = std::next(slots_.begin());
  while (next != slots_.end() && next->previous_on_key == &*std::prev(next)) ++next;
  send(slots_.front(), Followers::adjacent);
  if (next != slots_.end() && next->has_one_key() && next->transaction.writes() && next->waits()) prepare(*next);
  if (slots_.written_keys() >= deep_writes) connection_.server.note_deep_pipeline();
}

void Pipeline::prepare(Slot& slot) {
  if (std::exchange(slot.prepared, true)) return;
  connection_.channel.submit({&method_for(true), {}, op::Atomic{slot.key(), {.kind = ProgramKind::prepare}}}, no_tag);
}

void Pipeline::start_per_key() {
  for (std::size_t position = 0; Slot* slot = slots_.next_to_start(position);) {
    if (!may_send() || (reply_bytes_ >= slot_bytes_max && slot != &slots_.front())) return;
    send(*slot, Followers::per_key);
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
  for (Slot& slot : reads) {
    if (pass_.size() == pass_size_max_ || !may_send()) break;
    pass_.push_back(&slot);
    send(slot, Followers::none);
  }
  return true;
}

/// A double collect (Afek et al. 1993): the reads whose keys are unchanged since an earlier pass all held when this one
/// began, and the next read held some time later. So these count, in their order. The others run again,
/// and keep their replies, which the core may then only confirm.
void Pipeline::end_pass() {
  const auto next = std::ranges::find_if(pass_, [](const Slot* slot) { return !slot->unchanged && !slot->failure; });
  const std::size_t valid = next - pass_.begin() + 1;
  for (Slot* slot : pass_ | std::views::drop(valid)) slots_.retry(*slot);
  // Busy keys shorten the passes, so that few reads are wasted.
  const bool met_change = next != pass_.end() && (*next)->passes > 1;
  pass_size_max_ = met_change ? 2 * valid + 2 : 2 * std::min(pass_size_max_, Slots::size_max);
  pass_.clear();
}

bool Pipeline::may_follow(const Slot& slot, Followers followers) {
  if (followers == Followers::none || !slot.waits()) return false;
  return followers == Followers::adjacent ? slot.number == slot.previous_on_key->number + 1 : slots_.may_start(slot);
}

/// Sends the next part of a slot, with the waiting slots on its key that may start too.
void Pipeline::send(Slot& first, Followers followers) {
  Request request{&first, first.started};
  const auto if_version = first.transaction.if_version();
  units_.clear();
  std::size_t bytes = 0;
  for (Slot* slot = &first; slot != nullptr; slot = slot->next_on_key) {
    if (slot != &first && (!may_follow(*slot, followers) || if_version || bytes >= program_bytes_max)) break;
    const Transaction::Part& part = slot->transaction.parts()[slot->started++];
    ++slot->running;
    slot->possible_writes += part.writes;
    request.writes += part.writes;
    bytes += units_.emplace_back(part.unit).size();
  }
  request.count = units_.size();
  const bool writes = request.writes > 0;
  Operation operation;
  operation.method = &method_for(writes);
  op::Atomic& program = operation.action.emplace<op::Atomic>(first.transaction.parts()[request.part].key);
  program.operation.kind = writes ? ProgramKind::program : ProgramKind::query;
  program.operation.value = encode_program(connection_.version, units_);
  program.operation.if_version = if_version;
  program.earlier = request.earlier();
  connection_.channel.submit(std::move(operation), requests_.insert(request));
}

// --- Ending ---

void Pipeline::on_result(std::uint64_t tag, Outcome&& outcome) {
  const Request* request = requests_.find(tag);
  if (request == nullptr) return;
  if (auto* failure = std::get_if<port::Failure>(&outcome)) {
    failures_.emplace_back(tag, std::move(failure->error));
  } else {
    on_replies(*request, std::get<port::AtomicReply>(std::move(outcome)));
    requests_.erase(tag);
  }
  has_results_ |= pass_.empty() || requests_.size() == failures_.size();
}

void Pipeline::take_replies(Bytes& out) {
  has_results_ = false;
  for (const auto& [tag, error] : failures_) {
    on_failure(*requests_.find(tag), error);
    requests_.erase(tag);
  }
  failures_.clear();
  if (!pass_.empty() && requests_.size() == 0) end_pass();
  for (; !empty() && pass_.empty() && slots_.front().ended(); slots_.pop()) {
    const Slot& slot = slots_.front();
    if (slot.failure)
      out += slot.transaction.failure_reply(*slot.failure, slot.possible_writes > 0);
    else
      slot.transaction.append_reply(out);
    if (!slot.following.empty()) out += slot.following;
    if (watch_.key && !watch_.version) watch_.failed = true;
    input_bytes_ -= slot.transaction.bytes() + slot.following.size();
    reply_bytes_ -= slot.reply_bytes;
  }
}

void Pipeline::on_replies(const Request& request, port::AtomicReply&& result) {
  Slot* slot = request.first;
  if (result.digest != 0 && result.digest == request.earlier().digest) {  // its earlier replies still hold
    --slot->running;
    ++slot->passes;
    slot->unchanged = true;
    return;
  }
  ByteReader left(result.value);
  if (watch_.key == slot->transaction.parts()[request.part].key) {
    if (!watch_.version) watch_.version = result.version;
    watch_.changed |= result.applied || watch_.version != result.version;
  }
  for (std::size_t count = request.count; count > 0; --count, slot = slot->next_on_key) {
    Transaction::Part& part = slot->transaction.parts()[request.part];
    const BytesView replies = take_items(left, part.commands);
    const bool has_run = !replies.empty();
    --slot->running;
    if (part.writes && !(has_run && result.applied)) --slot->possible_writes;
    if (!has_run) {  // the watched key has changed, or the program has stopped before this unit
      if (slot != request.first)
        slots_.retry(*slot);
      else if (!slot->transaction.if_version())
        fail_slot(*slot, {ErrorCode::malformed, "a replica sent no reply"});
      continue;
    }
    if (slot->passes > 0) reply_bytes_ -= std::exchange(slot->reply_bytes, 0);
    hold(*slot, replies.size());
    if (replies.size() == result.value.size())
      part.replies = std::move(result.value);
    else
      part.replies = replies;
    Server::Counters& counters = connection_.server.counters;
    if (!part.writes && slot->passes == 0) ++(result.found() ? counters.hits : counters.misses);
    if (pass_.empty()) continue;
    slot->unchanged =
        slot->passes++ > 0 && slot->stamp == result.stamp && result.now_ms < slot->stamp_ms + stamp_life_ms;
    slot->stamp = result.stamp;
    slot->stamp_ms = result.now_ms;
    slot->earlier = {result.digest, result.expires};
  }
}

void Pipeline::on_failure(const Request& request, const Error& error) {
  const bool in_doubt = meaning_of(error.code).may_have_happened;
  const bool concerns_writes = error.code == ErrorCode::disk_full || error.code == ErrorCode::not_home;
  Slot* slot = request.first;
  for (std::size_t count = request.count; count > 0; --count, slot = slot->next_on_key) {
    const bool writes = slot->transaction.parts()[request.part].writes;
    --slot->running;
    if (writes && !in_doubt) --slot->possible_writes;
    // A transaction runs again if it has failed only for the company that it was in.
    const bool is_innocent =
        (concerns_writes && request.writes > 0 && !writes) || (is_own_fault(error) && slot != request.first);
    if (is_innocent)
      slots_.retry(*slot);
    else
      fail_slot(*slot, writes ? error_of_write(error, request.writes) : error_of_read(error, request.writes > 0));
  }
}

/// A later write could overtake one that is in doubt, or announce data that the cluster could not store. A command's
/// own fault concerns no other, as in Redis.
void Pipeline::fail_slot(Slot& slot, const Error& error) {
  if (slot.failure) return;
  slot.failure = error;
  if (!slot.transaction.writes() || is_own_fault(error)) return;
  refuses_writes_ = true;
  for (auto later = std::ranges::rbegin(slots_); &*later != &slot; ++later)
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
  failures_.clear();
  requests_ = SlotTable<Request>(0);
}

}  // namespace starling::gateway::redis
