#include "gateway/redis/session.hpp"

#include <optional>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "gateway/redis/listing.hpp"
#include "gateway/redis/transaction.hpp"
#include "wire/stranger.hpp"

namespace starling::gateway::redis {

namespace {

/// The input that may wait behind the running command.
constexpr std::size_t backlog_bytes_max = std::size_t{64} * 1024;
/// The same while replies are unread. Many clients send a whole pipeline before they read, and would deadlock.
constexpr std::size_t pipeline_bytes_max = std::size_t{64} * 1024 * 1024;

/// Runs one command at a time, so that pipelined commands take effect in order.
class Session final : public Conversation {
 public:
  Session(Gateway& gateway, Settings settings, const ChannelLimits& limits)
      : Conversation(gateway, {Caller::Via::redis}, limits),
        settings_(settings),
        connection_{channel_, 1 + gateway.random() % integer_max} {}

  void refuse(const Error& error) override;
  void on_shutdown() override;

 private:
  using Kind = Command::Kind;

  /// The commands since MULTI.
  struct Queue {
    std::vector<Invocation> invocations{};
    std::size_t bytes{};
    std::size_t words{};
    bool failed{};
  };

  void parse(BytesView bytes) override;
  bool on_end() override;
  bool can_advance() const override;
  bool has_backlog() const override;
  void on_result(const Call& call, Outcome&& outcome) override;
  Buffers buffers() const override;

  /// Both return whether the next command can follow.
  bool finish_job();
  bool read_command();
  Result<> admit(const Invocation& invocation);
  void reject(const Command* command, const Error& error);
  void dispatch(Invocation invocation);
  void dispatch_in_multi(Invocation invocation);
  void start(Result<std::unique_ptr<Job>> job);
  void start_single(Invocation invocation);
  void watch(Invocation invocation);
  void enqueue(Invocation invocation);
  void exec();
  void abort_exec(std::string_view reason);
  void end_multi(BytesView reply);
  void send(BytesView reply) { output_ += reply; }
  void close_with(BytesView reply);

  Settings settings_;
  Connection connection_;
  Parser parser_;
  Watch watch_;
  std::optional<Queue> queue_;
  std::unique_ptr<Job> job_;
  bool ended_{};  ///< the client has closed its side
};

// --- Flow ---

void Session::parse(BytesView bytes) {
  parser_.append(bytes);
  while (!closing_ && finish_job() && !output_full() && read_command()) continue;
}

bool Session::finish_job() {
  if (!job_) return true;
  const auto reply = job_->run();
  if (!reply) return false;
  job_.reset();
  if (watch_.key && !watch_.version) watch_.failed = true;
  queue_ ? end_multi(*reply) : send(*reply);
  return true;
}

bool Session::read_command() {
  auto words = parser_.next();
  if (!words) {
    const Error& error = words.error();
    close_with(error.code == ErrorCode::unsupported ? wire::refusal(wire::Speaker::http, error.message)
                                                    : resp::error(error));
    return false;
  }
  if (words->empty()) {
    if (ended_) close_with({});
    return false;
  }
  Invocation invocation{find_command(words->front()), *std::move(words)};
  if (const auto admitted = admit(invocation); !admitted)
    reject(invocation.command, admitted.error());
  else if (queue_)
    dispatch_in_multi(std::move(invocation));
  else
    dispatch(std::move(invocation));
  return true;
}

bool Session::can_advance() const {
  if (job_ ? job_->has_results() : !output_full()) return true;
  return parser_.held_bytes() < (unread_bytes() > kept_bytes ? pipeline_bytes_max : backlog_bytes_max);
}

bool Session::has_backlog() const {
  return job_ ? job_->has_results() : !output_full() && (ended_ || !parser_.empty());
}

void Session::on_result(const Call& call, Outcome&& outcome) {
  if (job_) job_->on_result(call.tag, std::move(outcome));
}

Receiver::Buffers Session::buffers() const {
  const std::size_t queued = queue_ ? queue_->bytes + queue_->words * sizeof(Invocation) : 0;
  return {parser_.held_bytes() + queued, job_ ? job_->held_bytes() : 0, unread_bytes()};
}

// --- Commands ---

Result<> Session::admit(const Invocation& invocation) {
  const Command* command = invocation.command;
  Guard& guard = channel_.guard();
  const bool needs_login = command == nullptr || (command->kind != Kind::login && command->kind != Kind::quit);
  if (!needs_login && guard.lacks_tls() && command->answer != nullptr && check_usage(invocation))
    answer_locally(connection_, invocation);  // fails, but tells the audit log whose token is exposed
  if (needs_login || guard.lacks_tls())
    if (auto verdict = guard.check_login(command != nullptr ? command->name : ""); !verdict) {
      // The commands after a refused MULTI or SELECT must not run, even if the cause has passed by then.
      closing_ = verdict.error().code != ErrorCode::unauthenticated;
      return verdict;
    }
  if (auto valid = check_usage(invocation); !valid) return valid;
  const Kind kind = command->kind;
  const bool accesses_data =
      queue_ ? kind == Kind::exec
             : kind == Kind::read || kind == Kind::write || kind == Kind::list || kind == Kind::flush;
  return accesses_data ? guard.check_limits(command->name) : Result<>();
}

/// Answers a command that is not run. The transaction that it belongs to will not run either.
void Session::reject(const Command* command, const Error& error) {
  if (closing_ || channel_.guard().lacks_tls()) return close_with(resp::error(error));
  if (command != nullptr && command->kind == Kind::exec) return abort_exec(error.message);
  if (queue_) queue_ = Queue{.failed = true};
  send(resp::error(error));
}

void Session::dispatch(Invocation invocation) {
  switch (invocation.command->kind) {
    case Kind::read:
    case Kind::write: return start_single(std::move(invocation));
    case Kind::list: return start(list_keys(connection_, invocation));
    case Kind::flush: return start(flush_keys(connection_, invocation));
    case Kind::multi: queue_ = Queue(); return send(resp::ok);
    case Kind::exec: return send(resp::error("ERR", "EXEC without MULTI"));
    case Kind::discard: return send(resp::error("ERR", "DISCARD without MULTI"));
    case Kind::watch: return watch(std::move(invocation));
    case Kind::unwatch: return end_multi(resp::ok);
    case Kind::quit: return close_with(resp::ok);
    case Kind::local:
    case Kind::login:
    case Kind::select: return send(answer_locally(connection_, invocation));
  }
}

void Session::dispatch_in_multi(Invocation invocation) {
  switch (invocation.command->kind) {
    case Kind::read:
    case Kind::write:
    case Kind::local:
    case Kind::unwatch: return enqueue(std::move(invocation));
    case Kind::exec: return exec();
    case Kind::discard: return end_multi(resp::ok);
    case Kind::multi: return send(resp::error("ERR", "MULTI calls can not be nested"));
    case Kind::watch: return send(resp::error("ERR", "WATCH inside MULTI is not allowed"));
    case Kind::quit: return close_with(resp::ok);
    case Kind::list:
    case Kind::flush:
    case Kind::login:
    case Kind::select:
      return reject(invocation.command, {ErrorCode::unsupported,
                                         fmt::format("'{}' is not allowed inside a transaction: send it before MULTI",
                                                     invocation.command->name)});
  }
}

void Session::start(Result<std::unique_ptr<Job>> job) {
  if (!job) return send(resp::error(job.error()));
  job_ = *std::move(job);
}

void Session::start_single(Invocation invocation) {
  std::vector<Invocation> one;
  one.push_back(std::move(invocation));
  job_ = std::make_unique<Transaction>(connection_, std::move(one), watch_, false);
}

// --- Transactions ---

/// A client may send WATCH and EXEC in one pipeline, so a failed WATCH must fail the EXEC.
void Session::watch(Invocation invocation) {
  for (const Bytes& name : Operands(invocation.words).subspan(1)) {
    auto key = ring::Key::make_atomic(bucket_of(connection_.database), name);
    if (key && watch_.key && *watch_.key != *key)
      key = fail(ErrorCode::unsupported, "WATCH is limited to one key, because Starling is atomic only per key");
    if (!key) {
      watch_.failed = true;
      return send(resp::error(key.error()));
    }
    watch_.key = *std::move(key);
  }
  start_single(std::move(invocation));
}

void Session::enqueue(Invocation invocation) {
  if (!queue_->failed) {
    queue_->words += invocation.words.size();
    for (const Bytes& word : invocation.words) queue_->bytes += word.size();
    if (queue_->bytes > command_bytes_max || queue_->words > command_words_max)
      return reject(invocation.command,
                    {ErrorCode::invalid, fmt::format("a transaction has at most {} MiB and {} words: split it",
                                                     command_bytes_max >> 20, command_words_max)});
    queue_->invocations.push_back(std::move(invocation));
  }
  send("+QUEUED\r\n");
}

void Session::exec() {
  if (queue_->failed) return end_multi(resp::error("EXECABORT", "Transaction discarded because of previous errors."));
  if (watch_.failed) return abort_exec("an earlier WATCH failed");
  auto transaction = std::make_unique<Transaction>(connection_, std::exchange(*queue_, {}).invocations, watch_, true);
  if (transaction->key_count() > 1 && (watch_.key || !settings_.multi_per_key))
    return abort_exec(
        "it uses several keys, and Starling is atomic only per key. The node setting redis.multi_key = \"per_key\" "
        "allows that without WATCH");
  job_ = std::move(transaction);
}

void Session::abort_exec(std::string_view reason) {
  end_multi(resp::error("EXECABORT", fmt::format("Transaction discarded because of: {}", reason)));
}

void Session::end_multi(BytesView reply) {
  queue_.reset();
  watch_ = {};
  send(reply);
}

// --- Closing ---

bool Session::on_end() {
  ended_ = true;
  return job_ || !parser_.empty() || unread_bytes() > 0;
}

void Session::refuse(const Error& error) {
  if (!closing_) close_with(job_ ? job_->error_reply(error) : resp::error(error));
}

/// Answers the waiting commands too: some clients resend a whole pipeline if any of its replies is missing.
void Session::on_shutdown() {
  const Error error{ErrorCode::not_ready, "this node has stopped: use another one"};
  if (job_) send(job_->error_reply(error));
  for (auto words = parser_.next(); words && !words->empty() && !output_full(); words = parser_.next())
    send(resp::error(error));
  close_with({});
}

void Session::close_with(BytesView reply) {
  send(reply);
  closing_ = true;
  job_.reset();
  parser_ = {};
}

}  // namespace

std::unique_ptr<Conversation> make_session(Gateway& gateway, Settings settings, const ChannelLimits& limits) {
  return std::make_unique<Session>(gateway, settings, limits);
}

}  // namespace starling::gateway::redis
