#include "gateway/tasks/batch.hpp"

#include <algorithm>
#include <variant>
#include <vector>

#include <fmt/format.h>

#include "base/request_name.hpp"
#include "gateway/guard/guard.hpp"
#include "gateway/tasks/atomic_items.hpp"
#include "gateway/tasks/other_kind.hpp"
#include "gateway/tasks/requests.hpp"

namespace starling::gateway {

namespace {

class BatchRun final : public Task::State {
 public:
  BatchRun(Task& task, op::Batch batch) : task_(task), items_(std::move(batch.items)) {}

  void advance() {
    for (; next_ < items_.size(); ++next_) {
      const auto* put = std::get_if<op::Put>(&items_[next_]);
      const bool reads = put == nullptr || reads_first(*put) || (put->tombstone && !put->context);
      if (reads && running_ > 0 && (running_ >= window_ || !task_.may_read())) return;
      if (running_ > 0 && task_.guard().share().is_paced()) return;
      start(next_);
    }
    if (running_ == 0) task_.finish(Done{});
  }

 private:
  static constexpr std::size_t window_max = 32;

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
      return send(index, task_.signs() ? op::Get(*get) : std::move(*get), checks);
    }
    auto& put = std::get<op::Put>(items_[index]);
    if (!reads_first(put)) return write(index);
    read_for_write(task_, put, [this, index, &put](port::ClientReply&& reply) {
      auto* read = std::get_if<port::GetReply>(&reply);
      if (read == nullptr) return complete(index, std::move(reply));
      put.context = std::move(read->context);
      write(index);
    });
  }

  /// Gives each item its own request id, which is the same when the batch is repeated, and single-use if the
  /// batch's is.
  void write(std::size_t index) {
    Options options = task_.options();
    if (options.request_id != 0) {
      const std::uint64_t own = request_of_words(fmt::format("{}/{}", options.request_id, index));
      options.request_id = names_single_write(options.request_id) ? single_write | own >> 12 : own;
    }
    auto& put = std::get<op::Put>(items_[index]);
    const bool checks = checks_other_kind(task_.gateway(), put, options);
    send(index, put_request(task_.gateway(), std::move(put), options), checks);
  }

  void send(std::size_t index, port::ClientRequest request, bool checks) {
    send_checking(task_, std::move(request), checks,
                  [this, index](port::ClientReply&& reply) { complete(index, std::move(reply)); });
  }

  void complete(std::size_t index, port::ClientReply&& reply) {
    if (const auto* failure = std::get_if<port::Failure>(&reply))
      timeouts_ += failure->error.code == ErrorCode::timed_out || failure->error.code == ErrorCode::in_doubt;
    --running_;
    window_ = std::min(window_ + 8, window_max);
    const auto* get = task_.signs() ? std::get_if<op::Get>(&items_[index]) : nullptr;
    task_.emit(index, std::move(reply), get != nullptr ? BytesView(get->key.bytes) : BytesView());
    advance();
  }

  Task& task_;
  std::vector<std::variant<op::Get, op::Put>> items_;
  std::size_t next_ = 0;
  std::size_t running_ = 0;
  std::size_t window_ = 8;  ///< grows once replies have shown the size of the values
  std::size_t timeouts_ = 0;
};

}  // namespace

void run_batch(Task& task, op::Batch batch) { task.make<BatchRun>(std::move(batch)).advance(); }

}  // namespace starling::gateway
