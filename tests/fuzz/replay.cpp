#include <cstdio>
#include <filesystem>
#include <fstream>
#include <iterator>

#include "fuzz.hpp"

/// fuzz_replay FUZZER DIRECTORY...: tries every file of the directories, and no input at all. An input that breaks a
/// promise stops the program; the last name printed is its file.
int main(int argc, char** argv) {
  const auto& fuzzers = starling::fuzz::fuzzers();
  if (argc < 3 || !fuzzers.contains(argv[1])) {
    std::fputs("usage: fuzz_replay FUZZER DIRECTORY...\n", stderr);
    return 2;
  }
  const auto try_input = fuzzers.at(argv[1]);
  try_input({});
  std::size_t tried = 0;
  for (int i = 2; i < argc; ++i) {
    for (const auto& entry : std::filesystem::directory_iterator(argv[i])) {
      std::printf("%s\n", entry.path().c_str());
      std::fflush(stdout);
      std::ifstream file(entry.path(), std::ios::binary);
      const starling::Bytes input{std::istreambuf_iterator<char>(file), {}};
      try_input(input);
      ++tried;
    }
  }
  std::printf("%zu inputs, and every promise was kept\n", tried);
  return tried > 0 ? 0 : 1;
}
