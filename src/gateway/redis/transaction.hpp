#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "gateway/redis/command_table.hpp"
#include "redis/encoding/collection.hpp"

namespace starling::gateway::redis {

/// One command, or the commands between MULTI and EXEC. Splits them by key, and makes one reply of the keys' replies.
class Transaction {
 public:
  /// What it does to one key.
  struct Part {
    ring::Key key;
    Bytes unit{};  ///< of a program
    std::size_t commands{};
    bool writes{};
    Bytes replies{};  ///< an item for each command; empty if the watched key has changed
  };

  Transaction(Connection& connection, Invocation&& invocation);
  /// Plans the commands of an EXEC, whose reply is an array.
  Transaction(Connection& connection, std::vector<Invocation> invocations);
  /// Lets it run only if the key has this version.
  void watch(const ring::Key& key, std::uint64_t version);

  std::vector<Part>& parts() { return parts_; }
  const std::vector<Part>& parts() const { return parts_; }
  std::optional<std::uint64_t> if_version() const { return if_version_; }
  bool writes() const { return writes_; }
  /// Returns whether it is a delete, a script or an EXEC, which may release a lock.
  bool may_release() const { return may_release_; }
  /// Returns whether its scripts without a key have taken too long together. It is then incomplete, and must not run.
  bool is_over_budget() const { return script_steps_ > 2 * ScriptBudget::steps_max; }
  /// Returns the reply of a script without a key that was refused. A transaction with one must not run.
  const std::optional<Bytes>& refusal() const { return refusal_; }
  std::string_view name() const { return is_exec() ? "exec" : only_command_->name; }
  std::size_t bytes() const { return bytes_; }

  /// Appends its reply. Requires the replies of all parts.
  void append_reply(Bytes& out) const;
  /// Returns the reply after a failure.
  Bytes failure_reply(const Error& error, bool may_have_written) const;

 private:
  /// Where a reply is among those of the parts.
  struct Place {
    std::size_t part{};
    std::size_t command{};
  };
  struct Step {
    Invocation invocation;
    std::vector<Place> places{};
  };

  bool is_exec() const { return only_command_ == nullptr; }
  void add_step(Invocation&& invocation);
  /// Plans a command without a step if its reply is that of its only key. Returns whether it has.
  bool plan_simple(const Invocation& invocation);
  Result<> plan(Step& step);
  Result<> plan_spread(Step& step, const std::vector<std::size_t>& positions);
  /// Runs a script that declares no key. Returns the key that it uses nevertheless, or else sets its reply.
  std::optional<Bytes> run_without_key(Invocation& invocation, std::span<const BytesView> words);
  Place add(ring::Key&& key, std::span<const BytesView> words, bool writes);
  Bytes reply_of_steps() const;
  Bytes reply_of(const Step& step, std::span<const Items> by_part) const;

  Connection& connection_;
  const Command* only_command_{};
  std::vector<Step> steps_;
  std::vector<Part> parts_;
  std::map<ring::Key, std::size_t> later_parts_;  ///< the indexes of all but the first
  std::optional<std::uint64_t> if_version_;
  std::optional<Bytes> refusal_;
  std::size_t bytes_{};
  std::uint64_t script_steps_{};
  bool may_release_{};
  bool writes_{};
};

}  // namespace starling::gateway::redis
