#include "backup/core/large_restore.hpp"

#include <utility>

#include "base/ensure.hpp"
#include "format/large/chunks.hpp"

namespace starling::backup {
namespace {

constexpr std::size_t chunks_in_flight = 4;

/// Reads a key, and calls `next` with its values and context.
template <class Next>
void get_values(Cluster& cluster, BytesView key, const Completion& done, Next next) {
  cluster.get(key, on_success(done, [done, next](const api::StoredState& stored) {
                const auto state = decode_state(stored.states);
                if (!state) return done(state.error());
                next(visible_values(*state), stored.context);
              }));
}

/// Returns requests whose failures go to `done`.
large::LeaseRequests lease_requests(Cluster& cluster, const Completion& done) {
  const auto get = [&cluster, done](const ring::Key& key, const large::LeaseRequests::OnRead& next) {
    get_values(cluster, key.bytes, done, next);
  };
  const auto put = [&cluster, done](const ring::Key& key, const Bytes& value, const Bytes& context,
                                    const large::Lease::Next& next) {
    cluster.put(key.bytes, value, context, 0, 0, on_success(done, [next](const api::Written&) { next(); }));
  };
  return {get, put, [&cluster] { return cluster.now(); }};
}

}  // namespace

LargeRestore::LargeRestore(Cluster& cluster, const RecordSource& source, ring::Key key, SavedKey::LargeValue value,
                           bool referenced)
    : cluster_(cluster),
      source_(source),
      value_(std::move(value)),
      lease_(std::move(key), value_.manifest, referenced) {}

void LargeRestore::prepare(const Completion& done) {
  ensure(!dry_run_, "a dry run registers no upload");
  lease_.take(lease_requests(cluster_, done), [this, done] { write_chunks(done); });
}

void LargeRestore::check(const Completion& done) {
  dry_run_ = true;
  lease_.inspect(lease_requests(cluster_, done), [this, done] { write_chunks(done); });
}

void LargeRestore::commit(const Completion& done) {
  ensure(!dry_run_, "a dry run changes no upload");
  lease_.end(lease_requests(cluster_, done), [done](bool held) {
    if (held) return done({});
    done(api::Error{
        api::ErrorCode::invalid, {}, "the upload of a large value was aborted or expired during its restore"});
  });
}

void LargeRestore::write_chunks(const Completion& done) {
  if (dry_run_ && !lease_.is_in_use()) return done({});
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
    if (lease_.is_in_use() && values.size() == 1 && values.front() == *chunk) return done({});
    repaired_ |= lease_.is_in_use();
    if (dry_run_) return done({});
    cluster_.put(key, *chunk, context, 0, 0, completes(done));
  });
}

}  // namespace starling::backup
