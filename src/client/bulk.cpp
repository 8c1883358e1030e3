#include "starling/bulk.hpp"

#include <mutex>

#include "client/transfer.hpp"
#include "client/window.hpp"

namespace starling::api::of_client {
namespace {

constexpr std::size_t writes_at_once = 1000;
/// The window begins at this size, and returns to it while writes are slow. Under a rate limit, more would time out.
constexpr std::size_t slow_writes_at_once = 64;
constexpr Duration slow_bulk_write = 1s;

}  // namespace

struct BulkWriter::State {
  using Write = void (Client::*)(std::string_view, std::string_view, const WriteOptions&, Callback<Written>);

  State(Client& client_given, const Background& background_given, WriteOptions options_given, std::size_t bytes_max)
      : client(client_given),
        background(background_given),
        options(std::move(options_given)),
        window(std::min(slow_writes_at_once, background.options().calls_max), bytes_max) {
    options.timeout = stall_timeout(options.timeout);
  }

  void write(Write how, std::string_view key, std::string_view value) {
    run(key, key.size() + value.size(), [&](auto done) { (client.*how)(key, value, options, std::move(done)); });
  }

  void run(std::string_view key, std::size_t bytes, const auto& start) {
    if (background.on_own_thread()) return record(std::string(key), Result<void>(would_wait_for_itself()));
    window.enter(bytes);
    start([this, bytes, name = std::string(key), began = Loop::now()](auto written) mutable -> void {
      this->record(std::move(name), std::move(written));
      const std::size_t wanted = Loop::now() - began < slow_bulk_write ? writes_at_once : slow_writes_at_once;
      window.resize_toward(std::min(wanted, background.options().calls_max));
      window.leave(bytes);
    });
  }

  void record(std::string key, auto written) {
    const std::lock_guard lock(mutex);
    if (written) {
      ++report.done;
      return;
    }
    auto& list = written.error().outcome == Outcome::in_doubt ? report.in_doubt : report.failed;
    list.push_back({std::move(key), std::move(written).error()});
  }

  Client& client;
  const Background& background;
  WriteOptions options;
  Window window;
  mutable std::mutex mutex;
  Report report;  ///< under the mutex
};

BulkWriter::BulkWriter(Client& client, WriteOptions options, std::size_t bytes_max)
    : state_(std::make_unique<State>(client, client.impl_->background, std::move(options), bytes_max)) {}
BulkWriter::~BulkWriter() { state_->window.wait_until_empty(); }

void BulkWriter::set(std::string_view key, std::string_view value) { state_->write(&Client::set, key, value); }
void BulkWriter::put(std::string_view key, std::string_view value) { state_->write(&Client::put, key, value); }
void BulkWriter::set(const Collection& collection, std::string_view key, std::string_view value) {
  state_->run(key, key.size() + value.size(),
              [&](auto done) { collection.set(key, value, state_->options, std::move(done)); });
}
void BulkWriter::put(const Collection& collection, std::string_view key, std::string_view value) {
  state_->run(key, key.size() + value.size(),
              [&](auto done) { collection.put(key, value, state_->options, std::move(done)); });
}
void BulkWriter::run(std::string_view key, std::size_t bytes, const std::function<void(Completion)>& start) {
  state_->run(key, bytes, start);
}

BulkWriter::Progress BulkWriter::progress() const {
  const std::lock_guard lock(state_->mutex);
  return {state_->report.done, state_->report.failed.size(), state_->report.in_doubt.size(), state_->window.calls()};
}

BulkWriter::Report BulkWriter::finish() {
  state_->window.wait_until_empty();
  const std::lock_guard lock(state_->mutex);
  return std::exchange(state_->report, {});
}

}  // namespace starling::api::of_client
