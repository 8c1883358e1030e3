#pragma once

#include "protocol/results/field.hpp"

/// The results about uploads.
namespace starling::protocol::results {

/// The state of an unfinished upload.
struct UploadState : Word {
  static constexpr std::array words{"open", "restoring", "aborted"};
};

/// How far an upload has come.
struct UploadProgress : Map {
  static void fields(auto& visit, const auto& from, auto& to) {
    FIELD("key", Bytes, if_set, "0.5.0", from.key, unused, "Only from `kv.upload_find`: the upload's key");
    FIELD("checksum", Number, if_set, "0.5.0", from.checksum, to.checksum,
          "Only from `kv.upload_find`: the CRC-32 that was sent with the piece of the given token");
    FIELD("checksum_offset", Number, if_set, "0.5.0", from.checksum_offset, to.checksum_offset,
          "With `checksum`: the end of that piece");
    FIELD("upload", Opaque, always, "0.2.0", from.token, to.token, "The token for the next request");
    FIELD("offset", Number, always, "0.2.0", from.offset, to.offset, "Where the next piece begins");
    FIELD("piece", Number, always, "0.2.0", from.piece, to.piece,
          "Each piece but the last must have a multiple of this size");
    FIELD("ahead", Array<Opaque>, always, "0.2.0", from.ahead, to.ahead,
          "The tokens for further pieces of that size, which may be sent without waiting");
  }
};

/// An upload that has not become a value.
struct Upload : Map {
  static void fields(auto& visit, const auto& from, auto& to) {
    FIELD("id", Text, always, "0.3.0", from.id, to.id, "Its id, for `uploads.abort`");
    FIELD("bucket", Bytes, always, "0.3.0", from.end.key.bucket(), to.bucket, "The bucket of its key");
    FIELD("key", Bytes, always, "0.3.0", from.end.key.key(), to.key,
          "Its key; empty unless the caller may read the bucket");
    FIELD("state", UploadState, always, "0.3.0", from.state, to.state, "Its state");
    FIELD("bytes", Number, always, "0.3.0", from.end.bytes, to.bytes, "The bytes stored so far, per replica");
    FIELD("age_ms", Duration, always, "0.3.0", from.age_ms, to.age, "The time since it began");
  }
};

}  // namespace starling::protocol::results
