#pragma once

#include <doctest/doctest.h>

#include <string>
#include <string_view>

#include "security/cluster_key.hpp"

namespace starling::security {

inline const ClusterKey& old_key() {
  static const ClusterKey key = ClusterKey::generate().value();
  return key;
}

inline const ClusterKey& next_key() {
  static const ClusterKey key = ClusterKey::generate().value();
  return key;
}

template <class T>
void check_fails(const Result<T>& result, const std::string& words) {
  INFO("expected: ", words);
  REQUIRE_FALSE(result.has_value());
  INFO("message: ", result.error().message);
  CHECK(result.error().message.contains(words));
}

}  // namespace starling::security
