#include "backup/core/large_restore.hpp"

#include <utility>

#include "base/ensure.hpp"
#include "format/large/chunks.hpp"
#include "format/large/index.hpp"

namespace starling::backup {
namespace {

constexpr std::size_t chunks_in_flight = 4;
constexpr std::uint64_t lease_ms = 24h / 1ms;

/// Reads a key, and calls `next` with its values and context.
template <class Next>
void get_values(Cluster& cluster, BytesView key, const Completion& done, Next next) {
  cluster.get(key, on_success(done, [done, next](const api::StoredState& stored) {
                const auto state = decode_state(stored.states);
                if (!state) return done(state.error());
                next(visible_values(*state), stored.context);
              }));
}

}  // namespace

LargeRestore::LargeRestore(Cluster& cluster, const RecordSource& source, ring::Key key, SavedKey::LargeValue value,
                           bool referenced)
    : cluster_(cluster), source_(source), key_(std::move(key)), value_(std::move(value)), in_use_(referenced) {}

void LargeRestore::prepare(const Completion& done) {
  using Self = LargeRestore;
  run_in_order(this, {&Self::read_entry, &Self::take_lease, &Self::add_to_index, &Self::write_chunks}, done);
}

void LargeRestore::check(const Completion& done) {
  using Self = LargeRestore;
  dry_run_ = true;
  run_in_order(this, {&Self::read_entry, &Self::take_lease, &Self::write_chunks}, done);
}

void LargeRestore::commit(const Completion& done) {
  using Self = LargeRestore;
  // The second check sees an abort that ran concurrently with end_lease().
  run_in_order(this, {&Self::read_entry, &Self::check_lease, &Self::end_lease, &Self::read_entry, &Self::check_lease},
               done);
}

void LargeRestore::read_entry(const Completion& done) {
  const Bytes key = large::key_of_entry(value_.manifest.upload).bytes;
  get_values(cluster_, key, done, [this, done](const std::vector<Bytes>& values, const Bytes& context) {
    entry_ = large::join_entries(values);
    entry_context_ = context;
    done({});
  });
}

void LargeRestore::write_entry(WallTime unused, const Completion& done) {
  ensure(!dry_run_, "a dry run changes no upload");
  const large::Entry entry{
      .key = key_, .bytes = value_.manifest.bytes, .unused = unused, .restoring = unused != WallTime{}};
  cluster_.put(large::key_of_entry(value_.manifest.upload).bytes, encode(entry), entry_context_, 0, 0, completes(done));
}

void LargeRestore::take_lease(const Completion& done) {
  // A manifest alone does not protect the chunks: the sweep goes by the entry.
  in_use_ = in_use_ && entry_ && entry_->in_use();
  if (in_use_ || dry_run_) return done({});
  write_entry({cluster_.now().unix_ms + lease_ms}, done);
}

void LargeRestore::add_to_index(const Completion& done) {
  ensure(!dry_run_, "a dry run registers no upload");
  const Bytes key = large::key_of_index(large::index_of(value_.manifest.upload)).bytes;
  get_values(cluster_, key, done, [this, key, done](const std::vector<Bytes>& values, const Bytes& context) {
    large::Uploads uploads = large::join_index(values);
    // An unused upload is added even if it is listed, because a sweep may be about to remove it.
    if (!uploads.insert(value_.manifest.upload).second && in_use_) return done({});
    cluster_.put(key, large::encode(uploads), context, 0, 0, completes(done));
  });
}

void LargeRestore::write_chunks(const Completion& done) {
  if (dry_run_ && !in_use_) return done({});
  run_steps(value_.chunks.size(), chunks_in_flight, std::bind_front(&LargeRestore::write_chunk, this), done);
}

void LargeRestore::write_chunk(std::size_t number, const Completion& done) {
  const Bytes key = large::key_of_chunk(value_.manifest.upload, number).bytes;
  get_values(cluster_, key, done, [this, key, number, done](const std::vector<Bytes>& values, const Bytes& context) {
    const auto record = source_(value_.chunks[number]);
    if (!record) return done(record.error());
    const auto chunk = chunk_in(record->states);
    if (!chunk || record->key != key)
      return done(api::Error{api::ErrorCode::malformed, {}, "the backup's files changed during the restore"});
    // Under a lease even an equal chunk is written again, because the sweep may be about to delete its present dot.
    if (in_use_ && values.size() == 1 && values.front() == *chunk) return done({});
    repaired_ |= in_use_;
    if (dry_run_) return done({});
    cluster_.put(key, *chunk, context, 0, 0, completes(done));
  });
}

void LargeRestore::check_lease(const Completion& done) {
  if (entry_ && (entry_->in_use() || entry_->leased(cluster_.now()))) return done({});
  done(
      api::Error{api::ErrorCode::invalid, {}, "the upload of a large value was aborted or expired during its restore"});
}

void LargeRestore::end_lease(const Completion& done) {
  ensure(entry_.has_value(), "a lease is checked before it ends");
  // The restore may write the manifest again, so the entry must not claim that one commit was all.
  if (in_use_ && entry_->in_use() && !entry_->has_one_commit()) return done({});
  write_entry({}, done);
}

}  // namespace starling::backup
