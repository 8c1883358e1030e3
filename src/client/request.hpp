#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "base/bytes.hpp"
#include "starling/backup.hpp"
#include "starling/types.hpp"
#include "starling/users.hpp"

/// The parameters of the protocol's methods, packed once and sent as often as it takes. Each is one
/// array; its last item is the map of options, in which what was not said is left out.
namespace starling::client {

/// What a request says of itself beyond its key and value.
struct RequestTerms {
  std::chrono::milliseconds timeout{};
  std::uint64_t request_id{};  ///< of a write
};

/// What a read does with a value of more than one piece.
enum class Large : std::uint8_t {
  refused,  ///< with an error
  told,     ///< its size and its handle stand for it
};

/// The whole message: `params` is one packed array.
void append_request(Bytes& out, std::uint32_t msgid, std::string_view method, BytesView params);
/// Appends the notification that dates the requests after it.
void append_clock(Bytes& out, std::uint64_t connected_ms);

Bytes pack_hello(std::string_view client_name, std::string_view token = {});
/// The result is made in `memory`, which is empty and may have room.
Bytes pack_read(std::string_view key, const api::ReadOptions& options, const RequestTerms& terms,
                Large large = Large::refused, Bytes memory = {});
Bytes pack_put(std::string_view key, std::string_view value, const api::WriteOptions& options,
               const RequestTerms& terms, Bytes memory = {});
Bytes pack_remove(std::string_view key, const api::WriteOptions& options, const RequestTerms& terms);
Bytes pack_touch(std::string_view key, std::chrono::milliseconds ttl, const api::WriteOptions& options,
                 const RequestTerms& terms);
/// A part of a large value.
Bytes pack_read_part(std::string_view handle, std::uint64_t offset, std::uint64_t length, const RequestTerms& terms);
Bytes pack_upload_begin(std::string_view key, std::string_view bucket, const RequestTerms& terms);
Bytes pack_upload_write(std::string_view token, std::string_view bytes, const api::Level& w, const RequestTerms& terms,
                        std::uint64_t stored = 0, std::optional<std::uint32_t> checksum = {});
/// For finding out how far an upload has come, and for ending it without a value.
Bytes pack_upload(std::string_view token, const RequestTerms& terms);
Bytes pack_upload_commit(std::string_view token, api::WriteOptions options, const RequestTerms& terms);
Bytes pack_scan(const api::ScanOptions& options, const RequestTerms& terms);
Bytes pack_upload_list(bool recent);
Bytes pack_read_stored(std::uint32_t partition, std::string_view cursor, const api::ReadOptions& options,
                       const RequestTerms& terms);
Bytes pack_write_stored(std::string_view key, std::string_view state, const api::Backup::Rewind* which,
                        const api::Level& w, const RequestTerms& terms);
Bytes pack_init(std::span<const std::string> peer_addresses, std::optional<std::uint32_t> expected_nodes = {});
Bytes pack_repair_now(std::optional<std::uint32_t> partition);
/// The method for a kind of change, and its parameters.
std::string_view change_method(api::Change::Kind kind);
Bytes pack_change(const api::Change& change, const RequestTerms& terms);
Bytes pack_user_add(const api::User& user, const RequestTerms& terms);
Bytes pack_user_grants(std::string_view name, const api::Grants& grants, const RequestTerms& terms);
Bytes pack_user_rotate(std::string_view name, std::string_view token_hash, bool keep_old, const RequestTerms& terms);
/// For the methods that take only a timeout.
Bytes pack_terms(const RequestTerms& terms);
/// For the methods that take nothing.
Bytes pack_nothing();

}  // namespace starling::client
