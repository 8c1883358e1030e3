#include "starling/collection.hpp"

#include "client/implementation.hpp"

/// Collection::update() and mput() are beside those of the Client, and its watches in watch.cpp.
namespace starling::api {
namespace {

/// Repeats item.count or item.delete_range until no cursor is left, and returns the sum.
template <class List>
Result<std::uint64_t> sum_over_range(auto& impl, const protocol::Method& method, std::string_view collection,
                                     const RangeOptions& options) {
  std::uint64_t sum = 0;
  std::string cursor;
  do {
    auto call = impl.begin_on_key(method, {collection}, options);
    call->request.add(protocol::cursor, cursor);
    call->request.add_all(options, impl.terms_of(*call));
    Result<RangePart> part = impl.template run<RangePart>(std::move(call), List());
    if (!part && method.writes() && sum > 0)
      return Error{ErrorCode::in_doubt, Outcome::in_doubt,
                   "the range is partly deleted (at least " + std::to_string(sum) + " items): " + part.error().message};
    if (!part) return std::move(part).error();
    sum += part->items;
    cursor = std::move(part->next);
    if (options.on_progress) options.on_progress(sum);
  } while (!cursor.empty());
  return sum;
}

}  // namespace

Collection Client::collection(std::string_view name) { return {*impl_, name}; }

void Collection::get(std::string_view key, const ReadOptions& options, Callback<Reading> then) const {
  impl_->submit(impl_->new_get(name_, key, options), std::move(then));
}
Result<Reading> Collection::get(std::string_view key, const ReadOptions& options) const {
  return impl_->wait<Reading>([&](auto then) { get(key, options, then); });
}

void Collection::look(std::string_view key, const ReadOptions& options, Callback<Holding> then) const {
  impl_->submit(impl_->new_get(name_, key, options), std::move(then));
}
Result<Holding> Collection::look(std::string_view key, const ReadOptions& options) const {
  return impl_->wait<Holding>([&](auto then) { look(key, options, then); });
}

void Collection::put(std::string_view key, std::string_view value, const WriteOptions& options,
                     Callback<Written> then) const {
  impl_->submit(impl_->new_put(name_, key, value, options), std::move(then));
}
Result<Written> Collection::put(std::string_view key, std::string_view value, const WriteOptions& options) const {
  return impl_->wait<Written>([&](auto then) { put(key, value, options, then); });
}

void Collection::set(std::string_view key, std::string_view value, const WriteOptions& options,
                     Callback<Written> then) const {
  impl_->set(name_, key, value, options, std::move(then));
}
Result<Written> Collection::set(std::string_view key, std::string_view value, const WriteOptions& options) const {
  return impl_->wait<Written>([&](auto then) { set(key, value, options, then); });
}

void Collection::remove(std::string_view key, const WriteOptions& options, Callback<Written> then) const {
  impl_->remove(name_, key, options, std::move(then));
}
Result<Written> Collection::remove(std::string_view key, const WriteOptions& options) const {
  return impl_->wait<Written>([&](auto then) { remove(key, options, then); });
}

void Collection::touch(std::string_view key, milliseconds ttl, const WriteOptions& options, Callback<bool> then) const {
  auto call = impl_->new_write(protocol::method("item.touch"), {name_, key, ttl.count()}, options);
  impl_->submit(std::move(call), std::move(then), results::Touched());
}
Result<bool> Collection::touch(std::string_view key, milliseconds ttl, const WriteOptions& options) const {
  return impl_->wait<bool>([&](auto then) { touch(key, ttl, options, then); });
}

void Collection::query(const QueryOptions& options, Callback<ScanPage> then) const {
  auto call = impl_->begin_on_key(protocol::method("item.query"), {name_}, options);
  call->request.add_all(options, Client::Impl::terms_of(*call));
  impl_->submit(std::move(call), std::move(then));
}
Result<ScanPage> Collection::query(const QueryOptions& options) const {
  return impl_->wait<ScanPage>([&](auto then) { query(options, then); });
}

ItemQuery Collection::items(QueryOptions options) const { return {*this, std::move(options)}; }

Result<std::uint64_t> Collection::count(const RangeOptions& options) const {
  return sum_over_range<results::ItemCount>(*impl_, protocol::method("item.count"), name_, options);
}

Result<std::uint64_t> Collection::remove_range(const RangeOptions& options) const {
  return sum_over_range<results::ItemsDeleted>(*impl_, protocol::method("item.delete_range"), name_, options);
}

std::optional<Result<ScanItem>> ItemQuery::next() {
  if (options_.limit == 0U) return std::nullopt;
  while (taken_ == page_.size()) {
    if (last_page_) return std::nullopt;
    Result<ScanPage> page = collection_.query(options_);
    if (!page) return std::move(page).error();
    last_page_ = page->cursor.empty();
    options_.cursor = std::move(page->cursor);
    page_ = std::move(page->items);
    taken_ = 0;
  }
  if (options_.limit) --*options_.limit;
  return std::move(page_[taken_++]);
}

ItemQuery::Iterator& ItemQuery::Iterator::operator++() {
  item_ = item_ && item_->has_value() ? query_->next() : std::nullopt;
  return *this;
}

}  // namespace starling::api
