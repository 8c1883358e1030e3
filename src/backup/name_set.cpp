#include "backup/name_set.hpp"

#include <algorithm>
#include <cstring>
#include <utility>

#include "base/ensure.hpp"
#include "format/item.hpp"

namespace starling::backup {

NameSet::Name NameSet::name_of(BytesView key) {
  Name name{ring::token_of(key).value};
  std::memcpy(&name.hash, mac_of({}, key).data(), sizeof name.hash);
  return name;
}

void NameSet::add(BytesView key) {
  constexpr std::size_t page_names = 4096;
  ensure(!token_, "names are added before the first lookup");
  const Name name = name_of(key);
  if (pages_.empty() || pages_.back().names.size() == page_names || name.token < pages_.back().last) {
    if (size_ > in_memory_max_) spill(pages_.back());
    pages_.push_back({.first = name.token});
  }
  pages_.back().last = name.token;
  pages_.back().names.push_back(name);
  ++size_;
}

void NameSet::spill(Page& page) {
  if (!file_) file_ = File::temporary();
  if (!*file_) return;
  File& file = **file_;
  const BytesView bytes(reinterpret_cast<const char*>(page.names.data()), page.names.size() * sizeof(Name));
  const std::uint64_t offset = file.position();
  file.write(bytes);
  if (file.flush()) page = {page.first, page.last, {}, offset, bytes.size()};
}

Outcome<> NameSet::seek(std::uint64_t token) {
  if (!token_) std::ranges::sort(pages_, {}, &Page::first);
  const bool restarts = token < std::exchange(token_, token).value_or(0);
  if (restarts) next_ = 0;
  std::erase_if(open_, [&](Page* page) {
    const bool closes = restarts || page->last < token;
    if (closes && page->bytes > 0) page->names = std::vector<Name>();
    return closes;
  });
  for (; next_ < pages_.size() && pages_[next_].first <= token; ++next_) {
    Page& page = pages_[next_];
    if (page.last < token) continue;
    if (page.bytes > 0) {
      const auto bytes = (*file_)->read(page.offset, page.bytes);
      if (!bytes) return std::unexpected(bytes.error());
      page.names.resize(page.bytes / sizeof(Name));
      bytes->copy(reinterpret_cast<char*>(page.names.data()), page.bytes);
    }
    open_.push_back(&page);
  }
  return {};
}

Outcome<bool> NameSet::contains(BytesView key) {
  const Name name = name_of(key);
  if (auto found = seek(name.token); !found) return std::unexpected(found.error());
  return std::ranges::any_of(open_, [&](const Page* page) {
    const auto same_token = std::ranges::equal_range(page->names, name.token, {}, &Name::token);
    return std::ranges::count(same_token, name.hash, &Name::hash) > 0;
  });
}

}  // namespace starling::backup
