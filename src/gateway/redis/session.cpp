#include "gateway/redis/session.hpp"

#include <algorithm>
#include <optional>
#include <utility>

#include <fmt/format.h>

#include "gateway/redis/multi.hpp"
#include "gateway/redis/pipeline.hpp"
#include "gateway/redis/scripts.hpp"
#include "wire/stranger.hpp"

namespace starling::gateway::redis {

namespace {

/// The input that may wait behind the running command.
constexpr std::size_t backlog_bytes_max = std::size_t{64} * 1024;
/// The same while replies are unread. Many clients send a whole pipeline before they read, and would deadlock.
constexpr std::size_t pipeline_bytes_max = std::size_t{64} * 1024 * 1024;
/// While the node stops, a connection that is never idle is read for so long.
constexpr Duration stop_input_time = 1s;

/// Reads and dispatches commands. Commands on keys go through the pipeline; all others run alone.
class Session final : public Conversation {
 public:
  Session(Server& server, const ChannelLimits& limits)
      : Conversation(server.gateway, {Caller::Via::redis}, limits),
        server_(server),
        connection_{channel_, server, 1 + server.gateway.random() % integer_max} {
    ++server.counters.opened;
  }
  ~Session() override { ++server_.counters.closed; }

  bool outlives_client() const override { return true; }
  bool wind_down() override;
  void refuse(const Error& error) override;
  void on_shutdown() override;

 private:
  using Kind = Command::Kind;

  void parse(BytesView bytes) override;
  bool on_end() override;
  bool can_advance() const override;
  bool has_backlog() const override;
  void on_result(const Call& call, Outcome&& outcome) override;
  Buffers buffers() const override;

  void collect_replies();
  void drain_pipeline();
  void finish_job(BytesView reply);
  bool can_read() const;
  /// Both return whether the next command can follow.
  bool read_command();
  bool run_command();
  bool runs_alone(const Invocation& invocation) const;
  bool lacks_script(const Invocation& invocation) const;
  Result<> admit(const Invocation& invocation);
  void reject(const Command* command, const Error& error);
  void dispatch(Invocation&& invocation);
  void dispatch_in_multi(Invocation&& invocation);
  void start_job(const Invocation& invocation);
  void start_single(Invocation&& invocation);
  void watch(Invocation&& invocation);
  void exec();
  void end_multi(BytesView reply);
  void send(BytesView reply);
  void write(Bytes reply);
  /// Answers what is running with the error. Returns whether there was anything.
  bool abort(const Error& error);
  void close_with(BytesView reply);

  Server& server_;
  Connection connection_;
  Parser parser_;
  Multi multi_{connection_};
  Pipeline pipeline_{connection_, multi_.watch};
  std::optional<Invocation> next_;  ///< waits for the pipeline to empty, or for its script
  std::unique_ptr<Job> job_;
  bool job_writes_{};
  bool ended_{};  ///< no further input counts
  std::optional<Instant> stop_began_;
};

// --- Flow ---

void Session::parse(BytesView bytes) {
  server_.counters.input_bytes += bytes.size();
  if (stop_began_ && server_.gateway.now() - *stop_began_ > stop_input_time) ended_ = true;
  if (!ended_) parser_.append(bytes);
  for (bool further = true; further && !closing_;) {
    collect_replies();
    further = false;
    while (can_read() && (next_ || read_command()) && run_command()) further = true;
    if (!output_full()) pipeline_.start();
    further |= pipeline_.has_results();
  }
}

void Session::collect_replies() {
  drain_pipeline();
  if (const auto reply = job_ ? job_->run() : std::nullopt) finish_job(*reply);
}

void Session::drain_pipeline() {
  const std::size_t before = output_.size();
  pipeline_.take_replies(output_);
  server_.counters.output_bytes += output_.size() - before;
}

void Session::finish_job(BytesView reply) {
  const bool has_failed = std::exchange(job_, nullptr)->has_failed();
  if (has_failed && job_writes_) pipeline_.refuse_writes();
  if (!next_) return send(reply);
  next_->reply = reply;  // the job has fetched its script
  if (has_failed) multi_.mark_failed();
}

bool Session::can_read() const {
  return !closing_ && !job_ && !output_full() && (pipeline_.empty() || (!next_ && !pipeline_.full()));
}

bool Session::read_command() {
  auto words = parser_.next();
  if (words && !words->empty()) {
    ++server_.counters.commands;
    const Command* command = find_command(words->front());
    next_.emplace(command, *std::move(words));
    return true;
  }
  if (!words) {
    const Error& error = words.error();
    close_with(error.code == ErrorCode::denied ? wire::refusal(wire::Speaker::http, error.message)
                                               : resp::error(error));
  }
  if (parser_.empty()) pipeline_.on_input_drained();
  const bool may_stop = stop_began_ && parser_.empty() && !multi_.is_open() && !multi_.watch.key;
  if ((ended_ || may_stop) && pipeline_.empty()) closing_ = true;
  return false;
}

bool Session::run_command() {
  if (!pipeline_.empty() && runs_alone(*next_)) return false;
  const auto admitted = admit(*next_);
  if (admitted && lacks_script(*next_)) {
    job_ = fetch_script(connection_, next_->words[1]);
    job_writes_ = next_->command->needs == Permission::write;
    return true;
  }
  auto& [command, words, reply] = *next_;
  if (admitted) {
    std::ranges::copy(command->name, words[0].begin());  // they differ only in case
    if (command->kind == Kind::eval) remember_script(connection_, words[1]);
    if (command->kind == Kind::evalsha && reply.empty()) words[1] = *server_.scripts.find(lowercase(words[1]));
    multi_.is_open() ? dispatch_in_multi(*std::move(next_)) : dispatch(*std::move(next_));
  } else {
    server_.inspect_reply(words[0], resp::error(admitted.error()));
    reject(command, admitted.error());
  }
  next_.reset();
  return true;
}

bool Session::runs_alone(const Invocation& invocation) const {
  if (multi_.watch.key || !check_usage(invocation) || lacks_script(invocation)) return true;
  const Kind kind = invocation.command->kind;
  return !multi_.is_open() && kind != Kind::multi && (invocation.command->key == nullptr || kind == Kind::watch);
}

bool Session::lacks_script(const Invocation& invocation) const {
  const auto& [command, words, reply] = invocation;
  return command->kind == Kind::evalsha && reply.empty() && server_.scripts.find(lowercase(words[1])) == nullptr;
}

bool Session::can_advance() const {
  if (can_read() || has_backlog()) return true;
  return parser_.held_bytes() < (unread_bytes() > kept_bytes ? pipeline_bytes_max : backlog_bytes_max);
}

bool Session::has_backlog() const {
  if (job_) return job_->has_results();
  if (pipeline_.has_results() || (pipeline_.is_stalled() && !output_full())) return true;
  return pipeline_.empty() && can_read() && (ended_ || next_ || !parser_.empty());
}

void Session::on_result(const Call& call, Outcome&& outcome) {
  if (call.tag == no_tag || closing_) return;
  job_ ? job_->on_result(call.tag, std::move(outcome)) : pipeline_.on_result(call.tag, std::move(outcome));
}

Receiver::Buffers Session::buffers() const {
  return {parser_.held_bytes() + multi_.held_bytes() + pipeline_.input_bytes(),
          job_ ? job_->held_bytes() : pipeline_.reply_bytes(), unread_bytes()};
}

void Session::send(BytesView reply) { pipeline_.empty() ? write(Bytes(reply)) : pipeline_.push_reply(reply); }

void Session::write(Bytes reply) {
  server_.counters.output_bytes += reply.size();
  if (output_.empty() && reply.size() > kept_bytes)
    output_ = std::move(reply);
  else
    output_ += reply;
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
      if (verdict.error().code != ErrorCode::unauthenticated || guard.lacks_tls()) close_with({});
      return verdict;
    }
  if (auto valid = check_usage(invocation); !valid) return valid;
  const bool accesses_data = command->needs != Permission::login;
  if (accesses_data)
    if (auto granted =
            guard.check_again(method_for(command->needs == Permission::write), bucket_of(connection_.database));
        !granted)
      return granted;
  return (multi_.is_open() ? command->kind == Kind::exec : accesses_data) ? guard.check_limits(command->name)
                                                                          : Result<>();
}

/// Answers a command that is not run. The transaction that it belongs to will not run either.
void Session::reject(const Command* command, const Error& error) {
  const Kind kind = command != nullptr ? command->kind : Kind::local;
  if (error.code == ErrorCode::overloaded && command != nullptr && command->needs != Permission::read)
    pipeline_.refuse_writes();
  if (kind == Kind::exec) return end_multi(exec_aborted(error.message, multi_.queued()));
  if (kind == Kind::watch && error.code != ErrorCode::invalid) multi_.watch.failed = true;
  multi_.mark_failed();
  send(resp::error(error));
}

void Session::dispatch(Invocation&& invocation) {
  switch (invocation.command->kind) {
    case Kind::key:
    case Kind::eval:
    case Kind::evalsha: return start_single(std::move(invocation));
    case Kind::job: return start_job(invocation);
    case Kind::multi: multi_.begin(); return send(resp::ok);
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

void Session::dispatch_in_multi(Invocation&& invocation) {
  switch (invocation.command->kind) {
    case Kind::key:
    case Kind::eval:
    case Kind::evalsha:
    case Kind::local:
    case Kind::unwatch: return send(multi_.enqueue(std::move(invocation)));
    case Kind::exec: return exec();
    case Kind::discard: return end_multi(resp::ok);
    case Kind::multi: return send(resp::error("ERR", "MULTI calls can not be nested"));
    case Kind::watch: return send(resp::error("ERR", "WATCH inside MULTI is not allowed"));
    case Kind::quit: return close_with(resp::ok);
    case Kind::job:
      if (invocation.command->answer != nullptr) return send(multi_.enqueue(std::move(invocation)));
      [[fallthrough]];
    case Kind::login:
    case Kind::select:
      return reject(invocation.command, {ErrorCode::unsupported,
                                         fmt::format("'{}' is not allowed inside a transaction: send it before MULTI",
                                                     invocation.command->name)});
  }
}

void Session::start_job(const Invocation& invocation) {
  job_writes_ = invocation.command->needs == Permission::write;
  if (auto allowed = pipeline_.check_write(); job_writes_ && !allowed) return send(resp::error(allowed.error()));
  auto job = invocation.command->start(connection_, invocation.words);
  if (!job) return send(resp::error(job.error()));
  job_ = *std::move(job);
}

void Session::start_single(Invocation&& invocation) { pipeline_.push(std::move(invocation), parser_.empty()); }

// --- Transactions ---

void Session::watch(Invocation&& invocation) {
  const auto added = multi_.add_watch(Operands(invocation.words).subspan(1));
  if (added) return start_single(std::move(invocation));
  server_.inspect_reply("watch", added.error());
  send(added.error());
}

void Session::exec() {
  auto transaction = multi_.take();
  if (!transaction) return end_multi(transaction.error());
  pipeline_.push(*std::move(transaction), parser_.empty());
  multi_.reset();
}

void Session::end_multi(BytesView reply) {
  multi_.reset();
  send(reply);
}

// --- Closing ---

bool Session::on_end() {
  ended_ = true;
  return job_ || next_ || !pipeline_.empty() || !parser_.empty() || unread_bytes() > 0;
}

/// Clients reconnect when a connection closes, but hand an error to the application.
bool Session::wind_down() {
  if (!stop_began_) stop_began_ = server_.gateway.now();
  parse({});
  return !closing_;
}

void Session::refuse(const Error& error) {
  if (!closing_ && !abort(error)) write(resp::error(error));
}

/// Answers the waiting commands too: some clients resend a whole pipeline if any of its replies is missing.
void Session::on_shutdown() {
  const Error error{ErrorCode::not_ready, "this node has stopped: use another one"};
  if (closing_) return;
  abort(error);
  for (auto words = parser_.next(); words && !words->empty() && !output_full(); words = parser_.next())
    write(resp::error(error));
}

bool Session::abort(const Error& error) {
  const std::size_t before = output_.size();
  closing_ = true;
  pipeline_.abort(error);
  drain_pipeline();
  if (job_ || next_) write(next_ ? resp::error(error) : job_->error_reply(error));
  job_.reset();
  return output_.size() > before;
}

/// Closes once the earlier commands are answered.
void Session::close_with(BytesView reply) {
  send(reply);
  ended_ = true;
  parser_ = {};
}

}  // namespace

std::unique_ptr<Conversation> make_session(Server& server, const ChannelLimits& limits) {
  return std::make_unique<Session>(server, limits);
}

}  // namespace starling::gateway::redis
