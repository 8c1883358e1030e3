#include "starling/watch.hpp"

#include "client/implementation.hpp"
#include "client/waiting.hpp"
#include "starling/collection.hpp"

namespace starling::api {
namespace {

/// Repeats `poll`, also through outages, and returns the first result for which `advance` returns true.
auto poll_until_changed(const std::stop_token& stop, const auto& poll, const auto& advance) -> decltype(poll()) {
  while (!stop.stop_requested()) {
    auto result = poll();
    if (result ? advance(*result) : !is_outage(result.error())) return result;
    if (!result) client::sleep_until(std::chrono::steady_clock::now() + outage_pause, stop);
  }
  return Error{ErrorCode::timed_out, Outcome::refused, "the watch was stopped"};
}

}  // namespace

Result<AtomicValue> Watch::next() {
  const AtomicOptions options{.bucket = options_.bucket, .stop = options_.stop};
  std::optional<std::uint64_t>& known = options_.version;
  return poll_until_changed(
      options.stop, [&] { return known ? keys_.watch(key_, *known, options) : keys_.get(key_, options); },
      [&](const AtomicValue& state) { return std::exchange(known, state.version) != state.version; });
}

void Collection::changes(const ItemWatchOptions& options, Callback<ItemChanges> then) const {
  auto call = impl_->begin_on_key(protocol::method("item.watch"), {name_}, options);
  call->request.add_all(options, options.from_now ? Client::Impl::terms_of(*call) : RequestTerms());
  if (options.from_now) return impl_->submit(std::move(call), std::move(then));
  impl_->submit_watch(std::move(call), options.timeout, "ItemWatch", std::move(then));
}
Result<ItemChanges> Collection::changes(const ItemWatchOptions& options) const {
  return impl_->wait<ItemChanges>([&](auto then) { changes(options, then); });
}

ItemWatch Collection::watch(ItemWatchOptions options) const { return {*this, std::move(options)}; }

Result<ItemChanges> ItemWatch::next() {
  const auto advance = [this](const ItemChanges& changes) {
    options_.position = changes.position;
    return std::exchange(options_.from_now, false) || !changes.items.empty();
  };
  return poll_until_changed(
      options_.stop, [this] { return collection_.changes(options_); }, advance);
}

}  // namespace starling::api
