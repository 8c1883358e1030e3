#pragma once

#include <doctest/doctest.h>
#include <fmt/format.h>

#include <cstdlib>
#include <fstream>
#include <map>
#include <string>

#include "base/bytes.hpp"

/// Files of lines "name hex" or "name text": bytes that must stay as they are.
namespace starling::golden {

inline std::string hex(BytesView bytes) {
  std::string text;
  for (const char byte : bytes) text += fmt::format("{:02x}", static_cast<unsigned char>(byte));
  return text;
}

inline Bytes from_hex(const std::string& text) {
  Bytes bytes;
  for (std::size_t i = 0; i + 1 < text.size(); i += 2)
    bytes += static_cast<char>(std::stoi(text.substr(i, 2), nullptr, 16));
  return bytes;
}

using Lines = std::map<std::string, std::string>;

inline Lines load(const std::string& file) {
  const char* folder = std::getenv("GOLDEN");
  std::ifstream in(std::string(folder ? folder : "tests/golden") + "/" + file);
  Lines lines;
  for (std::string name, bytes; std::getline(in >> name >> std::ws, bytes);) lines[name] = bytes;
  REQUIRE(!lines.empty());
  return lines;
}

/// Every line is made today as it was, and whatever is new has been written down.
inline void compare(const Lines& kept, const Lines& made) {
  for (const auto& [name, bytes] : kept) {
    const auto found = made.find(name);
    INFO(name << " changed without a version: see docs/internals/contributing.md");
    CHECK((found == made.end() ? "is gone" : found->second) == bytes);
  }
  for (const auto& [name, bytes] : made) {
    INFO("new, to be written down once its version is right: " << name << " " << bytes);
    CHECK(kept.contains(name));
  }
}

}  // namespace starling::golden
