#include "gateway/execute_once.hpp"

#include <utility>

#include "base/ensure.hpp"
#include "gateway/execute.hpp"
#include "gateway/large/commit.hpp"
#include "gateway/large/upload.hpp"
#include "gateway/tasks/batch.hpp"
#include "gateway/tasks/idempotent_write.hpp"

namespace starling::gateway {
namespace {

/// Runs the write of one key or range as an IdempotentWrite.
class IdempotentOperation final : public Task::State {
 public:
  IdempotentOperation(Task& task, Operation&& operation) : task_(task), operation_(std::move(operation)) {}

  void start() {
    if (operation_.streamed) return receive_value();
    std::visit(
        [this](const auto& action) {
          if constexpr (requires { terms_of(action, operation_.options); })
            begin(terms_of(action, operation_.options));
          else
            ensure(false, "only writes of data have idempotency keys");
        },
        operation_.action);
  }

 private:
  const IdempotencyKey& key() const { return operation_.idempotency_key.value(); }
  op::Put& put() { return std::get<op::Put>(operation_.action); }

  /// The value is part of the fingerprint, so all of it arrives first.
  void receive_value() {
    const std::size_t inline_max = task_.gateway().inline_bytes_max;
    const bool is_large = std::exchange(operation_.streamed, std::nullopt) > inline_max;
    if (is_large) return upload_value();
    task_.await_body(inline_max + 1, [this, inline_max] {
      if (task_.body_bytes() > inline_max) return upload_value();
      put().value = task_.take_body(task_.body_bytes());
      start();
    });
  }

  void upload_value() {
    // With a request id, the upload's entry gets a hash of the value.
    if (!key().is_request_id) task_.call().options.request_id = hash_for_new_writes(task_, key()) | 1;
    task_.divert_result(
        [this](Outcome&& outcome) { task_.fail(error_before_lookup(key(), std::get<port::Failure>(outcome).error)); });
    large::begin_upload(task_, put().key, {}, [this](const large::UploadToken& token) {
      large::read_open_entry(task_, token.upload, [this, token](format::large::Entry&& entry, Bytes&&) {
        task_.divert_result(nullptr);
        WriteTerms terms = terms_of(put(), operation_.options);
        terms.fingerprint = hash_words(terms.fingerprint, entry.fingerprint);
        terms.upload = format::large::encode(token.upload);
        operation_.action = op::UploadCommit{.token = token, .put = std::move(put())};
        begin(std::move(terms));
      });
    });
  }

  void begin(WriteTerms terms) {
    // The stated age does not include the time in which the value has arrived.
    if (operation_.options.retry_age_ms) operation_.options.delay_ms += (task_.gateway().now() - began_) / 1ms;
    const bool names_upload = std::holds_alternative<op::UploadCommit>(operation_.action) && terms.upload.empty();
    const auto finish = [this, names_upload](Outcome&& outcome) {
      // The node cannot tell whether two uploads have the same bytes, so a new key might write them twice.
      if (auto* conflict = std::get_if<Conflict>(&outcome); conflict && conflict->key_reused && names_upload)
        conflict->error.message =
            "this Idempotency-Key belongs to another upload or write, which may have stored the same value. This one "
            "wrote nothing: read the key before you write it again";
      task_.finish(std::move(outcome));
    };
    auto& attempt = task_.make<IdempotentWrite>(key(), std::move(terms), operation_.options, finish);
    attempt.begin([this, &attempt] { write(attempt); });
  }

  void write(IdempotentWrite& attempt) {
    task_.divert_result([&attempt](Outcome&& outcome) { attempt.end(std::move(outcome)); });
    if (std::holds_alternative<op::DeleteRange>(operation_.action) && attempt.is_retry())
      return task_.fail({ErrorCode::in_doubt,
                         "another attempt may have deleted a part of the range, and this one would also delete the "
                         "items written since: to delete all that is there now, use a new Idempotency-Key"});
    Options options = attempt.options();
    if (auto* atomic = std::get_if<op::Atomic>(&operation_.action)) {
      atomic->operation.request_id = options.request_id;
      atomic->operation.adjacent_ids_ms = options.adjacent_ids_ms;
      atomic->operation.retry_age_ms = options.retry_age_ms;
    } else if (auto* commit = std::get_if<op::UploadCommit>(&operation_.action)) {
      if (!attempt.upload().empty())
        commit->token.upload = format::large::decode_upload_id(attempt.upload());
      else if (shares_write_of_upload(*commit))
        options = operation_.options;
    }
    task_.call().options = options;
    execute(task_, std::move(operation_));
  }

  /// Returns whether large::write_once() makes this commit one write with all others of its upload, whatever their
  /// keys.
  bool shares_write_of_upload(const op::UploadCommit& commit) const {
    return operation_.options.request_id == 0 && !operation_.options.retry_age_ms && !commit.put.precondition;
  }

  Task& task_;
  Operation operation_;
  Instant began_ = task_.gateway().now();
};

}  // namespace

void execute_once(Task& task, Operation&& operation) {
  if (auto* batch = std::get_if<op::Batch>(&operation.action))
    return run_batch(task, std::move(*batch), operation.idempotency_key);
  task.make<IdempotentOperation>(std::move(operation)).start();
}

}  // namespace starling::gateway
