#include "sites/homes/page_writer.hpp"

#include <map>
#include <optional>
#include <set>
#include <utility>

#include "base/hash.hpp"
#include "base/planted.hpp"

namespace starling::sites::homes {

namespace {

constexpr std::uint32_t listed_names_max = 1000;
constexpr int write_attempts_max = 5;

class PageWriter : public std::enable_shared_from_this<PageWriter> {
 public:
  PageWriter(Runner& runner, std::shared_ptr<const PageContext> context, PartitionId partition, Suspicion suspicion,
             Callback<PageWritten> then)
      : runner_(runner),
        context_(std::move(context)),
        partition_(partition),
        suspicion_(suspicion),
        then_(std::move(then)) {}

  void start(wire::PartitionChanges page, const Bytes& compared_to) {
    if (!page.reached.empty()) last_ = ring::Key{page.reached, ring::token_of(page.reached)};
    for (wire::Change& change : page.changes) {
      if (page.first_pass && change.deleted)
        deleted_.insert(std::move(change.key));  // the listing finds the key if it is here
      else
        add(std::move(change));
    }
    if (error_ || !page.first_pass || planted(Bug::copy_keeps_extras)) return write_more();
    // A listing at a majority could miss a failed proposal, which a later read may choose.
    const auto replicas = runner_.ring().preference_list(partition_);
    open_ = replicas.size();
    spare_replicas_ = (replicas.size() - 1) / 2;
    for (const NodeId replica : replicas) list(replica, compared_to);
  }

 private:
  /// Queues a write, unless the key has one.
  void add(wire::Change change) {
    auto key = ring::Key::from_bytes(std::move(change.key));
    const bool has_state = change.deleted || (change.values.size() == 1 && change.version != 0);
    if (!key || !ring::is_register(key->kind) || !has_state) {
      error_ = Error{ErrorCode::malformed, "the home has sent a malformed atomic key"};
    } else if (context_->selection.contains(key->bucket())) {
      queued_.try_emplace(*std::move(key), std::move(change));
    }
  }

  bool is_beyond_page(const Bytes& name) const { return last_ && *last_ < ring::Key{name, ring::token_of(name)}; }

  void list(NodeId replica, const Bytes& after) {
    const wire::NameSearch search{.partition = partition_,
                                  .version = runner_.ring().version(partition_),
                                  .since = {},
                                  .after = after,
                                  .names_max = listed_names_max};
    runner_.ask(replica, wire::FindNames{{search}, context_->selection.filter()},
                std::bind_front(&PageWriter::on_names, shared_from_this(), replica));
  }

  void on_names(NodeId replica, Result<wire::FindNamesReply> reply) {
    if (reply && reply->partitions.size() == 1 && !reply->partitions[0].error) {
      wire::FoundNames& found = reply->partitions[0];
      suspicion_.swept_max = std::max(suspicion_.swept_max, reply->highest_round);
      for (Bytes& name : found.keys)
        if (!is_beyond_page(name)) add({.key = std::move(name), .deleted = true});
      if (!found.complete_to.empty() && !is_beyond_page(found.complete_to)) return list(replica, found.complete_to);
    } else if (++missed_replicas_ > spare_replicas_) {
      error_ = Error{ErrorCode::unavailable, "too few replicas at this site answer"};
    }
    if (--open_ == 0) write_more();
  }

  void write_more() {
    for (; !error_ && !queued_.empty() && open_ < context_->writes_max; ++open_) {
      auto next = queued_.extract(queued_.begin());
      replace(std::make_shared<port::AtomicRequest>(copy_of(next.key(), std::move(next.mapped()))));
    }
    if (open_ > 0) return;
    if (discarded_ > 0) log_discarded(runner_, discarded_);
    if (error_) return then_(std::unexpected(*error_));
    then_(PageWritten{missed_replicas_ > 0});
  }

  port::AtomicRequest copy_of(const ring::Key& key, wire::Change change) const {
    wire::AtomicOperation copy{.kind = wire::AtomicOperation::Kind::copy,
                               .ttl_ms = 0,
                               .request_id = hash_words(context_->session, context_->sequence) | 1,
                               .session = context_->session,
                               .sequence = context_->sequence,
                               .receipts = std::move(change.receipts),
                               .home = context_->selection.stamp_of(key.bucket())};
    if (!change.deleted) {
      copy.value = std::move(change.values[0]);
      copy.version_min = change.version;
      copy.expires = change.deadlines.empty() ? 0 : change.deadlines[0];
      copy.type = change.type;
    }
    return {key, std::move(copy)};
  }

  void replace(const std::shared_ptr<port::AtomicRequest>& request) {
    if (!suspicion_.is_first_pass) return write(request, 1);
    Suspicion suspicion = suspicion_;
    suspicion.is_deleted = deleted_.contains(request->key.bytes);
    keep_if_discarded(runner_, request, suspicion, [self = shared_from_this(), request](const Result<bool>& kept) {
      if (!kept) return self->on_written(request, write_attempts_max, std::unexpected(kept.error()));
      self->discarded_ += *kept ? 1 : 0;
      self->write(request, 1);
    });
  }

  void write(const std::shared_ptr<port::AtomicRequest>& request, int attempt) {
    request->operation.retry_age_ms = (runner_.now() - context_->requested) / 1ms;
    runner_.request<port::AtomicReply>(*request,
                                       std::bind_front(&PageWriter::on_written, shared_from_this(), request, attempt));
  }

  void on_written(const std::shared_ptr<port::AtomicRequest>& request, int attempt, Result<port::AtomicReply> written) {
    if (!written && written.error().code == ErrorCode::overloaded && attempt < write_attempts_max)
      return runner_.after(1ms * retry_after_ms(written.error()),
                           std::bind_front(&PageWriter::write, shared_from_this(), request, attempt + 1));
    if (!written)
      error_ = written.error();
    else if (!written->applied)
      error_ = Error{ErrorCode::unavailable, "another node has just written the same key"};
    else
      runner_.out().notice(port::NoticeKind::atomic_copied);
    --open_;
    write_more();
  }

  Runner& runner_;
  std::shared_ptr<const PageContext> context_;
  PartitionId partition_;
  Suspicion suspicion_;
  Callback<PageWritten> then_;
  std::optional<ring::Key> last_;  ///< of the page's range; unset at the end of the partition
  std::map<ring::Key, wire::Change> queued_;
  std::set<Bytes> deleted_;       ///< the home's tombstones in a first pass
  std::size_t open_{};            ///< listings, and then writes
  std::size_t spare_replicas_{};  ///< beyond a majority
  std::size_t missed_replicas_{};
  std::uint64_t discarded_{};
  std::optional<Error> error_;
};

}  // namespace

void write_page(Runner& runner, std::shared_ptr<const PageContext> context, wire::PartitionChanges page,
                const Bytes& compared_to, Suspicion suspicion, Callback<PageWritten> then) {
  const auto writer =
      std::make_shared<PageWriter>(runner, std::move(context), page.partition, suspicion, std::move(then));
  writer->start(std::move(page), compared_to);
}

}  // namespace starling::sites::homes
