#include <algorithm>
#include <exception>
#include <thread>

#include "base/backoff.hpp"
#include "client/implementation.hpp"

namespace starling::api {
namespace {

/// The state machine of an update, shared by the blocking and the callback form.
///
/// The change is written once. If that leaves siblings, only the last of their writers merges them: if all did, the
/// merges would be siblings again. The others poll until their value is replaced, and take over if nothing happens.
class Update {
 public:
  enum class Next : std::uint8_t { read, write, end };  ///< a read follows a pause()

  Update(CollectionName collection, std::string_view key, const Client::Merge& merge, const Client::Edit& change,
         const WriteOptions& options, milliseconds timeout)
      : collection_(collection),
        key_(key),
        merge_(merge),
        change_(change),
        options_(options),
        deadline_(Loop::now() + timeout) {
    // Where the last write wins by default, a concurrent update would be lost.
    options_.replace = options.replace.value_or(false);
  }

  CollectionName collection() const { return collection_; }
  const std::string& key() const { return key_; }
  const std::string& value() const { return value_; }
  const WriteOptions& write_options() {
    options_.timeout = time_left();
    return options_;
  }
  ReadOptions read_options() { return read_before(write_options()); }

  Next on_read(Result<Reading> current) {
    if (keeps_ttl_ && current && current->found()) {
      options_.ttl = current->ttl;
      ttl_at_ = Loop::now();
    }
    if (stage_ == Stage::written) return current ? resolve(*std::move(current)) : Next::end;
    if (!current) return fail(std::move(current).error());
    is_atomic_ = current->version.has_value();
    std::vector<std::string>& values = current->values;
    if (stage_ == Stage::refused) {
      values.push_back(std::move(value_));
      value_ = merged(std::move(values));
    } else {
      value_ = change_(values.empty() ? std::nullopt : std::optional(merged(std::move(values))));
    }
    return write(std::move(current->context));
  }

  /// Reads back even without siblings if `was_disturbed`: clients may then use different coordinators, and neither of
  /// two concurrent writes reports the other. The writer that reads last sees both.
  Next on_written(const Result<Written>& written, bool was_disturbed) {
    write_took_ = std::chrono::ceil<milliseconds>(Loop::now() - write_began_);
    if (!written && stage_ != Stage::written) {
      const bool lost_race =
          written.error().code == ErrorCode::bad_context && written.error().outcome == Outcome::refused;
      if (is_atomic_ && lost_race && !expired()) return back_off();
      if (written.error().code != ErrorCode::too_many_siblings || expired()) return fail(written.error());
      stage_ = Stage::refused;
      return back_off();
    }
    stage_ = Stage::written;
    options_.request_id = 0;
    siblings_ = written ? written->siblings : 0;
    if (expired() || is_atomic_) return Next::end;
    if (!written || siblings_ > 1) return back_off();
    rounds_ = 0;
    return was_disturbed ? Next::read : Next::end;
  }

  /// Returns the jittered exponential backoff before the next read. Its unit is the duration of the last write.
  milliseconds pause() const {
    if (rounds_ == 0) return {};
    Random random(request_id_of({}));
    const milliseconds longest = std::clamp<milliseconds>(time_left() / 4, 0ms, 1s);
    const Duration pause = backoff(std::max(5ms, write_took_), longest, static_cast<std::uint32_t>(rounds_ - 1));
    return std::chrono::duration_cast<milliseconds>(with_jitter(pause, random));
  }

  Result<std::string> result() && { return error_ ? Result<std::string>(*std::move(error_)) : std::move(value_); }

  /// Ends the update after `merge` or `change` has thrown.
  Next abort(std::string why) {
    return fail(
        {ErrorCode::invalid, stage_ == Stage::written ? Outcome::in_doubt : Outcome::refused, std::move(why), {}});
  }

 private:
  enum class Stage : std::uint8_t {
    initial,
    refused,  ///< the key had too many siblings; the changed value is merged with them before the next attempt
    written,  ///< the change is in at least one sibling
  };
  static constexpr int polls_until_takeover = 3;

  /// Decides whether this writer has to merge the siblings that it has read back.
  Next resolve(Reading current) {
    std::vector<std::string>& values = current.values;
    if (values.empty()) return Next::end;  // deleted since
    const bool replaced = siblings_ > 0 && !std::ranges::contains(values, value_);
    if (values.size() == 1 || replaced || expired()) {
      value_ = merged(std::move(values));
      return Next::end;
    }
    const bool wrote_last = values.size() == siblings_ && values.back() == value_;
    idle_polls_ = values == polled_ ? idle_polls_ + 1 : 0;
    polled_ = std::move(values);
    if (!wrote_last && idle_polls_ < polls_until_takeover) return back_off();
    value_ = merge_(polled_);
    return write(std::move(current.context));
  }

  std::string merged(std::vector<std::string> values) const {
    return values.size() == 1 ? std::move(values.front()) : merge_(values);
  }
  Next write(std::string context) {
    options_.context = std::move(context);
    write_began_ = Loop::now();
    const auto elapsed = std::chrono::floor<milliseconds>(write_began_ - std::exchange(ttl_at_, write_began_));
    if (keeps_ttl_ && options_.ttl > 0ms) options_.ttl = std::max(1ms, *options_.ttl - elapsed);
    return Next::write;
  }
  Next back_off() {
    ++rounds_;
    return Next::read;
  }
  Next fail(Error error) {
    error_ = std::move(error);
    return Next::end;
  }
  bool expired() const { return Loop::now() >= deadline_; }
  milliseconds time_left() const {
    return std::max(milliseconds(1), std::chrono::ceil<milliseconds>(deadline_ - Loop::now()));
  }

  std::optional<std::string> collection_;
  std::string key_;
  Client::Merge merge_;
  Client::Edit change_;
  WriteOptions options_;
  bool keeps_ttl_{!options_.ttl && options_.expires_ms == 0};
  Instant deadline_;
  Stage stage_{};
  bool is_atomic_{};  ///< an atomic item refuses the write if it has changed, and the update starts over
  std::string value_;
  Instant ttl_at_;  ///< when the key had `options_.ttl` left
  Instant write_began_;
  milliseconds write_took_{};
  std::uint32_t siblings_{};         ///< after the last write; 0 if it failed
  int rounds_{};                     ///< of backoff
  std::vector<std::string> polled_;  ///< the siblings at the last read
  int idle_polls_{};                 ///< consecutive reads that found them unchanged
  std::optional<Error> error_;
};

/// An update driven by callbacks. The callback of the call in flight owns it.
struct AsyncUpdate {
  Update update;
  Callback<std::string> then;

  void end() { then(std::move(update).result()); }
  /// Calls Update::on_read() and turns exceptions into errors, since no caller could catch them.
  Update::Next on_read(Result<Reading> current) {
    try {
      return update.on_read(std::move(current));
    } catch (const std::exception& thrown) {
      return update.abort(thrown.what());
    } catch (...) {
      return update.abort("merge or change threw something other than a std::exception");
    }
  }
};

/// Creates a write through the key's first replica in whichever zone, so that concurrent updates report each other as
/// siblings.
std::unique_ptr<Call> new_update_write(const auto& impl, Update& update) {
  auto call = impl.new_put(update.collection(), update.key(), update.value(), update.write_options());
  call->routing = Routing::ring_order;
  return call;
}

template <class Impl>
void advance_update(Impl& impl, std::unique_ptr<AsyncUpdate> pending, Update::Next next) {
  if (next == Update::Next::end) return pending->end();
  Update& update = pending->update;
  if (next == Update::Next::read) {
    auto call = impl.new_get(update.collection(), update.key(), update.read_options());
    call->retry_at = call->began + update.pause();
    auto on_read = [&impl, pending = std::move(pending)](Result<Reading> current) mutable {
      const Update::Next then = pending->on_read(std::move(current));
      advance_update(impl, std::move(pending), then);
    };
    return impl.submit(std::move(call), Callback<Reading>(std::move(on_read)));
  }
  auto on_written = [&impl, pending = std::move(pending)](Result<Written> written) mutable {
    const Update::Next then = pending->update.on_written(written, impl.background.was_disturbed());
    advance_update(impl, std::move(pending), then);
  };
  impl.submit(new_update_write(impl, update), Callback<Written>(std::move(on_written)));
}

/// Runs an update on the caller's thread.
Result<std::string> run_update(auto& impl, Update update) {
  for (Update::Next next = Update::Next::read; next != Update::Next::end;) {
    if (next == Update::Next::write) {
      const Result<Written> written = impl.template run<Written>(new_update_write(impl, update));
      next = update.on_written(written, impl.background.was_disturbed());
    } else {
      std::this_thread::sleep_for(update.pause());
      auto call = impl.new_get(update.collection(), update.key(), update.read_options());
      next = update.on_read(impl.template run<Reading>(std::move(call)));
    }
  }
  return std::move(update).result();
}

}  // namespace

Result<std::string> Client::update(std::string_view key, const Merge& merge, const Edit& change,
                                   const WriteOptions& options) {
  return run_update(*impl_, {std::nullopt, key, merge, change, options, impl_->timeout_of(options.timeout)});
}

void Client::update(std::string_view key, const Merge& merge, const Edit& change, const WriteOptions& options,
                    Callback<std::string> then) {
  Update update(std::nullopt, key, merge, change, options, impl_->timeout_of(options.timeout));
  advance_update(*impl_, std::make_unique<AsyncUpdate>(std::move(update), std::move(then)), Update::Next::read);
}

Result<std::string> Collection::update(std::string_view key, const Merge& merge, const Client::Edit& change,
                                       const WriteOptions& options) const {
  return run_update(*impl_, {name_, key, merge, change, options, impl_->timeout_of(options.timeout)});
}

void Collection::update(std::string_view key, const Merge& merge, const Client::Edit& change,
                        const WriteOptions& options, Callback<std::string> then) const {
  Update update(name_, key, merge, change, options, impl_->timeout_of(options.timeout));
  advance_update(*impl_, std::make_unique<AsyncUpdate>(std::move(update), std::move(then)), Update::Next::read);
}

}  // namespace starling::api
