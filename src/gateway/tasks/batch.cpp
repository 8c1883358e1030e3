#include "gateway/tasks/batch.hpp"

#include <algorithm>
#include <map>
#include <variant>
#include <vector>

#include <fmt/format.h>

#include "base/planted.hpp"
#include "base/request_name.hpp"
#include "gateway/guard/guard.hpp"
#include "gateway/tasks/atomic_items.hpp"
#include "gateway/tasks/idempotent_write.hpp"
#include "gateway/tasks/other_kind.hpp"
#include "gateway/tasks/requests.hpp"

namespace starling::gateway {

namespace {

port::ClientReply reply_of_item(Outcome&& outcome) {
  if (auto* written = std::get_if<port::PutReply>(&outcome)) return std::move(*written);
  if (auto* conflict = std::get_if<Conflict>(&outcome)) return port::Failure{std::move(conflict->error)};
  return std::get<port::Failure>(std::move(outcome));
}

class BatchRun final : public Task::State {
 public:
  BatchRun(Task& task, op::Batch batch, const std::optional<IdempotencyKey>& key)
      : task_(task), items_(std::move(batch.items)), key_(key) {}

  void begin() {
    if (!awaits_admission_ || task_.announce(items_.size() - 1)) advance();
  }

 private:
  static constexpr std::size_t window_max = 32;

  void advance() {
    for (; next_ < items_.size(); ++next_) {
      const auto* put = std::get_if<op::Put>(&items_[next_]);
      const bool reads = put == nullptr || key_ || reads_first(*put) || (put->tombstone && !put->context);
      if (reads && running_ > 0 && (running_ >= window_ || !task_.may_read())) return;
      if (running_ > 0 && (awaits_admission_ || task_.guard().share().is_paced())) return;
      // The steps before an idempotent write must not change the order of two writes of one key.
      if (key_ && put != nullptr && running_ > 0 && writes_of_key_.contains(put->key.token)) return;
      start(next_);
    }
    if (running_ == 0) task_.finish(Done{});
  }

  void start(std::size_t index) {
    auto* get = std::get_if<op::Get>(&items_[index]);
    Result<> allowed =
        get != nullptr ? task_.admit_output(task_.gateway().budget.known_size(get->key.token)) : Result<>();
    // Otherwise a batch could wait for one timeout after another.
    if (timeouts_ >= window_max)
      allowed =
          fail(ErrorCode::timed_out, "earlier items of the batch timed out, and this one was not tried: send it again");
    if (const auto* put = std::get_if<op::Put>(&items_[index]);
        put != nullptr && put->sibling && is_atomic_item(task_.gateway(), put->key))
      allowed = fail(ErrorCode::invalid, "an atomic item has one value, and this one has several: send one");
    if (!allowed) return void(task_.emit(index, port::Failure{allowed.error()}));

    ++running_;
    if (get != nullptr) {
      const bool checks = checks_other_kind(task_.gateway(), *get, task_.options());
      apply_options(*get, task_.options());
      return send_checking(task_, task_.signs() ? op::Get(*get) : std::move(*get), checks, completion(index));
    }
    if (key_) return write_once(index, *key_);
    write(index, options_of(index), completion(index));
  }

  /// Gives each item its own request id, which is the same when the batch is repeated, and single-use if the
  /// batch's is.
  Options options_of(std::size_t index) const {
    Options options = task_.options();
    if (options.request_id != 0) {
      const std::uint64_t own = request_of_words(fmt::format("{}/{}", options.request_id, index));
      options.request_id = names_single_write(options.request_id) ? single_write | own >> 12 : own;
    }
    return options;
  }

  void write(std::size_t index, const Options& options, Then<port::ClientReply&&> then) {
    auto& put = std::get<op::Put>(items_[index]);
    if (!reads_first(put)) return send(put, options, std::move(then));
    read_for_write(task_, put, [this, &put, options, then](port::ClientReply&& reply) {
      auto* read = std::get_if<port::GetReply>(&reply);
      if (read == nullptr) return then(std::move(reply));
      put.context = std::move(read->context);
      send(put, options, then);
    });
  }

  void send(op::Put& put, const Options& options, Then<port::ClientReply&&> then) {
    const bool checks = checks_other_kind(task_.gateway(), put, options);
    send_checking(task_, put_request(task_.gateway(), std::move(put), options), checks, std::move(then));
  }

  /// Names the item by its key and not by its index, so that a client may repeat only the items that have failed.
  void write_once(std::size_t index, const IdempotencyKey& key) {
    WriteTerms terms = terms_of(std::get<op::Put>(items_[index]), task_.options());
    terms.part = writes_of_key_[terms.key.token]++;
    // Other items are emitted while this one stores its answer.
    const auto other_kind = std::make_shared<std::string_view>();
    const auto done = [this, index, other_kind](Outcome&& outcome) {
      task_.call().other_kind = *other_kind;
      complete(index, reply_of_item(std::move(outcome)));
    };
    auto& attempt = task_.make<IdempotentWrite>(key, std::move(terms), options_of(index), done);
    attempt.begin([this, index, other_kind, &attempt] {
      write(index, attempt.options(), [this, other_kind, &attempt](port::ClientReply&& reply) {
        *other_kind = std::exchange(task_.call().other_kind, {});
        attempt.end(std::visit([](auto& one) { return Outcome(std::move(one)); }, reply));
      });
    });
  }

  Then<port::ClientReply&&> completion(std::size_t index) {
    return [this, index](port::ClientReply&& reply) { complete(index, std::move(reply)); };
  }

  void complete(std::size_t index, port::ClientReply&& reply) {
    const bool was_first = std::exchange(awaits_admission_, false) && index == 0;
    if (const auto* failure = std::get_if<port::Failure>(&reply)) {
      if (was_first && failure->error.code == ErrorCode::overloaded) return task_.fail(failure->error);
      timeouts_ += failure->error.code == ErrorCode::timed_out || failure->error.code == ErrorCode::in_doubt;
    }
    --running_;
    window_ = std::min(window_ + 8, window_max);
    const auto* get = task_.signs() ? std::get_if<op::Get>(&items_[index]) : nullptr;
    task_.emit(index, std::move(reply), get != nullptr ? BytesView(get->key.bytes) : BytesView());
    advance();
  }

  Task& task_;
  std::vector<std::variant<op::Get, op::Put>> items_;
  std::optional<IdempotencyKey> key_;
  std::map<Token, std::uint64_t> writes_of_key_;  ///< counted only with `key_`
  std::size_t next_ = 0;
  std::size_t running_ = 0;
  std::size_t window_ = 8;  ///< grows once replies have shown the size of the values
  std::size_t timeouts_ = 0;
  /// A busy node admits or refuses the whole batch with its first item. To refuse each costs as much as to serve it.
  bool awaits_admission_ = items_.size() > 1 && task_.gateway().free_requests <= 0 &&
                           !planted(Bug::items_admitted_singly);
};

}  // namespace

void run_batch(Task& task, op::Batch batch, const std::optional<IdempotencyKey>& key) {
  task.make<BatchRun>(std::move(batch), key).begin();
}

}  // namespace starling::gateway
