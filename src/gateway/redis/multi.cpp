#include "gateway/redis/multi.hpp"

#include <utility>

#include <fmt/format.h>

#include "redis/encoding/refusals.hpp"

namespace starling::gateway::redis {

namespace {

/// Uses the prefix of Redis Cluster. phpredis raises that at once, whereas it ignores ERR and then hangs on EXECABORT.
Bytes keys_refused(std::string_view cause) {
  return resp::error("CROSSSLOT", fmt::format("the transaction will not run, because {}", cause));
}

}  // namespace

/// A client may send WATCH and EXEC in one pipeline, so a failed WATCH must fail the EXEC.
Multi::OrReply<> Multi::add_watch(Operands names) {
  for (const Bytes& name : names) {
    auto key = connection_.key(name);
    if (!key || (watch.key && *watch.key != *key)) {
      watch.failed = true;
      return std::unexpected(key ? keys_refused(refusal::second_key) : resp::error(key.error()));
    }
    watch.key = *std::move(key);
  }
  return {};
}

Bytes Multi::enqueue(Invocation invocation) {
  constexpr const char* queued = "+QUEUED\r\n";
  // An application that has caught the first refusal may not know that it is still inside MULTI.
  if (queue_->failed) return queue_->key_refusal.empty() ? queued : keys_refused(queue_->key_refusal);
  queue_->words += invocation.words.size();
  for (const Bytes& word : invocation.words) queue_->bytes += word.size();
  if (queue_->bytes > command_bytes_max || queue_->words > command_words_max) {
    mark_failed();
    return resp::error({ErrorCode::unsupported, fmt::format("a transaction has at most {} MiB and {} words: split it",
                                                            command_bytes_max >> 20, command_words_max)});
  }
  if (const auto allowed = check_keys(invocation); !allowed) {
    mark_failed();
    connection_.server.inspect_reply(invocation.command->name, allowed.error());
    return allowed.error();
  }
  queue_->invocations.push_back(std::move(invocation));
  return queued;
}

/// Passes a command whose own error belongs in the reply of EXEC.
Multi::OrReply<> Multi::check_keys(const Invocation& invocation) {
  const auto& [command, words, reply] = invocation;
  if (command->key == nullptr || !reply.empty()) return {};
  const auto positions = key_positions(*command->key, words);
  if (!positions)
    return refusal::is_refusal(positions.error()) ? std::unexpected(resp::error(positions.error())) : OrReply<>();
  std::string_view& cause = queue_->key_refusal;
  for (const std::size_t at : *positions) {
    if (command->key->spread == KeyCommand::Spread::refused && words[at] != words[positions->front()])
      cause = refusal::second_key;
    const auto key = connection_.key(words[at]);
    if (!key) return std::unexpected(resp::error(key.error()));
    if (!cause.empty()) continue;
    if (!queue_->key) queue_->key = watch.key.value_or(*key);
    if (*key != *queue_->key) cause = several_keys_refusal();
  }
  return cause.empty() ? OrReply<>() : std::unexpected(keys_refused(cause));
}

std::string_view Multi::several_keys_refusal() const {
  if (watch.key) return refusal::second_key;
  return connection_.server.settings.multi_per_key ? std::string_view() : refusal::multi_key;
}

void Multi::mark_failed() {
  if (queue_) queue_ = Queue{.failed = true, .key_refusal = queue_->key_refusal};
}

Multi::OrReply<Transaction> Multi::take() {
  const std::size_t commands = queued();
  const auto aborted = [&](std::string_view reason) { return std::unexpected(exec_aborted(reason, commands)); };
  if (!queue_->key_refusal.empty()) return aborted(queue_->key_refusal);
  if (queue_->failed)
    return std::unexpected(resp::error("EXECABORT", "Transaction discarded because of previous errors."));
  if (watch.failed) return aborted("an earlier WATCH failed");
  Transaction transaction(connection_, std::move(queue_->invocations));
  if (transaction.is_over_budget()) return aborted("its scripts take too many steps together: split it");
  if (const auto& refused = transaction.refusal()) {
    connection_.server.inspect_reply("exec", *refused);
    return std::unexpected(resp::errors(*refused, commands));
  }
  if (watch.key) transaction.watch(*watch.key, watch.version.value());
  // A script that declares no key shows its key only when it runs.
  if (const auto cause = several_keys_refusal(); transaction.parts().size() > 1 && !cause.empty()) {
    connection_.server.inspect_reply("exec", exec_aborted(cause, 0));
    return aborted(cause);
  }
  if (watch.changed) return std::unexpected(resp::null_array(connection_.version));
  return transaction;
}

void Multi::reset() {
  queue_.reset();
  watch = {};
}

Bytes exec_aborted(std::string_view reason, std::size_t commands) {
  return resp::errors(resp::error("EXECABORT", fmt::format("Transaction discarded because of: {}", reason)), commands);
}

}  // namespace starling::gateway::redis
