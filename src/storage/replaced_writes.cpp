#include "storage/replaced_writes.hpp"

#include <algorithm>
#include <array>
#include <bit>

#include "base/byte_stream.hpp"
#include "base/hash.hpp"
#include "base/request_name.hpp"

namespace starling::storage {
namespace {

Token write_fingerprint(std::uint64_t generation, const ring::Key& key, const causal::Sibling& sibling) {
  const std::array words{little_endian(generation), little_endian(key.token.value), little_endian(sibling.request)};
  const auto bytes = std::bit_cast<std::array<char, sizeof words>>(words);
  return Token{hash64({bytes.data(), bytes.size()})};
}

}  // namespace

void ReplacedWrites::look_at(std::uint64_t generation, const ring::Key& key, const causal::Object& stored,
                             const causal::Object& incoming) {
  candidates_.clear();
  for (const causal::Object* object : {&stored, &incoming})
    for (const causal::Sibling& sibling : object->siblings)
      if (names_single_write(sibling.request))
        candidates_.push_back({sibling.dot, write_fingerprint(generation, key, sibling)});
}

bool ReplacedWrites::settle(causal::Object& result) {
  for (const Candidate& candidate : candidates_)
    if (result.find(candidate.dot) == nullptr) replaced_.keep(candidate.write, 1);
  const std::size_t before = result.siblings.size();
  for (const Candidate& candidate : candidates_)
    if (replaced_.find(candidate.write) != 0)
      std::erase_if(result.siblings, [&](const auto& it) { return it.dot == candidate.dot; });
  return result.siblings.size() != before;
}

}  // namespace starling::storage
