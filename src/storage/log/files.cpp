#include "storage/log/files.hpp"

#include <algorithm>
#include <utility>

#include "base/hash.hpp"
#include "storage/log/file_names.hpp"
#include "storage/seal.hpp"

namespace starling::storage::log {

Result<Bytes> read_all(File& file) {
  const auto size = file.size();
  if (!size) return std::unexpected(size.error());
  Bytes bytes(*size, '\0');
  if (auto got = file.read(0, bytes); !got) return std::unexpected(std::move(got.error()));
  return bytes;
}

Result<bool> has_file(Files& files, const std::string& name) {
  const auto names = files.names();
  if (!names) return std::unexpected(names.error());
  return std::ranges::find(*names, name) != names->end();
}

Result<std::vector<std::uint32_t>> file_numbers(Files& files, std::string_view prefix) {
  const auto names = files.names();
  if (!names) return std::unexpected(names.error());
  std::vector<std::uint32_t> numbers;
  for (const std::string& name : *names)
    if (const auto number = number_in(name, prefix)) numbers.push_back(*number);
  std::ranges::sort(numbers);
  return numbers;
}

Result<> remove_files(Files& files, std::initializer_list<std::string_view> kinds) {
  const auto names = files.names();
  if (!names) return std::unexpected(names.error());
  for (const std::string& name : *names) {
    if (std::ranges::none_of(kinds, [&](std::string_view kind) { return name == kind || number_in(name, kind); }))
      continue;
    if (auto removed = files.remove(name); !removed) return removed;
  }
  return {};
}

Result<Bytes> read_checksummed(Files& files, const std::string& name) {
  const auto exists = has_file(files, name);
  if (!exists) return std::unexpected(exists.error());
  if (!*exists) return fail(ErrorCode::not_found, "the file " + name + " is missing");
  const auto file = files.open(name);
  auto bytes = file ? read_all(**file) : std::unexpected(file.error());
  if (!bytes) return bytes;
  if (const auto content = unseal(*bytes, hash64(name))) return Bytes(*content);
  return fail(ErrorCode::storage_failed, "the file " + name + " is damaged");
}

Result<> replace_checksummed(Files& files, const std::string& name, Bytes content) {
  seal(content, hash64(name));
  const std::string temporary = name + ".new";
  const auto file = files.open(temporary);
  if (!file) return std::unexpected(file.error());
  // The content is durable before it gets the name, so a crash leaves either the old file or the whole new one.
  auto done = (*file)->truncate(0);
  if (done) done = (*file)->write(0, content);
  if (done) done = (*file)->sync();
  if (done) done = files.rename(temporary, name);
  if (done) return files.sync_names();
  (void)files.remove(temporary);
  return done;
}

}  // namespace starling::storage::log
