#pragma once

#include <cstdint>

#include "gateway/operation/operation.hpp"

namespace starling::gateway {

/// Describes a write of any kind to IdempotentWrite.
struct WriteTerms {
  ring::Key key;
  /// Hashes all that decides the write's effect. Levels and timeouts may differ between its attempts.
  std::uint64_t fingerprint{};
  std::uint64_t part{};  ///< tells apart the writes of this key that one idempotency key covers
  bool deletes{};
  bool reads_first{};  ///< the gateway reads the key before it writes, so a repeat would act on later values
  Bytes upload{};      ///< as in IdempotencyRecord
};

WriteTerms terms_of(const op::Put& put, const Options& options);
WriteTerms terms_of(const op::UploadCommit& commit, const Options& options);
WriteTerms terms_of(const op::Touch& touch, const Options& options);
WriteTerms terms_of(const op::Atomic& atomic, const Options& options);
WriteTerms terms_of(const op::DeleteRange& deletion, const Options& options);

}  // namespace starling::gateway
