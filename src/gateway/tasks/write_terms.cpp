#include "gateway/tasks/write_terms.hpp"

#include "base/hash.hpp"
#include "gateway/tasks/requests.hpp"

namespace starling::gateway {
namespace {

// Fingerprints are stored, so every release must compute the same ones.

std::uint64_t hash_term(std::integral auto number) { return static_cast<std::uint64_t>(number); }
std::uint64_t hash_term(const Bytes& bytes) { return hash64(bytes); }

std::uint64_t hash_term(const std::vector<std::string>& tags) {
  std::uint64_t hash = 0;
  for (const std::string& tag : tags) hash = hash_words(hash, hash64(tag));
  return hash;
}

template <class T>
std::uint64_t hash_term(const std::optional<T>& term) {
  return term ? hash_words(hash_term(*term)) : 0;
}

std::uint64_t hash_terms(const auto&... terms) { return hash_words(hash_term(terms)...); }

}  // namespace

WriteTerms terms_of(const op::Put& put, const Options& options) {
  const Precondition condition = put.precondition.value_or(Precondition());
  return {.key = put.key,
          .fingerprint = hash_terms(put.value, put.context, put.content_type, condition.match, condition.none_match,
                                    put.if_version, put.ttl_ms ? put.ttl_ms : options.ttl_ms, put.expires,
                                    options.replace, put.read_first),
          .deletes = put.tombstone,
          .reads_first = reads_first(put)};
}

WriteTerms terms_of(const op::UploadCommit& commit, const Options& options) {
  WriteTerms terms = terms_of(commit.put, options);
  terms.key = commit.token.key;
  terms.fingerprint = hash_terms(terms.fingerprint, format::large::encode(commit.token.upload), commit.checksum);
  return terms;
}

WriteTerms terms_of(const op::Touch& touch, const Options&) {
  return {.key = touch.key, .fingerprint = hash_terms(touch.ttl_ms)};
}

WriteTerms terms_of(const op::Atomic& atomic, const Options&) {
  const wire::AtomicOperation& write = atomic.operation;
  return {.key = atomic.key,
          .fingerprint = hash_terms(std::to_underlying(write.kind), write.value, write.addend, write.if_version,
                                    write.if_value, write.ttl_ms, write.keep_ttl),
          .deletes = write.kind == wire::AtomicOperation::Kind::remove};
}

WriteTerms terms_of(const op::DeleteRange& deletion, const Options&) {
  const Bytes& collection = deletion.range.collection;
  return {.key = {.bytes = collection, .token = ring::token_of(collection)},
          .fingerprint = hash_terms(deletion.range.start, deletion.range.end),
          .part = hash64(deletion.cursor),
          .deletes = true};
}

}  // namespace starling::gateway
