#include "gateway/redis/scripts.hpp"

#include <algorithm>
#include <utility>

#include "base/hash.hpp"
#include "gateway/redis/listing.hpp"
#include "redis/encoding/refusals.hpp"
#include "redis/lua/script.hpp"

namespace starling::gateway::redis {

namespace {

constexpr BytesView script_bucket = "redis-scripts";
constexpr std::size_t script_name_bytes = 40;
/// Applications may generate scripts without end, so only a writer's SCRIPT LOAD stores one for good.
constexpr std::uint64_t script_ttl_ms = std::uint64_t{24} * 60 * 60 * 1000;
/// The session has checked the permission for the selected database, which stands for that bucket.
constexpr Method script_method{.name = "script", .permission = Permission::login};

ring::Key script_key(BytesView name) { return ring::Key::make_atomic(script_bucket, name).value(); }

wire::AtomicOperation put_script(BytesView source, bool for_good) {
  wire::AtomicOperation put{
      .kind = wire::AtomicOperation::Kind::put, .value = Bytes(source), .ttl_ms = for_good ? 0 : script_ttl_ms};
  if (!for_good) put.if_version = 0;
  return put;
}

/// Fails if the script does not compile, or the node has no steps left to find out.
Result<> check_within_budget(Server& server, BytesView source) {
  server.budget.refill(server.gateway.now());
  const auto grant = server.budget.grant(hash64(source));
  const std::int64_t granted = std::min<std::int64_t>(grant.steps, compile_steps_max);
  std::int64_t steps_left = granted;
  auto valid = check_script(source, steps_left);
  server.budget.spend(grant, granted - steps_left, steps_left < 0);
  if (steps_left < 0 && granted < compile_steps_max)
    return fail(ErrorCode::overloaded, std::string(refusal::busy) + ", and did not load this one: try again");
  return valid;
}

class Load final : public Job {
 public:
  Load(Connection& connection, BytesView source) : Job(connection, &script_method), name_(script_name(source)) {
    connection.server.scripts.add(name_, source);
    put_ = put_script(source, connection.channel.guard().may_write(bucket_of(connection.database)));
  }

 private:
  void advance() override {
    if (put_) submit(script_key(name_), *std::exchange(put_, std::nullopt), [](port::AtomicReply&) {});
  }
  Bytes reply() override { return resp::bulk(name_); }

  Bytes name_;
  std::optional<wire::AtomicOperation> put_;
};

class Exists : public Job {
 public:
  Exists(Connection& connection, Words names)
      : Job(connection, &script_method), found_(names.size()), names_(std::move(names)) {}

 protected:
  std::vector<bool> found_;

 private:
  void advance() final {
    ScriptCache& cache = connection_.server.scripts;
    for (; asked_ < names_.size() && may_submit(); ++asked_) {
      const Bytes name = lowercase(names_[asked_]);
      found_[asked_] = cache.find(name) != nullptr;
      if (found_[asked_] || name.size() != script_name_bytes) continue;
      submit(script_key(name), {}, [this, &cache, name, index = asked_](port::AtomicReply& stored) {
        found_[index] = stored.found() && script_name(stored.value) == name;
        if (found_[index]) cache.add(name, stored.value);
      });
    }
  }

  Bytes reply() override {
    Bytes out = resp::array(found_.size());
    for (const bool found : found_) out += resp::integer(found);
    return out;
  }

  Words names_;
  std::size_t asked_{};
};

class Fetch final : public Exists {
 public:
  using Exists::Exists;

 private:
  Bytes reply() override {
    return found_[0] ? Bytes() : resp::error("NOSCRIPT", "No matching script. Please use EVAL.");
  }
};

/// No script runs long enough to be killed.
class Kill final : public Job {
 public:
  using Job::Job;

 private:
  void advance() override {}
  Bytes reply() override { return resp::error("NOTBUSY", "No scripts in execution right now."); }
};

}  // namespace

Result<std::unique_ptr<Job>> manage_scripts(Connection& connection, const Words& words) {
  const Bytes subcommand = lowercase(words[1]);
  if (subcommand == "exists" && words.size() > 2)
    return std::make_unique<Exists>(connection, Words(words.begin() + 2, words.end()));
  if (subcommand == "kill" && words.size() == 2) return std::make_unique<Kill>(connection);
  if (subcommand == "load" && words.size() == 3) {
    if (auto valid = check_within_budget(connection.server, words[2]); !valid) return std::unexpected(valid.error());
    return std::make_unique<Load>(connection, words[2]);
  }
  if (subcommand != "flush") return unknown_subcommand(words, "SCRIPT LOAD, EXISTS, FLUSH and KILL");
  auto allowed = check_flush_mode(Operands(words).subspan(2));
  if (allowed) allowed = connection.channel.guard().check_again(method_for(true), bucket_of(connection.database));
  if (!allowed) return std::unexpected(allowed.error());
  connection.server.scripts = {};
  return flush_bucket(connection, script_bucket, script_method);
}

std::unique_ptr<Job> fetch_script(Connection& connection, BytesView name) {
  return std::make_unique<Fetch>(connection, Words{Bytes(name)});
}

void remember_script(Connection& connection, BytesView source) {
  const Bytes name = script_name(source);
  if (connection.server.scripts.find(name) != nullptr || !check_within_budget(connection.server, source)) return;
  connection.server.scripts.add(name, source);
  connection.channel.submit({&script_method, {}, op::Atomic{script_key(name), put_script(source, false)}}, no_tag);
}

}  // namespace starling::gateway::redis
