#pragma once

#include <doctest/doctest.h>

#include <cstdio>
#include <string>

namespace starling {

/// Asserts a property that the product should have, but lacks. While `holds` is false, this prints the line by which
/// the test runner names the fault in its summary. Once it is true, the test fails until a CHECK replaces this call.
/// All other assertions of the test count as usual.
inline void check_known_fault(const std::string& fault, bool holds) {
  CHECK_MESSAGE(!holds, "the known fault '" << fault << "' is gone: assert its property with CHECK");
  if (!holds) std::printf("\nknown fault: %s\n", fault.c_str());
}

}  // namespace starling
