#include "otherbench/keys.hpp"

#include "common/load/keys.hpp"
#include "otherbench/redis.hpp"

namespace starling::otherbench {

Keys::Keys(const Plan& plan, const Target& target, std::uint64_t seed)
    : each_once_(plan.workload == Workload::load), random_(seed) {
  if (plan.workload == Workload::e) {
    bench::Plan same;
    same.workload = bench::Workload::e;
    same.keys = plan.keys;
    same.seed = seed;
    mix_.emplace(same);
    return;
  }
  for (std::uint32_t key = 0; key < plan.keys; ++key) {
    const std::uint16_t slot = plan.store == Store::redis ? slot_of(bench::key_name(key)) : target.first_slot;
    if (slot >= target.first_slot && slot <= target.last_slot) numbers_.push_back(key);
  }
}

std::optional<Request> Keys::draw() {
  if (mix_) {
    const auto [kind, key, limit] = mix_->draw();
    if (kind == bench::Kind::query)
      return Request{bench::key_name(key), bench::RangeQuery{.key = key, .limit = limit, .loaded = mix_->keys()}};
    const auto tag = static_cast<std::uint64_t>(std::chrono::system_clock::now().time_since_epoch().count());
    return Request{bench::inserted_name(key, tag)};
  }
  if (numbers_.empty() || (each_once_ && next_ == numbers_.size())) return std::nullopt;
  return Request{bench::key_name(numbers_[each_once_ ? next_++ : random_.below(numbers_.size())])};
}

}  // namespace starling::otherbench
