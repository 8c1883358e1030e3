#include "starling/backup.hpp"

#include "client/atomic_type.hpp"
#include "client/implementation.hpp"

namespace starling::api {
namespace {

std::optional<std::string> collection_of(const AtomicItem& item) {
  return item.collection.empty() ? std::nullopt : std::optional(item.collection);
}

}  // namespace

Backup Backup::numbered(std::uint64_t number) const {
  Backup copy = *this;
  copy.number_ = number;
  return copy;
}

Backup Backup::uncompressed() const {
  Backup copy = *this;
  copy.uncompressed_ = true;
  return copy;
}

void Backup::read(std::uint32_t partition, std::string_view cursor, const ReadOptions& options,
                  Callback<StoredPage> then) {
  auto call =
      client_.impl_->new_call(protocol::method("backup.read"), {std::uint64_t{partition}}, options, options.timeout);
  call->token = token_within(partition, partitions_);
  call->avoids_proposer = true;
  call->request.add(protocol::cursor, cursor);
  call->request.add(protocol::limit, protocol::limit.max);
  call->request.add(protocol::backup_format, 4U);
  client_.impl_->submit(std::move(call), std::move(then));
}

void Backup::summarize(std::uint32_t partition, const ReadOptions& options, Callback<std::vector<std::string>> then) {
  read_summaries(partition, options, [then = std::move(then)](Result<StoredSummaries> read) mutable {
    if (!read) return then(std::move(read).error());
    then(std::move(read->summaries));
  });
}

void Backup::read_summaries(std::uint32_t partition, const ReadOptions& options, Callback<StoredSummaries> then) {
  auto call =
      client_.impl_->new_call(protocol::method("backup.summary"), {std::uint64_t{partition}}, options, options.timeout);
  call->token = token_within(partition, partitions_);
  client_.impl_->submit(std::move(call), std::move(then), results::Summaries());
}

void Backup::read_ranges(std::uint32_t partition, std::string_view ranges, std::string_view cursor,
                         const ReadOptions& options, Callback<StoredPage> then) {
  auto call = client_.impl_->new_call(protocol::method("backup.read_ranges"), {std::uint64_t{partition}}, options,
                                      options.timeout);
  call->token = token_within(partition, partitions_);
  call->avoids_proposer = true;
  call->request.add(protocol::token_ranges, ranges);
  call->request.add(protocol::cursor, cursor);
  call->request.add(protocol::limit, protocol::limit.max);
  client_.impl_->submit(std::move(call), std::move(then));
}

Result<NodeInfo> Backup::member_info(milliseconds timeout) {
  auto call = client_.impl_->new_call(protocol::method("node.info"), {}, {}, timeout);
  call->target = Target::cluster;
  return client_.impl_->run<NodeInfo>(std::move(call));
}

Result<void> Backup::finished(milliseconds age, milliseconds timeout) {
  auto call = client_.impl_->new_call(protocol::method("backup.finished"), {}, {}, timeout);
  call->request.add(protocol::backup_age_ms, age);
  if (const auto recorded = client_.impl_->run<AnyResult>(std::move(call)); !recorded) return recorded.error();
  return {};
}

Result<void> Backup::raise_versions(std::uint64_t time_ms, milliseconds timeout) {
  auto call = client_.impl_->new_call(protocol::method("backup.raise_versions"), {time_ms}, {}, timeout);
  if (const auto raised = client_.impl_->run<AnyResult>(std::move(call)); !raised) return raised.error();
  return {};
}

void Backup::close(std::uint32_t partition, const History& history, milliseconds timeout, Callback<void> then) {
  auto call = client_.impl_->new_call(protocol::method("backup.close"),
                                      {std::uint64_t{partition}, history.clock, history.required}, {}, timeout);
  call->request.add(protocol::history_final, history.is_final);
  Callback<AnyResult> on_closed = [then = std::move(then)](Result<AnyResult> closed) mutable {
    if (!closed) return then(std::move(closed).error());
    then({});
  };
  client_.impl_->submit(std::move(call), std::move(on_closed));
}

void Backup::read_range(std::string_view handle, Range range, milliseconds timeout, Callback<std::string> then) {
  auto call = client_.impl_->new_call(protocol::method("kv.read"), {handle, range.from, range.length}, {}, timeout);
  client_.impl_->submit(std::move(call), std::move(then));
}

void Backup::get(std::string_view key, const ReadOptions& options, Callback<StoredState> then) {
  client_.impl_->submit(client_.impl_->new_read(protocol::method("backup.get"), key, options), std::move(then));
}

void Backup::put(std::string_view key, std::string_view value, const WriteOptions& options, Callback<Written> then) {
  WriteOptions stored = options;  // without the two options that do not apply here, and would be refused
  stored.ttl.reset();
  stored.replace.reset();
  auto call = client_.impl_->new_write(protocol::method("backup.put"), {key, value}, stored);
  call->request.add(protocol::uncompressed, uncompressed_);
  client_.impl_->submit(std::move(call), std::move(then));
}

void Backup::put_atomic(const AtomicItem& item, const AtomicOptions& options, Callback<AtomicWritten> then) {
  const AtomicOptions sent{.bucket = item.bucket,
                           .if_version = options.if_version,
                           .ttl = 0ms,
                           .keep_ttl = options.keep_ttl,
                           .timeout = options.timeout,
                           .collection = collection_of(item)};
  auto call = client_.impl_->begin_on_key(protocol::method("backup.atomic_put"), {item.key, item.value}, sent);
  call->request.add_all(sent, Client::Impl::terms_of(*call, number_ == 0 ? request_id_of({}) : 0));
  if (number_ != 0)
    call->request.add(protocol::request_id, client::WriteSession{request_id_of({}), number_}.request_id());
  call->request.add(protocol::version_min, item.version);
  call->request.add(protocol::expires_ms, item.expires_ms);
  call->request.add(protocol::receipts, item.receipts);
  if (item.type != AtomicType::string)
    call->request.add(protocol::atomic_type, starling::name_of(client::stored_type(item.type)));
  client_.impl_->submit(std::move(call), std::move(then));
}

void Backup::get_atomic(const AtomicItem& item, milliseconds timeout, Callback<AtomicWritten> then) {
  const AtomicOptions sent{.bucket = item.bucket, .timeout = timeout, .collection = collection_of(item)};
  auto call = client_.impl_->begin_on_key(protocol::method("backup.atomic_get"), {item.key}, sent);
  call->request.add_all(sent, Client::Impl::terms_of(*call));
  client_.impl_->submit(std::move(call), std::move(then));
}

void Backup::inspect_atomic(const AtomicItem& item, milliseconds timeout, Callback<AtomicItem> then) {
  const AtomicOptions sent{.bucket = item.bucket, .timeout = timeout, .collection = collection_of(item)};
  auto call = client_.impl_->begin_on_key(protocol::method("backup.atomic_get"), {item.key}, sent);
  call->request.add_all(sent, Client::Impl::terms_of(*call));
  client_.impl_->submit(std::move(call), std::move(then));
}

void Backup::remove_atomic(const AtomicItem& item, milliseconds timeout, Callback<AtomicWritten> then) {
  remove_atomic_if(item, {.timeout = timeout}, std::move(then));
}

void Backup::remove_atomic_if(const AtomicItem& item, const AtomicOptions& options, Callback<AtomicWritten> then) {
  const AtomicOptions sent{.bucket = item.bucket,
                           .if_version = options.if_version,
                           .timeout = options.timeout,
                           .collection = collection_of(item)};
  auto call = client_.impl_->begin_on_key(protocol::method("backup.atomic_delete"), {item.key}, sent);
  call->request.add_all(sent, Client::Impl::terms_of(*call, request_id_of({})));
  client_.impl_->submit(std::move(call), std::move(then));
}

void Backup::remove(std::string_view key, const WriteOptions& options, Callback<Written> then) {
  client_.impl_->submit(client_.impl_->new_write(protocol::method("backup.delete"), {key}, options), std::move(then));
}

void Backup::write(std::string_view key, std::string_view state, const WriteOptions& options, Callback<Written> then) {
  auto call = client_.impl_->new_write(protocol::method("backup.write"), {key, state}, options);
  call->request.add(protocol::uncompressed, uncompressed_);
  client_.impl_->submit(std::move(call), std::move(then));
}

void Backup::rewind(std::string_view key, std::string_view state, const Rewind& which, const WriteOptions& options,
                    Callback<Written> then) {
  auto call = client_.impl_->new_write(protocol::method("backup.write"), {key, state}, options);
  call->request.add(protocol::rewind, std::optional(which.value));
  call->request.add(protocol::beside, which.beside);
  call->request.add(protocol::uncompressed, uncompressed_);
  client_.impl_->submit(std::move(call), std::move(then));
}

}  // namespace starling::api
