#include "sim/workloads/file_clients.hpp"

#include <algorithm>

#include <fmt/format.h>

#include "base/compression.hpp"
#include "gateway/large/sweep.hpp"

namespace starling::sim {

namespace {

namespace ops = gateway::op;

constexpr std::size_t file_count = 3;
constexpr std::size_t tiny_chunk_bytes = compressible_bytes_min;
constexpr std::size_t tiny_inline_bytes = 5 * tiny_chunk_bytes;
constexpr std::size_t file_bytes_max = 14 * tiny_chunk_bytes;
/// Every deadline of a request has passed by then.
constexpr Duration doubt_lasts = 5s;
constexpr std::uint64_t sweep_jump_ms = gateway::large::sweep_grace / 1ms + 1;

ring::Key file_key(std::size_t number) { return *ring::Key::make(FileClients::bucket, fmt::format("file{}", number)); }

}  // namespace

ring::Key FileClients::any_key(Random& random) { return file_key(random.below(file_count)); }

void FileClients::start(Instant until) {
  for (HostIndex host = 0; host < world_.hosts(); ++host) {
    world_.host(host).gateway()->chunk_bytes = tiny_chunk_bytes;
    world_.host(host).gateway()->inline_bytes_max = tiny_inline_bytes;
  }
  until_ = until;
  sweep_clock_ = world_.host(0).clock().wall();
  next_round();
}

void FileClients::next_round() {
  world_.agenda().after(1ms * (1 + random_.below(1000)), [this] {
    if (world_.now() >= *until_) return;
    const Instant since = world_.now() - doubt_lasts;
    if (last_doubt_ < since && was_prompt(since)) last_doubt_.reset();
    if (is_linked_)
      sweep_clock_ = Clock(world_.agenda()).wall();
    else if (!last_doubt_ && clock_holds_ == 0)
      sweep_clock_.unix_ms += sweep_jump_ms;
    is_urgent_round_ = sweeps_urgently && clock_holds_ == 0 && random_.chance(1, 3);
    for (std::uint64_t actions = 1 + random_.below(3); actions > 0; --actions) act();
  });
}

void FileClients::act() {
  const ring::Key key = any_key(random_);
  const std::uint64_t drawn = random_.below(10);
  if (drawn < 2) return submit("kv.put", ops::Put{.key = key, .read_first = true}, {}, new_value(key, file_bytes_max));
  if (drawn < 4) return upload(key);
  if (drawn < 5) return write_batch();
  if (drawn < 6 || is_urgent_round_) return sweep();
  read_all();
}

/// Runs an operation at a random host. Calls `next` unless the connection broke.
void FileClients::submit(std::string_view method, gateway::Action action, Next next, std::optional<Bytes> body) {
  HostIndex host = random_.below(world_.hosts());
  while (!world_.in_service(host)) host = (host + 1) % world_.hosts();
  const bool writes_key =
      world_.host(host).up() && gateway::method_named(method).effect == protocol::Effect::by_request_id;
  auto done = [this, writes_key, then = std::move(next)](std::optional<Results> results) {
    const auto note = [&](const gateway::Outcome& outcome) {
      const auto* failure = std::get_if<port::Failure>(&outcome);
      if (failure == nullptr) return;
      if (failure->error.code != ErrorCode::not_found) last_failure_ = failure->error.message;
      if (writes_key && failure->error.code == ErrorCode::in_doubt) on_write_in_doubt();
    };
    if (results) {
      note(results->outcome);
      for (const auto& [index, part] : results->parts) note(part);
      if (then) then(*results);
    } else {
      note(port::Failure{{ErrorCode::in_doubt, "the connection broke"}});
    }
    if (--running_ == 0) next_round();
  };
  ++running_;
  gateway::Operation operation{&gateway::method_named(method), {}, std::move(action)};
  if (body) operation.streamed = random_.chance(1, 2) ? body->size() : 0;
  call(world_.host(host), std::move(operation), std::move(done), body.value_or(""));
}

/// Sends some chunks and, whatever became of them, asks another host where to resume.
void FileClients::upload(const ring::Key& key) {
  submit("kv.upload_begin", ops::UploadBegin{key}, [this](Results& begun) {
    const auto* progress = std::get_if<gateway::Progress>(&begun.outcome);
    if (progress == nullptr) return;
    const auto token = progress->token;
    const Bytes value = new_value(token.key, file_bytes_max);
    submit("kv.upload_write", ops::UploadWrite{token, value.substr(0, tiny_chunk_bytes * random_.below(10))},
           [=, this](Results&) {
             if (random_.chance(1, 8)) return;  // abandoned
             if (random_.chance(1, 8)) submit("kv.upload_abort", ops::UploadAbort{token});
             submit("kv.upload_find", ops::UploadFind{token}, [=, this](Results& found) {
               if (const auto* end = std::get_if<gateway::Progress>(&found.outcome)) resume(end->token, value);
             });
           });
  });
}

void FileClients::resume(const gateway::large::UploadToken& token, const Bytes& value) {
  if (token.bytes == value.size())
    return submit("kv.upload_commit", ops::UploadCommit{token, {.key = {}, .read_first = random_.chance(3, 4)}});
  submit("kv.upload_write", ops::UploadWrite{token, value.substr(token.bytes)}, [this, value](Results& written) {
    if (const auto* end = std::get_if<gateway::Progress>(&written.outcome)) resume(end->token, value);
  });
}

void FileClients::write_batch() {
  ops::Batch batch;
  for (std::size_t number = random_.below(file_count); number < file_count; ++number)
    batch.items.emplace_back(ops::Put{.key = file_key(number),
                                      .value = new_value(file_key(number), tiny_chunk_bytes),
                                      .tombstone = random_.chance(1, 3),
                                      .read_first = random_.chance(1, 2)});
  submit("kv.mput", std::move(batch));
}

void FileClients::read_all() {
  ops::Batch batch;
  for (std::size_t number = 0; number < file_count; ++number) batch.items.emplace_back(ops::Get{file_key(number)});
  submit("kv.mget", std::move(batch), [this](Results& results) {
    const auto* failure = std::get_if<port::Failure>(&results.outcome);
    const bool is_refused = failure != nullptr && failure->error.code == ErrorCode::overloaded;
    if (results.parts.size() != (is_refused ? 0 : file_count))
      verdict_.report("whole values", 0, "a batch lost the outcome of an item");
    for (const auto& [index, part] : results.parts)
      if (const auto* read = std::get_if<port::GetReply>(&part))
        for (const Bytes& stored : read->values) check(file_key(index), stored);
  });
}

void FileClients::check(const ring::Key& key, const Bytes& stored) {
  const auto manifest = format::large::manifest_in(stored);
  if (!manifest) {
    verdict_.coverage.judge("whole values");
    if (!written_->contains({key, stored}))
      verdict_.report("whole values", 0, fmt::format("{} has {} bytes that nobody wrote", key.key(), stored.size()));
    return;
  }
  submit("kv.read", ops::Read{*manifest, 0, manifest->bytes, random_.chance(1, 2)}, [=, this](Results& results) {
    if (const auto* failure = std::get_if<port::Failure>(&results.outcome)) {
      if (failure->error.code == ErrorCode::not_found) report_unreadable(key, manifest->bytes, "chunks of it are gone");
      return;
    }
    Bytes value = std::get<gateway::Data>(results.outcome).bytes;
    for (const auto& [index, part] : results.parts) value += std::get<gateway::Data>(part).bytes;
    ++counts_.downloads;
    check(key, value);
  });
}

/// A replica that answers after it lost acknowledged writes breaks the overlap of quorums, for chunks as for any key.
void FileClients::report_unreadable(const ring::Key& key, std::optional<std::size_t> bytes, const std::string& why) {
  for (const auto& [written, began] : *written_)
    for (const Loss& loss : world_.losses())
      if (written.first == key && bytes.value_or(written.second.size()) == written.second.size() &&
          loss.may_go_unnoticed() && began <= loss.until)
        return verdict_.coverage.excuse("whole values", Exemption::unnoticed_rollback);
  verdict_.report("whole values", 0, fmt::format("{} is visible, but {}", key.key(), why));
}

void FileClients::sweep() {
  submit("uploads.sweep",
         ops::Sweep{sweep_clock_, is_urgent_round_ ? ops::Sweep::Mode::urgent : ops::Sweep::Mode::scheduled},
         [this](Results& results) { counts_.swept += std::get<gateway::Done>(results.outcome).count; });
}

Bytes FileClients::new_value(const ring::Key& key, std::size_t bytes_max) {
  Bytes value(random_.below(bytes_max + 1), '\0');
  if (random_.chance(1, 4)) value.resize(value.size() / tiny_chunk_bytes * tiny_chunk_bytes);
  const std::uint64_t alphabet = random_.chance(1, 4) ? 256 : 2;  // most values are compressible
  for (char& byte : value) byte = static_cast<char>('a' + random_.below(alphabet));
  written_->try_emplace({key, value}, world_.now());
  return value;
}

void FileClients::drain() {
  const auto idle = [this] {
    if (running_ > 0) world_.start_all();
    return running_ == 0;
  };
  if (!world_.run_until(idle, 30min)) verdict_.report("liveness", 0, "an operation of several steps never ends");
}

void FileClients::verify() {
  if (!until_) return;
  for (int pass = 0; pass < 2; ++pass) {
    sweep_clock_.unix_ms += gateway::large::upload_lifetime / 1ms + sweep_jump_ms;
    sweep();
    drain();
  }
  for (int attempt = 0; attempt == 0 || (attempt < 30 && !last_failure_.empty()); ++attempt) {
    world_.run_for(attempt * 100ms);
    last_failure_.clear();
    read_all();
    drain();
  }
  if (!last_failure_.empty()) verdict_.report("whole values", 0, "a value stays unreadable: " + last_failure_);
}

}  // namespace starling::sim
