#include "gateway/channel.hpp"

#include <algorithm>
#include <iterator>
#include <tuple>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/ensure.hpp"
#include "gateway/buckets.hpp"
#include "gateway/conceal.hpp"
#include "gateway/decode.hpp"
#include "gateway/execute.hpp"
#include "gateway/other_kind.hpp"
#include "gateway/users.hpp"
#include "port/every_bucket.hpp"

namespace starling::gateway {

namespace {

/// More concurrent downloads would not make a connection faster.
constexpr std::size_t downloads_max = 2;
constexpr std::size_t audit_subject_bytes_max = 512;
/// A watch returns a value of this size even when memory is short.
constexpr std::size_t watch_guaranteed_bytes = 1024;

std::size_t payload_of(const std::vector<Bytes>& values) {
  std::size_t size = 0;
  for (const Bytes& value : values) size += value.size();
  return size;
}

std::size_t payload_of(const port::ClientReply& reply) {
  if (const auto* get = std::get_if<port::GetReply>(&reply)) return payload_of(get->values);
  if (const auto* atomic = std::get_if<port::AtomicReply>(&reply)) return atomic->applied ? 0 : atomic->value.size();
  std::size_t size = 0;
  if (const auto* scan = std::get_if<port::ScanReply>(&reply))
    for (const auto& item : scan->items) size += item.key.size() + payload_of(item.values) + item.receipts.size();
  if (const auto* backup = std::get_if<port::BackupReply>(&reply))
    for (const auto& item : backup->items) size += payload_of(item.states);
  return size;
}

std::size_t payload_of(const Action& action) {
  if (const auto* put = std::get_if<op::Put>(&action)) return put->value.size();
  if (const auto* atomic = std::get_if<op::Atomic>(&action))
    return atomic->operation.value.size() + atomic->operation.receipts.size();
  if (const auto* piece = std::get_if<op::UploadWrite>(&action)) return piece->value.size();
  if (const auto* direct = std::get_if<op::Direct>(&action)) return direct->bytes;
  std::size_t size = 0;
  if (const auto* batch = std::get_if<op::Batch>(&action))
    for (const auto& item : batch->items)
      if (const auto* put = std::get_if<op::Put>(&item)) size += put->value.size();
  return size;
}

bool names_reserved_bucket(const Action& action) {
  const auto reserved = [](const auto& one) { return std::visit(named_bucket, one) == ring::reserved_bucket; };
  const auto* batch = std::get_if<op::Batch>(&action);
  return batch == nullptr ? reserved(action) : std::ranges::any_of(batch->items, reserved);
}

/// Returns the key that an action reads, or the start that the items of its scan omit.
Bytes key_read_by(const Action& action) {
  if (const auto* get = std::get_if<op::Get>(&action)) return get->key.bytes;
  if (const auto* read = std::get_if<op::Read>(&action)) return read->signature.key;
  const auto* scan = std::get_if<op::Scan>(&action);
  return scan == nullptr || scan->bucket == port::every_bucket ? Bytes() : scan->bucket + '\0';
}

bool is_audited(const Method& method) { return method.permission == Permission::admin || method.manages_users; }

std::string audit_subject(const Action& action) {
  if (const auto* abort = std::get_if<op::UploadsAbort>(&action))
    return to_hex(abort->upload.begun.unix_ms) + to_hex(abort->upload.chance);
  const auto* direct = std::get_if<op::Direct>(&action);
  if (direct == nullptr) return {};
  if (const auto* policy = std::get_if<port::PolicyRequest>(&direct->request)) {
    const ring::PolicyChange& change = policy->change;
    return change.kind == ring::PolicyChange::Kind::set_bucket ? summary_of(change.bucket) : summary_of(change.user);
  }
  std::vector<std::string> words;
  if (const auto* init = std::get_if<port::InitRequest>(&direct->request))
    for (const Address& peer : init->peers) words.push_back(to_string(peer));
  if (const auto* change = std::get_if<port::ChangeRequest>(&direct->request)) {
    if (change->dry_run) words.emplace_back("dry_run");
    if (change->force) words.emplace_back("force");
    for (const port::NodeName& node : change->nodes) words.push_back(node.words);
  }
  return fmt::format("{}", fmt::join(words, " "));
}

/// Fails a page for a client whose backup would be incomplete without its knowing.
void check_legacy_backup(const Gateway& gateway, Outcome& outcome) {
  const auto* page = std::get_if<port::BackupReply>(&outcome);
  const auto is_atomic = [](const auto& item) { return ring::classify(item.key) == ring::KeyKind::atomic; };
  if (page == nullptr || (gateway.access.buckets().empty() && std::ranges::none_of(page->items, is_atomic))) return;
  outcome = port::Failure{{ErrorCode::invalid,
                           "the cluster has atomic keys or bucket defaults, which this program cannot save: take the "
                           "backup with a newer kvcli"}};
}

}  // namespace

Channel::Channel(Gateway& gateway, Caller caller, Receiver& receiver, const ChannelLimits& limits)
    : gateway_(gateway), guard_(gateway.access, caller), receiver_(receiver), limits_(limits) {}

Channel::~Channel() {
  gateway_.budget.used -= held_ + buffered_;
  gateway_.budget.reads -= reads_;
}

void Channel::submit(Operation&& operation, std::uint64_t tag) {
  Call call{operation.method, operation.options, tag};
  const std::size_t bytes = payload_of(operation.action);
  if (auto allowed = authorize(operation); !allowed) return receiver_.on_result(call, port::Failure{allowed.error()});
  complete(call, operation.action);
  if (is_audited(*call.method)) guard_.audit(AuditEvent::Kind::requested, call.method->name, call.subject);
  const auto* get = std::get_if<op::Get>(&operation.action);
  if (auto admitted = admit(get != nullptr ? gateway_.budget.known_size(get->key.token) : bytes); !admitted)
    return deliver(call, port::Failure{admitted.error()});

  const bool checks =
      std::visit([&](const auto& one) { return checks_other_kind(gateway_, one, call.options); }, operation.action);
  if (auto request = single_request(gateway_, operation)) {
    if (checks) {
      Task& task = tasks_.emplace_back(*this, call, bytes);
      return send_checking(task, *std::move(request), true,
                           [&task](port::ClientReply&& reply) { task.finish_with(std::move(reply)); });
    }
    const auto* atomic = std::get_if<port::AtomicRequest>(&*request);
    if (atomic != nullptr && atomic->watched_version) {
      call.subject = atomic->key.bucket();
      return send(*std::move(request), {.call = std::move(call), .step = nullptr, .watch = true});
    }
    if (bytes > 0) gateway_.budget.observe(bytes);
    const Permission permission = call.method->permission;
    // An atomic write that is not applied returns the key's value.
    const bool reads =
        atomic != nullptr || (bytes == 0 && (permission == Permission::read || permission == Permission::backup));
    return send(*std::move(request), {std::move(call), bytes, reads, nullptr});
  }
  Task& task = tasks_.emplace_back(*this, call, bytes);
  if (operation.streamed) streaming_ = &task;
  execute(task, std::move(operation));
}

Result<> Channel::authorize(Operation& operation) {
  if (const auto* hello = std::get_if<op::Hello>(&operation.action); hello != nullptr && hello->login)
    guard_.present(hello->login);
  if (auto allowed = guard_.check(operation); !allowed) return allowed;
  if (names_reserved_bucket(operation.action))
    return fail(ErrorCode::invalid, "the cluster keeps that bucket for itself: choose another name");
  if (const auto* atomic = std::get_if<op::Atomic>(&operation.action)) return check_queueing(atomic->operation);
  auto* scan = std::get_if<op::Scan>(&operation.action);
  return scan == nullptr ? Result<>() : reveal_cursor(gateway_, scan->cursor);
}

/// Sets the secret and the subject of a call that needs them. An ordinary get or put over MessagePack does not.
void Channel::complete(Call& call, const Action& action) const {
  if (is_audited(*call.method)) {
    call.subject = audit_subject(action).substr(0, audit_subject_bytes_max);
  } else if (std::holds_alternative<op::Hello>(action)) {
    call.subject = guard_.user();
  } else if (call.method->decode == decode_direct<port::InfoRequest>) {
    std::tie(call.options.r, call.options.w) = gateway_.levels();  // for the result
  } else if (gateway_.access.secret() && !std::holds_alternative<op::Put>(action) &&
             !std::holds_alternative<op::Atomic>(action)) {
    const bool gets = std::holds_alternative<op::Get>(action) || std::holds_alternative<op::Batch>(action);
    if (gets && guard_.via() == Caller::Via::msgpack && !call.options.large) return;
    call.secret = gateway_.access.secret();
    call.subject = key_read_by(action);
  }
}

void Channel::deliver(const Call& call, Outcome&& outcome) {
  if (is_audited(*call.method)) {
    if (const auto* failure = std::get_if<port::Failure>(&outcome))
      guard_.audit(AuditEvent::Kind::failed, call.method->name, call.subject, failure->error.code);
    else
      guard_.audit(AuditEvent::Kind::succeeded, call.method->name, call.subject);
  }
  if (call.options.legacy_backup) check_legacy_backup(gateway_, outcome);
  conceal(gateway_, guard_, *call.method, outcome);
  receiver_.on_result(call, std::move(outcome));
}

void Channel::write(BytesView bytes, bool last) {
  if (streaming_ != nullptr && streaming_->reserve(bytes.size())) streaming_->add_body(bytes, last);
}

void Channel::send(port::ClientRequest&& request, Pending&& pending) {
  if (const auto* put = std::get_if<port::PutRequest>(&request))
    gateway_.budget.note_size(put->key.token, put->value.size());
  if (const auto* get = std::get_if<port::GetRequest>(&request)) {
    pending.key = get->key.token;
    pending.bytes += gateway_.budget.known_size(pending.key);
  }
  hold(pending.bytes);
  watches_ += pending.watch;
  reads_ += pending.reads;
  gateway_.budget.reads += pending.reads;
  requests_.emplace_back(pending_.emplace(std::move(pending)), std::move(request));
}

void Channel::poll(std::vector<Asked>& asked) {
  while (can_resume()) {
    Task* task = blocked_.front();
    blocked_.erase(blocked_.begin());
    task->resume();
  }
  if (asked.empty())
    asked.swap(requests_);
  else
    std::ranges::move(std::exchange(requests_, {}), std::back_inserter(asked));
  reap();
  account();
}

void Channel::reply(std::uint64_t id, port::ClientReply&& reply) {
  Pending* found = pending_.find(id);
  ensure(found != nullptr, "a reply to no pending request");
  Pending pending = std::move(*found);
  pending_.erase(id);
  release(pending.bytes);
  if (pending.reads) {
    --reads_;
    --gateway_.budget.reads;
    const std::size_t bytes = payload_of(reply);
    gateway_.budget.observe(bytes);
    if (std::holds_alternative<port::GetReply>(reply)) gateway_.budget.note_size(pending.key, bytes);
  }
  if (pending.step) {
    Task& task = pending.step->task;
    task.on_reply(std::move(pending.step), std::move(reply));
    reap();
  } else if (pending.watch) {
    --watches_;
    deliver(pending.call, outcome_of_watch(pending.call, std::move(reply)));
  } else {
    deliver(pending.call, outcome_of(std::move(reply)));
  }
  account();
}

/// Destroys finished tasks. Called only where none of their functions is running.
void Channel::reap() {
  if (!tasks_.empty()) tasks_.remove_if([](const Task& task) { return task.finished_ && task.steps_ == 0; });
}

// --- The budget ---

void Channel::hold(std::size_t bytes) {
  held_ += bytes;
  gateway_.budget.used += bytes;
}

void Channel::release(std::size_t bytes) {
  held_ -= bytes;
  gateway_.budget.used -= bytes;
}

/// Counts gathered results twice, because they are copied into one response when their batch ends.
void Channel::account() {
  const auto [input, gathered, unread] = receiver_.buffers();
  gateway_.budget.used -= std::exchange(buffered_, input + 2 * gathered + unread);
  gateway_.budget.used += buffered_;
}

Result<> Channel::admit(std::size_t bytes) const {
  const Budget& budget = gateway_.budget;
  if (budget.used + bytes <= budget.limit || held_ + buffered_ + bytes <= budget.guaranteed) return {};
  return fail(
      ErrorCode::overloaded,
      fmt::format("this node's {} MiB for requests and answers are in use: try again later, or use another node",
                  budget.limit >> 20));
}

Result<> Channel::admit_output(std::size_t bytes) const {
  const auto [input, gathered, unread] = receiver_.buffers();
  const std::size_t buffered = input + gathered + unread;
  if (buffered <= limits_.output_bytes_max) return admit(bytes);
  return fail(ErrorCode::overloaded,
              fmt::format("{} bytes of answers on this connection are unread, or wait for the rest of their batch, and "
                          "{} are the limit: read them, or ask for fewer keys",
                          buffered, limits_.output_bytes_max));
}

/// Replaces values that do not fit with an error. The reply to a write has no payload, so it is always delivered.
Outcome Channel::outcome_of(port::ClientReply&& reply) const {
  if (const std::size_t bytes = payload_of(reply); bytes > 0)
    if (auto admitted = admit_output(bytes); !admitted) return port::Failure{admitted.error()};
  return std::visit([](auto& one) { return Outcome(std::move(one)); }, reply);
}

/// Withholds the reply from a caller who has lost access while waiting. One write can end thousands of watches, which
/// nothing paces, so their values leave half of the budget to other requests.
Outcome Channel::outcome_of_watch(const Call& call, port::ClientReply&& reply) {
  if (auto allowed = guard_.check_again(*call.method, call.subject); !allowed) return port::Failure{allowed.error()};
  const std::size_t bytes = payload_of(reply);
  if (bytes > watch_guaranteed_bytes && gateway_.budget.used + bytes > gateway_.budget.limit / 2)
    return port::Failure{
        {ErrorCode::overloaded, "this node is short of memory for the values of watches: watch again"}};
  return outcome_of(std::move(reply));
}

/// Always allows one read, so a paused channel is woken by a reply of its own.
bool Channel::may_read() const {
  const Budget& budget = gateway_.budget;
  return reads_ == 0 || (reads_ * budget.read_estimate < limits_.in_flight_pause_bytes &&
                         budget.reads * budget.read_estimate < budget.limit / 4);
}

bool Channel::can_resume() const {
  if (blocked_.empty() || downloads_ >= downloads_max) return false;
  return receiver_.buffers().unread < (gateway_.budget.tight() ? 1 : limits_.output_pause_bytes);
}

}  // namespace starling::gateway
