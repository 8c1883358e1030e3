#include "common/load/mix.hpp"

namespace starling::bench {

Mix::Mix(const Plan& plan)
    : workload_(plan.workload), random_(plan.seed), keys_(plan.keys), limit_(plan.query_limit()) {
  using enum Workload;
  const bool of_ycsb = workload_ >= a && workload_ <= f;
  if (of_ycsb && !plan.uniform) zipfian_.emplace(keys_);
}

std::uint64_t Mix::any_key() { return zipfian_ ? zipfian_->scattered(random_) : random_.below(keys_); }

Mix::Drawn Mix::draw() {
  auto chance = [&](std::uint64_t percent) { return random_.chance(percent, 100); };
  switch (workload_) {
    case Workload::atomic_cas: return {Kind::update, passed_++ % keys_};
    case Workload::atomic_load:
    case Workload::load: return {Kind::insert, passed_++ % keys_};
    case Workload::clear: return {Kind::removal, passed_++ % keys_};
    case Workload::atomic_add:
    case Workload::atomic_put:
    case Workload::put: return {Kind::update, any_key()};
    case Workload::atomic_get:
    case Workload::get: return {Kind::read, any_key()};
    case Workload::a: return {chance(50) ? Kind::read : Kind::update, any_key()};
    case Workload::b: return {chance(95) ? Kind::read : Kind::update, any_key()};
    case Workload::c: return {Kind::read, any_key()};
    case Workload::d:
      if (!chance(95)) return {Kind::insert, keys_++};
      return {Kind::read, zipfian_ ? keys_ - 1 - zipfian_->rank(random_) : any_key()};
    case Workload::e:
      if (!chance(95)) return {Kind::insert, random_.below(keys_)};  // the new item follows this key
      return {Kind::query, any_key(), static_cast<std::uint32_t>(1 + random_.below(limit_))};
    case Workload::last: return {Kind::query, any_key(), limit_};
    case Workload::f: return {chance(50) ? Kind::read : Kind::read_modify_write, any_key()};
  }
  return {};
}

}  // namespace starling::bench
