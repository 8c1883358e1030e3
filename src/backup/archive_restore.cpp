#include "backup/archive_restore.hpp"

#include <fmt/format.h>

#include "backup/extra_keys.hpp"
#include "backup/find_origin.hpp"
#include "backup/saved_atomic.hpp"

namespace starling::backup {
namespace {

/// Passes the records of an archive to a KeyWriter. It restores a key with large values from its announcement, and then
/// skips the key's own record.
class ArchiveVisitor {
 public:
  ArchiveVisitor(const RestoreOptions& options, const ItemCheck& items, KeyWriter& writer)
      : exact_(options.mode == RestoreMode::exact), items_(items), writer_(writer) {}
  ArchiveVisitor(ArchiveVisitor&&) = delete;

  BackupReader::Visitor visitor() {
    BackupReader::Visitor all = of_writer_;
    all.plain = std::bind_front(&ArchiveVisitor::add_plain, this);
    all.atomic = std::bind_front(&ArchiveVisitor::add_atomic, this);
    all.announced = std::bind_front(&ArchiveVisitor::add_announced, this);
    all.chunk = [this](const Record& chunk) {
      if (feed_) feed_->offer(chunk);
      return writer_.continues();
    };
    return all;
  }

  /// Waits for the key that was announced last.
  void drain_feed() {
    if (!feed_) return;
    feed_->drain();
    if (!feed_->lacked_chunk()) restored_ahead_.insert(announced_);
    feed_.reset();
  }

  Outcome<> status;
  NameSet names;  ///< that an exact restore keeps

 private:
  bool accepts(BytesView name) {
    status = items_.check(name, "the restore has stopped");
    return status.has_value();
  }

  bool add_announced(SavedKey saved) {
    drain_feed();
    if (!accepts(saved.key)) return false;
    announced_ = saved.key;
    feed_ = writer_.add_announced(std::move(saved));
    if (!feed_) restored_ahead_.insert(announced_);
    return writer_.continues();
  }

  bool add_plain(SavedKey saved) {
    drain_feed();
    if (saved.state.live() && !accepts(saved.key)) return false;
    if (exact_ && writer_.has_value(saved)) names.add(saved.key);
    const bool is_restored = restored_ahead_.erase(saved.key) > 0;
    if (saved.large_values.empty()) return of_writer_.plain(std::move(saved));
    if (!is_restored)
      status =
          local_error(fmt::format("the chunks of key {} are out of order: extract the archive with 'tar -x', and "
                                  "restore the directory",
                                  quote_key(client_names(saved.key).key)));
    return is_restored && writer_.continues();
  }

  bool add_atomic(api::AtomicItem saved) {
    const Bytes name = register_name(saved);
    if (exact_) names.add(name);
    return accepts(name) && of_writer_.atomic(std::move(saved));
  }

  bool exact_;
  const ItemCheck& items_;
  KeyWriter& writer_;
  BackupReader::Visitor of_writer_ = writer_.visitor();
  Bytes announced_;
  std::unique_ptr<ChunkFeed> feed_;
  std::set<Bytes> restored_ahead_;  ///< the keys whose own records are still to come, in the present page
};

}  // namespace

Outcome<bool> restore_archive(const Environment& environment, Chain& chain, const RestoreOptions& options,
                              const ItemCheck& items, Origin origin, bool compares_dots, KeyWriter& writer) {
  ArchiveVisitor records(options, items, writer);
  BackupReader::Visitor visitor = records.visitor();
  visitor.partition = [&](std::uint32_t partition) {
    if (!compares_dots || origin.collides) return true;
    const auto collides = partition_collides(environment, chain, partition);
    if (!collides) records.status = std::unexpected(collides.error());
    origin.collides = collides.value_or(false);
    writer.set_origin(origin);
    return collides.has_value();
  };
  writer.hold_deletes();
  BackupReader reader(chain, environment.observer, options, std::move(visitor));
  reader.read_all([&] { return records.status && writer.continues(); });
  records.drain_feed();
  if (auto written = writer.finish().and_then([&] { return records.status; }); !written)
    return std::unexpected(written.error());
  chain.front().metadata = reader.metadata();
  if (reader.damaged() || !reader.metadata().finished() || !reader.matches_metadata()) return false;

  writer.release_deletes();
  Outcome<> listed;
  if (options.mode == RestoreMode::exact)
    listed = visit_extra_keys(environment, records.names, options, writer.visitor());
  return writer.finish().and_then([&] { return listed; }).transform([] { return true; });
}

}  // namespace starling::backup
