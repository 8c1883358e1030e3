#include "gateway/compat/older_export.hpp"

#include <algorithm>
#include <utility>

#include "gateway/tasks/task.hpp"
#include "port/complete_read.hpp"
#include "protocol/plain.hpp"

namespace starling::gateway {
namespace {

/// The core's cursors begin with their version, a small number.
constexpr char export_cursor_mark = '\xeb';
/// Makes the next request of a `bucket clear` fail, at any node and level.
constexpr std::string_view refused_clear_cursor = "\xec";
/// `bucket clear` first lists all replicas with this timeout, which tells it from `list` and `count`.
constexpr Duration clear_listing_timeout = 1350ms;

void refuse_export(Task& task) {
  task.fail({ErrorCode::invalid,
             "the data has deadlines or atomic keys, which this program cannot save: export it with a newer kvcli"});
}

void scan_plain_keys(Task& task, const op::Scan& scan) {
  task.send(Purpose::client, scan, [&task](port::ClientReply&& reply) {
    if (auto* page = std::get_if<port::ScanReply>(&reply)) {
      if (std::ranges::any_of(page->items, [](const auto& item) { return !item.deadlines.empty(); }))
        return refuse_export(task);
      if (!page->cursor.empty() && task.gateway().older_member(ring::Feature::marked_cursors).empty())
        page->cursor.insert(0, 1, export_cursor_mark);
    }
    task.finish_with(std::move(reply));
  });
}

void refuse_items(Task& task) {
  task.fail({ErrorCode::invalid, "the data has sorted collections, which this program would omit: use a newer kvcli"});
}

bool is_clear_listing(const Options& options) {
  return options.keys_only && options.r.kind == QuorumLevel::Kind::all && options.timeout == clear_listing_timeout;
}

/// Continues with the client's scan if there is no item from `cursor` on.
void check_items(Task& task, const op::Scan& scan, const Bytes& cursor) {
  const Options& options = task.options();
  op::Scan request{.bucket = scan.bucket,
                   .cursor = cursor,
                   .r = is_clear_listing(options) ? QuorumLevel() : options.r,
                   .timeout = options.timeout,
                   .names_only = true,
                   .items = true};
  task.send(Purpose::client, std::move(request), [&task, scan](port::ClientReply&& reply) {
    const auto* page = std::get_if<port::ScanReply>(&reply);
    if (page == nullptr) return task.finish_with(std::move(reply));
    // After an error, that listing would be repeated in a form that equals `count`.
    if (!page->items.empty() && is_clear_listing(task.options()))
      return task.finish_with(port::ScanReply{.items = {}, .cursor = Bytes(refused_clear_cursor)});
    if (!page->items.empty()) return refuse_items(task);
    if (!page->cursor.empty()) return check_items(task, scan, page->cursor);
    if (task.options().legacy_backup) return scan_plain_keys(task, scan);
    task.forward(scan);
  });
}

/// Continues with the items if there is no atomic key from `cursor` on.
void check_atomic_keys(Task& task, const op::Scan& scan, const Bytes& cursor) {
  const Options& options = task.options();
  const port::QuorumLevel r = options.r == port::complete_read ? port::QuorumLevel() : options.r;
  op::Scan request{.bucket = scan.bucket,
                   .cursor = cursor,
                   .limit = 1,
                   .r = r,
                   .timeout = options.timeout,
                   .atomic = true,
                   .names_only = true};
  task.send(Purpose::client, std::move(request), [&task, scan](port::ClientReply&& reply) {
    const auto* page = std::get_if<port::ScanReply>(&reply);
    if (page == nullptr && std::get<port::Failure>(reply).error.code != ErrorCode::unsupported)
      return task.finish_with(std::move(reply));
    if (page == nullptr) return scan_plain_keys(task, scan);  // the upgrade is not finished
    if (!page->items.empty()) return refuse_export(task);
    page->cursor.empty() ? check_items(task, scan, {}) : check_atomic_keys(task, scan, page->cursor);
  });
}

/// Returns whether this is the first page of the values of all buckets, or of all atomic keys of one.
bool may_begin_export(const op::Scan& scan, const Options& options) {
  if (options.keys_only || !scan.cursor.empty() || !scan.prefix.empty()) return false;
  return scan.bucket == port::every_bucket || (scan.atomic && scan.limit == protocol::limit.max && !options.versions);
}

/// Returns whether this is the first page of a listing by which `bucket clear` counts or deletes a bucket's keys.
bool may_begin_clear(const op::Scan& scan, const Options& options) {
  if (scan.atomic || !scan.cursor.empty() || !scan.prefix.empty()) return false;
  return is_clear_listing(options) || (options.keys_only && options.versions);
}

template <class Request>
bool asks_for(const Operation& operation) {
  const auto* direct = std::get_if<op::Direct>(&operation.action);
  return direct != nullptr && std::holds_alternative<Request>(direct->request);
}

}  // namespace

void OlderExport::on_request(Operation& operation) {
  if (const auto* hello = std::get_if<op::Hello>(&operation.action)) {
    older_kvcli_ = hello->client == "kvcli";
    lacks_atomic_items_ = hello->client == "kvcli 0.5.0";
    stage_ = Stage::greeted;
    return;
  }
  if (lacks_atomic_items_) operation.options.omits_atomic_items = asks_for<port::BackupScanRequest>(operation);
  auto* scan = std::get_if<op::Scan>(&operation.action);
  const bool marked = scan != nullptr && scan->cursor.starts_with(export_cursor_mark);
  if (marked) scan->cursor.erase(0, 1);  // also for a newer kvcli, which may resume that export
  if (!older_kvcli_ || asks_for<port::RingRequest>(operation)) return;
  Options& options = operation.options;
  if (scan != nullptr) options.omits_items = may_begin_export(*scan, options) || may_begin_clear(*scan, options);
  if (scan != nullptr && scan->cursor == refused_clear_cursor) {
    scan->cursor.clear();
    options.r = {};
    options.omits_items = true;
  }
  if (scan == nullptr || scan->atomic || !scan->prefix.empty()) {
    stage_ = stage_ == Stage::greeted && asks_for<port::InfoRequest>(operation) ? Stage::informed : Stage::other;
    return;
  }
  stage_ = stage_ == Stage::informed || stage_ == Stage::exporting || marked ? Stage::exporting : Stage::other;
  if (options.keys_only) return;
  options.legacy_backup = stage_ == Stage::exporting;
  options.omits_items |= options.legacy_backup;
  // No other command reads the values of all buckets.
  const bool exports = options.legacy_backup || scan->bucket == port::every_bucket;
  if (exports && options.r == QuorumLevel()) options.r = port::complete_read;
}

void scan_for_older_export(Task& task, const op::Scan& scan) {
  if (!task.options().legacy_backup) return check_items(task, scan, {});
  scan.cursor.empty() ? check_atomic_keys(task, scan, {}) : scan_plain_keys(task, scan);
}

void read_for_older_backup(Task& task, port::ClientRequest&& request) {
  task.send(Purpose::client, std::move(request), [&task](port::ClientReply&& reply) {
    const auto* page = std::get_if<port::BackupReply>(&reply);
    if (page == nullptr) return task.finish_with(std::move(reply));
    const auto has = [page](ring::KeyKind kind) {
      return std::ranges::any_of(page->items, [kind](const auto& item) { return ring::classify(item.key) == kind; });
    };
    if (task.gateway().access.has_atomic_items())
      return task.fail(
          {ErrorCode::invalid, "a bucket has atomic items, which this program would omit: use a newer kvcli"});
    if (task.options().omits_items && has(ring::KeyKind::item)) return refuse_items(task);
    if (!task.options().legacy_backup || (task.gateway().access.buckets().empty() && !has(ring::KeyKind::atomic)))
      return task.finish_with(std::move(reply));
    task.fail({ErrorCode::invalid,
               "the cluster has atomic keys or bucket defaults, which this program cannot save: take the backup with a "
               "newer kvcli"});
  });
}

}  // namespace starling::gateway
