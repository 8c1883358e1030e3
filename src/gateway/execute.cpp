#include "gateway/execute.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "gateway/compat/older_export.hpp"
#include "gateway/compat/older_program.hpp"
#include "gateway/guard/conceal.hpp"
#include "gateway/large/cleanup.hpp"
#include "gateway/large/commit.hpp"
#include "gateway/large/download.hpp"
#include "gateway/large/find_end.hpp"
#include "gateway/large/sweep.hpp"
#include "gateway/large/upload.hpp"
#include "gateway/tasks/atomic_items.hpp"
#include "gateway/tasks/batch.hpp"
#include "gateway/tasks/collection_names.hpp"
#include "gateway/tasks/delete_range.hpp"
#include "gateway/tasks/item_kind.hpp"
#include "gateway/tasks/other_kind.hpp"
#include "gateway/tasks/requests.hpp"

namespace starling::gateway {

namespace {

using large::UploadToken;

/// A write that reads first, or whose value is streamed, large or already uploaded.
class Write final : public Task::State {
 public:
  Write(Task& task, op::Put put) : task_(task), put_(std::move(put)) {}

  /// Stores the task's body: in one piece if it ends within `gathered_max` bytes, else through an upload.
  void from_body(std::size_t gathered_max) {
    task_.await_body(gathered_max + 1, [this] { check([this] { store_body(); }); });
  }

  void from_upload(const UploadToken& token, std::optional<std::uint32_t> checksum) {
    put_.key = token.key;
    upload_ = token.upload;
    large::check_upload(task_, token, checksum, [this, token] { check([this, token] { commit(token); }); });
  }

 private:
  /// Evaluates the precondition. The write replaces only what was read: a concurrent write stays, as a sibling.
  void check(const Then<>& then) {
    if (!reads_first(put_)) return then();
    read_for_write(task_, put_, [this, then](port::ClientReply&& reply) {
      auto* read = std::get_if<port::GetReply>(&reply);
      if (read == nullptr) return task_.finish_with(std::move(reply));
      if (put_.precondition) {
        const std::string etag = etag_of(read->values);
        if (!put_.precondition->match_holds(etag))
          return refuse(etag.empty() ? "there is no such key" : "the key has another value by now", std::move(*read));
        if (!put_.precondition->none_match_holds(etag)) return refuse("the key has such a value", std::move(*read));
      }
      if (!put_.context && task_.options().replace != true) put_.context = std::move(read->context);
      then();
    });
  }

  void refuse(std::string_view why, port::GetReply current) {
    if (task_.options().retry_age_ms)
      return task_.fail({ErrorCode::in_doubt, fmt::format("{}, perhaps by an earlier attempt: read it", why)});
    task_.call().sign(task_.gateway().access.secret(), put_.key.bytes);
    task_.finish(Conflict{{ErrorCode::invalid, fmt::format("{}: nothing was written", why)}, {}, std::move(current)});
  }

  void store_body() {
    const bool is_item = put_.key.kind == ring::KeyKind::item;
    ensure(!is_item || task_.body_ended(), "an item is never streamed");
    if (is_item || (task_.body_ended() && task_.body_bytes() <= task_.gateway().inline_bytes_max)) {
      put_.value = task_.take_body(task_.body_bytes());
      return store(nullptr);
    }
    large::begin_upload(task_, put_.key, {}, [this](const UploadToken& token) { commit(token); });
  }

  /// Stores an upload that turned out small like any other value.
  void commit(const UploadToken& token) {
    large::seal_upload(task_, token, [this](const format::large::Manifest& manifest, const Bytes& declared_type) {
      if (put_.content_type.empty()) put_.content_type = declared_type;
      if (manifest.bytes > task_.gateway().inline_bytes_max) return store(&manifest);
      large::download(task_, {manifest, 0, manifest.bytes}, [this](Bytes&& value) {
        put_.value = std::move(value);
        store(nullptr);
      });
    });
  }

  void store(const format::large::Manifest* manifest) {
    port::PutRequest request = put_request(task_.gateway(), std::move(put_), task_.options(), manifest);
    if (upload_ && request.request_id == 0 && !request.retry_age_ms)
      return large::write_once(task_, *upload_, std::move(request));
    if (manifest == nullptr) return task_.forward(std::move(request));
    auto finish = [this, upload = manifest->upload, key = request.key](port::ClientReply&& reply) {
      large::finish_commit(task_, upload, key, std::move(reply));
    };
    task_.send(Purpose::client, std::move(request), std::move(finish));
  }

  Task& task_;
  op::Put put_;
  std::optional<format::large::UploadId> upload_;  ///< set if the client commits it
};

/// Returns how much of a streamed value to gather before it becomes an upload.
std::size_t gathered_max(const Gateway& gateway, std::uint64_t expected) {
  if (expected > gateway.inline_bytes_max) return 0;
  const bool may_be_large = expected == 0 && gateway.older_member(ring::Feature::envelopes).empty();
  return may_be_large ? gateway.piece_bytes() : gateway.inline_bytes_max;
}

Progress progress_at(const Gateway& gateway, const UploadToken& token) {
  constexpr std::size_t pieces_ahead = 3;  // with fewer, the disks idle while the next piece arrives
  const bool busy = gateway.uploads.many();
  const bool ended = token.bytes % gateway.chunk_bytes != 0;
  return {token, gateway.piece_bytes() / (busy ? 2 : 1), busy || ended ? 0 : pieces_ahead};
}

Then<const UploadToken&> report_progress(Task& task, std::optional<std::uint32_t> checksum = {}) {
  return [&task, checksum](UploadToken token) {
    token.checksum = checksum;
    task.finish(progress_at(task.gateway(), token));
  };
}

/// Returns whether a piece resumes an interrupted upload from a source of another size. A first piece without a range
/// also counts as a whole source, so the rest of that piece may follow under a larger total.
bool has_other_source(const op::UploadWrite& piece, const format::large::Declared& before, std::uint64_t stored) {
  return *piece.offset != 0 && piece.declared.whole && before.whole && stored < before.bytes &&
         piece.declared.bytes != before.bytes && piece.end != before.bytes;
}

void write_at(Task& task, const op::UploadWrite& piece) {
  large::find_progress(task, piece.token, [&task, piece](const UploadToken& end, const format::large::Entry& entry) {
    const auto refuse = [&](std::string message) {
      task.finish(Conflict{{ErrorCode::invalid, std::move(message)}, end.bytes});
    };
    if (*piece.offset > end.bytes)
      return refuse(
          fmt::format("the upload has {0} bytes, and these begin at {1}: resume at {0}", end.bytes, *piece.offset));
    if (has_other_source(piece, entry.declared, end.bytes))
      return refuse(fmt::format("the upload was begun with a file of {} bytes, and this one has {}: begin a new upload",
                                entry.declared.bytes, piece.declared.bytes));
    large::resume_upload(task, {end.upload, end.key, *piece.offset}, piece.declared, report_progress(task));
  });
}

void scan_pages(Task& task, op::Scan scan) {
  task.send(Purpose::client, scan, [&task, scan](port::ClientReply&& reply) mutable {
    if (const auto* page = std::get_if<port::ScanReply>(&reply)) scan.cursor = page->cursor;
    if (!task.emit(0, std::move(reply)) || scan.cursor.empty()) return task.finish(Done{});
    if (auto admitted = task.admit_output(); !admitted) return task.fail(admitted.error());
    scan_pages(task, std::move(scan));
  });
}

void emit_each(Task& task, std::vector<port::ClientRequest> requests, std::size_t index = 0) {
  if (index == requests.size()) return task.finish(Done{});
  task.send(Purpose::client, port::ClientRequest(requests[index]), [&task, requests, index](port::ClientReply&& reply) {
    task.emit(index, std::move(reply));
    emit_each(task, requests, index + 1);
  });
}

/// Fails if a put with `queue_ms` cannot wait. Not part of decoding, because HTTP adds the condition and value later.
Result<> check_queueing(const wire::AtomicOperation& operation) {
  if (operation.queue_ms == 0 || !operation.may_write()) return {};
  if (operation.if_version != 0U)
    return fail(ErrorCode::invalid,
                "only a put that needs an absent key can wait in its queue: add if_absent, or over HTTP "
                "If-None-Match: *");
  if (operation.value.size() <= wire::atomic_queued_bytes_max) return {};
  return fail(ErrorCode::invalid, fmt::format("the value has {} bytes; at most {} can wait in a queue",
                                              operation.value.size(), wire::atomic_queued_bytes_max));
}

/// Withholds the reply from a caller who has lost access while waiting. One write can end thousands of watches, which
/// nothing paces, so their values leave half of the budget to other requests.
void send_watch(Task& task, auto request) {
  constexpr Duration timeout_default = 30s;
  constexpr std::size_t guaranteed_bytes = 1024;
  auto on_change = [&task, bucket = std::optional<Bytes>(named_bucket(request))](port::ClientReply&& reply) {
    if (auto allowed = task.guard().check_again(*task.call().method, bucket); !allowed)
      return task.fail(allowed.error());
    if (const auto* failure = std::get_if<port::Failure>(&reply);
        failure != nullptr && failure->error.message == port::feed_share_exceeded)
      task.guard().note_limited("its share of the feed's waiting requests", task.call().method->name);
    const Budget& budget = task.gateway().budget;
    if (const std::size_t bytes = payload_of(reply); bytes > guaranteed_bytes && budget.used + bytes > budget.limit / 2)
      return task.fail({ErrorCode::overloaded, "this node is short of memory for the values of watches: watch again"});
    if (std::holds_alternative<port::FeedReply>(reply))
      if (auto admitted = task.guard().check_bytes(payload_of(reply)); !admitted) return task.fail(admitted.error());
    task.finish_with(std::move(reply));
  };
  request.timeout = request.timeout.value_or(timeout_default);
  task.send(Purpose::wait, std::move(request), std::move(on_change));
}

/// Serves another site. Its polls wait like watches, so they must not hold up its other calls on the connection.
void send_site_call(Task& task, port::ClientRequest&& request) {
  task.send(Purpose::wait, std::move(request), [&task](port::ClientReply&& reply) {
    if (auto allowed = task.guard().check_again(*task.call().method, {}); !allowed) return task.fail(allowed.error());
    task.finish_with(std::move(reply));
  });
}

struct Start {
  Task& task;
  std::optional<std::uint64_t> streamed;
  const Options& options = task.options();

  /// Sends the one request of an action, whose reply is the result.
  void send(bool checked, port::ClientRequest&& request) const {
    send_checking(task, std::move(request), checked,
                  [self = &task](port::ClientReply&& reply) { self->finish_with(std::move(reply)); });
  }
  bool checks(const auto& action) const { return checks_other_kind(task.gateway(), action, options); }
  /// Sends an action that is a core request.
  template <class Op>
  void send(Op&& action) const {
    const bool checked = checks(action);
    send(checked, std::forward<Op>(action));
  }

  void sign(BytesView key = {}) const { task.call().sign(task.gateway().access.secret(), key); }

  void operator()(op::Get& get) const {
    if (gets_handles(task.guard().via(), options)) sign(get.key.bytes);
    apply_options(get, options);
    if (task.admit(task.gateway().budget.known_size(get.key.token))) send(std::move(get));
  }

  void operator()(op::Put& put) const {
    if (put.if_version || (put.precondition && is_atomic_item(task.gateway(), put.key)))
      return write_on_condition(task, std::move(put));
    if (const bool checked = checks(put); !streamed && !reads_first(put))
      return send(checked, put_request(task.gateway(), std::move(put), options));
    if (!streamed) task.set_body(std::exchange(put.value, {}));
    task.make<Write>(std::move(put)).from_body(streamed ? gathered_max(task.gateway(), *streamed) : 0);
  }

  void operator()(op::Touch& touch) const {
    apply_options(touch, options);
    send(std::move(touch));
  }

  void operator()(op::Atomic& atomic) const {
    if (atomic.operation.has_program() && !task.gateway().access.runs_programs())
      return run_program_here(task, std::move(atomic));
    if (auto possible = check_queueing(atomic.operation); !possible) return task.fail(possible.error());
    apply_options(atomic, options);
    if (atomic.watched_version) return send_watch(task, std::move(atomic));
    send(std::move(atomic));
  }

  void operator()(op::Batch& batch) const {
    if (gets_handles(task.guard().via(), options)) sign();
    run_batch(task, std::move(batch));
  }

  void operator()(op::Scan& scan) const {
    if (auto revealed = reveal_cursor(task.gateway(), scan.cursor); !revealed) return task.fail(revealed.error());
    apply_options(scan, options);
    if (scan.collections)
      return list_collections(task, std::move(scan),
                              [self = &task](port::ClientReply&& page) { self->finish_with(std::move(page)); });
    sign(scan.bucket == port::every_bucket ? Bytes() : ring::join_names(scan.bucket, {}));
    if (options.all_pages) return scan_pages(task, std::move(scan));
    if (options.omits_items) return scan_for_older_export(task, scan);
    send(std::move(scan));
  }

  void operator()(op::Query& query) const {
    apply_options(query, options);
    task.forward(std::move(query));
  }

  void operator()(op::WatchItems& watch) const {
    apply_options(watch, options);
    send_watch(task, std::move(watch));
  }

  void operator()(op::ReadFeed& read) const {
    sign();
    read.names_only = options.keys_only;
    read.timeout = options.timeout;
    read.requester = task.guard().requester();
    send_watch(task, std::move(read));
  }

  void operator()(op::DeleteRange& range) const { delete_range(task, std::move(range)); }

  void operator()(op::Hello&) const {
    task.call().subject = task.guard().user();
    task.forward(port::InfoRequest{});
  }

  void operator()(op::Direct& direct) const {
    if (options.omits_items || options.omits_atomic_items)
      return read_for_older_backup(task, std::move(direct.request));
    if (std::holds_alternative<port::InfoRequest>(direct.request))
      std::tie(task.call().options.r, task.call().options.w) = task.gateway().levels();  // for the result
    std::visit(
        [&](auto& request) {
          if constexpr (requires { request.requester; }) request.requester = task.guard().requester();
        },
        direct.request);
    if (auto* policy = std::get_if<port::PolicyRequest>(&direct.request); policy && policy->change.bucket.atomic_items)
      return set_item_kind(task, *policy);
    if (task.call().method->permission == Permission::link) return send_site_call(task, std::move(direct.request));
    task.forward(std::move(direct.request));
  }

  void operator()(op::Ping&) const { task.finish(Done{}); }
  void operator()(op::Audit&) const { task.finish(Done{}); }
  void operator()(op::UploadAbort& abort) const { large::abort_upload(task, abort.token.upload, false); }
  void operator()(op::UploadsAbort& abort) const { large::abort_upload(task, abort.upload, true); }
  void operator()(op::UploadsList& list) const { large::list_uploads(task, list.recent); }
  void operator()(op::Sweep& sweep) const { large::sweep(task, sweep); }
  void operator()(op::Reclaim&) const {
    port::RepairNowRequest request{.reclaim = true, .requester = task.guard().requester()};
    task.send(Purpose::client, std::move(request), [self = &task](port::ClientReply&& reply) {
      if (std::holds_alternative<port::Failure>(reply)) return self->finish_with(std::move(reply));
      large::sweep(*self, {self->gateway().wall_time(), op::Sweep::Mode::urgent});
    });
  }

  void operator()(op::Read& read) const {
    sign(read.signature.key);
    task.await_reader([self = &task, read] {
      large::download(*self, read, [self](Bytes&& bytes) { self->finish(Data{std::move(bytes)}); });
    });
  }

  void operator()(op::UploadBegin& begin) const {
    sign();
    task.set_body({});
    large::begin_upload(task, begin.key, begin.declared, report_progress(task));
  }

  void operator()(op::UploadWrite& piece) const {
    sign();
    if (!streamed) task.set_body(std::move(piece.value));
    if (piece.offset) return write_at(task, piece);
    UploadToken& token = piece.token;
    if (token.complete_to) {
      token.complete_to = std::max(*token.complete_to, piece.stored - piece.stored % task.gateway().chunk_bytes);
      if (*token.complete_to >= token.bytes) token.complete_to.reset();
    }
    large::resume_upload(task, token, piece.declared, report_progress(task, piece.checksum));
  }

  void operator()(op::UploadFind& find) const {
    sign();
    large::find_progress(task, find.token, [self = &task, given = find.token](const UploadToken& end, auto&&) {
      Progress progress = progress_at(self->gateway(), end);
      progress.found_from = given;
      self->finish(std::move(progress));
    });
  }

  void operator()(op::UploadCommit& commit) const {
    Write& write = task.make<Write>(std::move(commit.put));
    if (!commit.find_end) return write.from_upload(commit.token, commit.checksum);
    const auto found = [self = &task, &write, checksum = commit.checksum](const UploadToken& end, const auto& entry) {
      large::check_ended(*self, end, entry, [&write, end, checksum] { write.from_upload(end, checksum); });
    };
    large::find_progress(task, commit.token, found);
  }

  void operator()(op::Metrics&) const {
    emit_each(task, {port::StatsRequest{}, port::StatusRequest{.ask_members = false}, port::RepairStatusRequest{}});
  }
};

}  // namespace

void execute(Task& task, Operation&& operation) { std::visit(Start{task, operation.streamed}, operation.action); }

}  // namespace starling::gateway
