#pragma once

#include <map>
#include <string>

#include "sim/explore/small_cluster.hpp"

namespace starling::sim {

/// Returns the cases that the explorer searches, by name.
inline const std::map<std::string, Case>& explored_cases() {
  using enum AtomicOp::Kind;
  using C = SmallCluster;
  constexpr auto one = Op::Strength::one;
  const auto claim = [](const char* name) { return AtomicOp{.kind = put, .value = name, .if_version = 0}; };
  const auto two_claims = [=](C& (C::*read)(HostIndex), bool as_items = false) {
    return case_of([=](C& c) {
      if (as_items) c.undisturbed([&] { c.use_items(); });
      c.set_attempts(1);
      c.atomic(0, claim("ann")).wait();
      c.atomic(1, claim("ben")).wait();
      c.undisturbed([&] {
        c.repair();
        for (const HostIndex host : {0U, 1U, 2U}) (c.*read)(host);
        c.wait();
      });
    });
  };
  static const std::map<std::string, Case> cases{
      {"two overwrites", case_of([](C& c) { c.overwrite(0).overwrite(2).wait(); })},
      {"an overwrite and a delete at once", case_of([](C& c) { c.overwrite(0).remove_all(2).wait(); })},
      {"a deleted overwrite", case_of([](C& c) {
         c.overwrite(0).wait();
         c.get(0, one).then().remove(1).wait();
       })},
      {"an edited overwrite", case_of([](C& c) {
         c.overwrite(0).wait();
         c.get(0, one).then().put(1).wait();
       })},
      {"a deleted put", case_of([](C& c) {
         c.put(0).wait();
         c.get(0, one).then().remove(1).wait();
       })},
      {"a put after a delete", case_of([](C& c) {
         c.remove_all(0).wait();
         c.put(1).wait();
       })},
      {"two touches", case_of(
                          [](C& c) {
                            c.undisturbed([&] { c.put(0, 9s).wait(); });
                            c.touch(0, 1h).touch(2, 1h).wait();
                          },
                          10s)},
      {"an atomic put after a delete", case_of([](C& c) {
         c.atomic(1, {.kind = remove}).wait();
         c.atomic(1, {.kind = put, .value = "milk"}).wait();
       })},
      {"a claim and a release", case_of([=](C& c) {
         c.undisturbed([&] { c.atomic(0, claim("ann")).wait(); });
         c.atomic(1, claim("ben")).wait();
         c.atomic(1, {.kind = remove}).wait();
       })},
      {"a scan of two claims", two_claims(&C::list)},
      {"a query of two claims", two_claims(&C::list, true)},
      {"the feed of two claims", two_claims(&C::read_feed)},
      {"a backup of two claims", two_claims(&C::back_up)},
  };
  return cases;
}

}  // namespace starling::sim
