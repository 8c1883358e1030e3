#pragma once

#include <array>
#include <concepts>
#include <type_traits>

/// The results of the client protocols. Each map has one list of fields, in the order in which a node sends them:
///
///     FIELD("backup_age_ms", Duration, if_set, "0.5.0", from.backup_age_ms, to.backup_age, "The time since ...");
///
/// A row has the field's name, its type, when it is sent, the first release that sends it, where the node takes it
/// `from`, where the C++ client reads it `to`, and its meaning. These follow from the rows:
///
///     MessagePack          gateway/results/packer.hpp
///     HTTP's JSON          gateway/http/json/results.hpp
///     the C++ client       client/fields.hpp
///     kvcli -f json        tools/kvcli/output/json_of.hpp
///     the reference and the schemas of openapi.json      tools/generate, which also uses each type's comment
///
/// A node compiles only the `from` column and a client only the `to` column, so neither sees the other's structs.
///
/// JSON of another shape than a result is a Document. Only one program writes it, so its list takes whatever it shows
/// as parameters, and a row has one source. See gateway/http/json/documents.hpp and tools/kvcli/documents.
///
///     JSON_FIELD("found", Flag, always, read.found(), "The key exists");
///
/// A list includes the rows of another by calling its fields().
namespace starling::protocol::results {

/// A boolean.
struct Flag {};
/// An integer from 0 to 2^53 - 1.
struct Number {};
/// A signed integer of 64 bits.
struct Integer {};
/// A signed integer of 64 bits as a decimal string, because JavaScript rounds numbers beyond 2^53.
struct Decimal {};
/// An unsigned integer of 64 bits.
struct Hash {};
/// A number of milliseconds.
struct Duration {};
/// A number of microseconds.
struct Microseconds {};
/// A number of milliseconds since 1970.
struct Time {};
/// A string.
struct Text {};
/// Any bytes: a bin. In JSON, a string if they are UTF-8, and otherwise `{"base64": "..."}`.
struct Bytes {};
/// Bytes that a client only sends back: a bin. In JSON, a string in base64.
struct Opaque {};
/// A string of 16 hex digits.
struct Id {};
/// A string of 16 hex digits, or an empty one for none.
struct IdOrNone {};
/// A string such as `127.0.0.1:4701`, or an empty one for none.
struct Address {};
/// A number of replicas, `one`, `quorum` or `all`.
struct Level {};

// Types that are made of others.

struct Map {};       ///< the base of a type with `fields`
struct Document {};  ///< the base of a JSON object with `fields`
struct Rows {};      ///< the base of `fields` that are only a part of other lists
struct Word {};      ///< the base of a type whose values are its `words`, in the order of the node's enumeration

template <class T>
struct Array {
  using Item = T;
};
/// A node sends nil for zero, or for an optional without a value.
template <class T>
struct OrNil {
  using Otherwise = T;
};

// When a field is sent. A client accepts the absence of any field, because the node may run an older release.

struct Always {};
inline constexpr Always always;

struct IfSet {};
/// `from` is an optional or a pointer. The field's meaning says when it is set.
inline constexpr IfSet if_set;

struct UnlessEmpty {};
/// Omits false, zero, and an empty string or array.
inline constexpr UnlessEmpty unless_empty;

struct Unused {};
/// Stands for a member that the client does not have, and for the object of the column that is not compiled.
inline constexpr Unused unused;

// The bases of a list's visitors, which select its rows and column.

struct RpcSender {};
struct HttpSender {};
struct Receiver {};

template <class Visitor, class Base>
concept Is = std::derived_from<std::remove_cvref_t<Visitor>, Base>;

}  // namespace starling::protocol::results

// These are macros because a function would compile both columns.

#define FIELD(name, Type, when, since, source, target, meaning) \
  if constexpr (Is<decltype(visit), Receiver>)                  \
    visit(name, Type(), when, target);                          \
  else                                                          \
    visit(name, Type(), when, source)

/// A field of a Document.
#define JSON_FIELD(name, Type, when, source, meaning) visit(name, Type(), protocol::results::when, source)

/// A field that HTTP's JSON lacks.
#define RPC_FIELD(...)                              \
  if constexpr (!Is<decltype(visit), HttpSender>) { \
    FIELD(__VA_ARGS__);                             \
  }

/// A field that only HTTP's JSON has.
#define HTTP_FIELD(...)                            \
  if constexpr (Is<decltype(visit), HttpSender>) { \
    FIELD(__VA_ARGS__);                            \
  }
