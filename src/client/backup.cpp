#include "starling/backup.hpp"

#include "client/atomic_codec.hpp"
#include "client/implementation.hpp"
#include "client/options_map.hpp"

namespace starling::api {
namespace {

/// Returns a call that goes to the replicas of a StoredKey::key.
std::unique_ptr<Call> call_on_stored_key(auto& impl, std::string_view method, std::string_view key, Repeat repeat,
                                         std::chrono::milliseconds timeout) {
  const std::size_t separator = std::min(key.find('\0'), key.size());
  return impl.call_on_key(method, key.substr(0, separator), key.substr(std::min(separator + 1, key.size())), repeat,
                          timeout);
}

}  // namespace

void Backup::read(std::uint32_t partition, std::string_view cursor, const ReadOptions& options,
                  Callback<StoredPage> then) {
  Client::Impl& impl = *client_.impl_;
  auto call = impl.new_call("backup.read", Repeat::always, options.timeout);
  call->token = token_within(partition, partitions_);
  call->params = pack_read_stored(partition, cursor, options, Client::Impl::terms_of(*call));
  impl.submit(std::move(call), decode_stored_page, std::move(then));
}

void Backup::read_range(std::string_view handle, Range range, milliseconds timeout, Callback<std::string> then) {
  Client::Impl& impl = *client_.impl_;
  auto call = impl.new_call("kv.read", Repeat::always, timeout);
  call->params = pack_read_part(handle, range.from, range.length, Client::Impl::terms_of(*call));
  impl.submit(std::move(call), decode_bytes, std::move(then));
}

void Backup::get(std::string_view key, const ReadOptions& options, Callback<StoredState> then) {
  Client::Impl& impl = *client_.impl_;
  auto call = call_on_stored_key(impl, "backup.get", key, Repeat::always, options.timeout);
  call->params = pack_read(key, {.r = options.r}, Client::Impl::terms_of(*call), Large::refused, {});
  if (options.fallback_r.kind == Level::Kind::one || options.fallback_r.kind == Level::Kind::number)
    call->fallback_params =
        pack_read(key, {.r = options.fallback_r}, Client::Impl::terms_of(*call), Large::refused, {});
  impl.submit(std::move(call), decode_stored_state, std::move(then));
}

void Backup::put(std::string_view key, std::string_view value, const WriteOptions& options, Callback<Written> then) {
  Client::Impl& impl = *client_.impl_;
  auto call = call_on_stored_key(impl, "backup.put", key, Repeat::by_request_id, options.timeout);
  const RequestTerms terms = Client::Impl::terms_of(*call, request_id_of(options));
  call->params =
      pack_put(key, value, {.context = options.context, .w = options.w, .expires_ms = options.expires_ms}, terms, {});
  impl.submit(std::move(call), decode_written, std::move(then));
}

void Backup::put_atomic(const AtomicItem& item, const AtomicOptions& options, Callback<AtomicWritten> then) {
  Client::Impl& impl = *client_.impl_;
  auto call = impl.call_on_token("backup.atomic_put", atomic_token_of(item.bucket, item.key), Repeat::by_request_id,
                                 options.timeout);
  OptionsMap map;
  map.add_bytes("bucket", item.bucket);
  map.add_number("version_min", item.version);
  map.add_number("ttl_ms", 0);
  if (item.expires_ms != 0) map.add_number("expires_ms", item.expires_ms);
  if (options.if_version) map.add_number("if_version", *options.if_version);
  if (!item.receipts.empty()) map.add_bytes("receipts", item.receipts);
  if (options.keep_ttl) map.add_flag("keep_ttl");
  map.add_terms(Client::Impl::terms_of(*call, request_id_of({})));
  call->params = pack_params(map, std::string_view(item.key), std::string_view(item.value));
  call->atomic = true;
  impl.submit(std::move(call), decode_atomic_written, std::move(then));
}

void Backup::write(std::string_view key, std::string_view state, const WriteOptions& options, Callback<Written> then) {
  submit(key, state, nullptr, options, std::move(then));
}

void Backup::rewind(std::string_view key, std::string_view state, const Rewind& which, const WriteOptions& options,
                    Callback<Written> then) {
  submit(key, state, &which, options, std::move(then));
}

void Backup::submit(std::string_view key, std::string_view state, const Rewind* which, const WriteOptions& options,
                    Callback<Written> then) {
  Client::Impl& impl = *client_.impl_;
  auto call = call_on_stored_key(impl, "backup.write", key, Repeat::by_request_id, options.timeout);
  call->params = pack_write_stored(key, state, which, options.w, Client::Impl::terms_of(*call, request_id_of(options)));
  impl.submit(std::move(call), decode_written, std::move(then));
}

}  // namespace starling::api
