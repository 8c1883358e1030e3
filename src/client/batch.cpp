#include "client/implementation.hpp"
#include "client/window.hpp"

/// mget and mput: one call for each key, many under way at once. Their requests leave in the same
/// turn of the loop, each straight to a replica of its own key, and each has its own retries and
/// outcome; a batch in one message would gain little and be as slow as its slowest item.
namespace starling::api {
namespace {

/// Enough to keep all nodes of a cluster busy.
constexpr std::size_t calls_of_a_batch = 1000;

template <class T, class Items, class StartOne>
std::vector<Result<T>> gather(const Background& background, const Items& items, auto size_of, StartOne start_one) {
  if (background.on_own_thread()) return {items.size(), Result<T>(would_wait_for_itself())};
  std::vector<Result<T>> results(items.size());
  Window window(std::min(calls_of_a_batch, background.options().calls_max));
  for (std::size_t i = 0; i < items.size(); ++i) {
    const std::size_t size = size_of(items[i]);
    window.enter(size);
    start_one(items[i], [&results, &window, i, size](Result<T> result) {
      results[i] = std::move(result);
      window.leave(size);
    });
  }
  window.wait_until_empty();
  return results;
}

/// Writes to a Client or a Collection.
std::vector<Result<Written>> put_each(const Background& background, auto& keys, std::span<const PutItem> items,
                                      const WriteOptions& options) {
  return gather<Written>(
      background, items, [](const PutItem& item) { return item.key.size() + item.value.size(); },
      [&](const PutItem& item, Callback<Written> then) {
        WriteOptions one = options;
        one.context = item.context;
        if (item.ttl) one.ttl = item.ttl;
        keys.put(item.key, item.value, one, std::move(then));
      });
}

}  // namespace

std::vector<Result<Reading>> Client::mget(std::span<const std::string> keys, const ReadOptions& options) {
  return gather<Reading>(
      impl_->background, keys, [](const std::string& key) { return key.size(); },
      [&](const std::string& key, Callback<Reading> then) { get(key, options, std::move(then)); });
}

std::vector<Result<Written>> Client::mput(std::span<const PutItem> items, const WriteOptions& options) {
  return put_each(impl_->background, *this, items, options);
}

std::vector<Result<Written>> Collection::mput(std::span<const PutItem> batch, const WriteOptions& options) const {
  return put_each(impl_->background, *this, batch, options);
}

}  // namespace starling::api
