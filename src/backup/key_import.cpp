#include "backup/key_import.hpp"

#include <memory>
#include <numeric>

#include "backup/atomic_restore.hpp"
#include "backup/core/steps.hpp"
#include "client/atomic_type.hpp"
#include "starling/collection.hpp"

namespace starling::backup {
namespace {

/// Returns whether a value has the attributes of the item's value with this index. A missing content type matches any,
/// since exports of earlier releases have none. Only a replace undoes a touch.
bool attributes_match(const Environment& environment, Existing existing, const api::AnyValue& current,
                      const ExportedKey& item, std::size_t index) {
  if (existing == Existing::replace && !environment.same_deadline(current.ttl, item.deadline(index))) return false;
  return item.content_type(index).empty() || current.content_type == item.content_type(index);
}

/// Returns the indexes of the small values that the key lacks, and removes the others from `current`.
std::vector<std::size_t> missing_values(const Environment& environment, Existing existing, const ExportedKey& item,
                                        std::vector<api::AnyValue>& current) {
  std::vector<std::size_t> missing;
  for (std::size_t i = 0; i < item.values.size(); ++i) {
    const auto same = std::ranges::find_if(current, [&](const api::AnyValue& value) {
      return !value.is_large() && value.bytes == item.values[i] &&
             attributes_match(environment, existing, value, item, i);
    });
    if (same == current.end())
      missing.push_back(i);
    else
      current.erase(same);
  }
  return missing;
}

api::WriteOptions options_for(const Environment& environment, const ExportedKey& item, std::size_t index,
                              std::string context) {
  api::WriteOptions options = environment.write_options(item.bucket, std::move(context), item.deadline(index));
  options.content_type = item.content_type(index);
  return options;
}

/// Calls `request` with the item's collection, or with the client for a plain key.
void in_space_of(const Environment& environment, const ExportedKey& item, const auto& request) {
  if (item.collection.empty())
    request(environment.client);
  else
    request(environment.client.collection(item.collection));
}

void import_atomic(const Environment& environment, Existing existing, ExportedKey item,
                   const std::function<void(api::Result<Imported>)>& done) {
  api::AtomicItem saved{{std::move(item.values.front()), item.atomic_version}, item.key, item.bucket, item.deadline(0)};
  saved.type = client::public_type(item.type);
  saved.collection = item.collection;
  const RestoreMode mode = existing == Existing::replace ? RestoreMode::replace : RestoreMode::missing;
  restore_atomic(environment, {mode}, std::move(saved), [done](const api::Result<Fate>& fate) {
    if (!fate) return done(fate.error());
    switch (*fate) {
      case Fate::created:
      case Fate::changed: return done(Imported::written);
      case Fate::unchanged: return done(Imported::unchanged);
      case Fate::expired: return done(Imported::expired);
      default: return done(Imported::skipped);
    }
  });
}

}  // namespace

bool drop_expired(const Environment& environment, ExportedKey& item) {
  bool any_left = item.expires_ms.empty();
  for (auto i = std::ssize(item.expires_ms); i-- > 0;) {
    if (!environment.has_passed(item.expires_ms.begin()[i])) {
      any_left = true;
    } else if (i < std::ssize(item.values)) {
      item.values.erase(item.values.begin() + i);
      item.expires_ms.erase(item.expires_ms.begin() + i);
      if (!item.content_types.empty()) item.content_types.erase(item.content_types.begin() + i);
    }
  }
  return any_left;
}

void import_key(const Environment& environment, Existing existing, ExportedKey item,
                std::function<void(api::Result<Imported>)> done) {
  if (item.atomic_version != 0) return import_atomic(environment, existing, std::move(item), done);
  const auto shared = std::make_shared<const ExportedKey>(std::move(item));
  auto on_read = [&environment, existing, shared, done = std::move(done)](api::Result<api::Holding> current) {
    if (!current) return done(current.error());
    const bool found = current->found();
    if (current->version && shared->values.size() > 1)
      return done(api::Error{api::ErrorCode::invalid, {}, "an atomic item has one value: resolve the siblings first"});
    if (current->version && !shared->content_type(0).empty())
      return done(
          api::Error{api::ErrorCode::invalid, {}, R"(an atomic item has no content type: remove "content_types")"});
    std::vector<std::size_t> missing = missing_values(environment, existing, *shared, current->values);
    const bool has_others = !current->values.empty();
    if (missing.empty() && (!has_others || existing == Existing::merge)) return done(Imported::unchanged);
    if (found && existing == Existing::skip) return done(has_others ? Imported::skipped : Imported::incomplete);
    if (found && existing == Existing::merge && current->version) return done(Imported::skipped);
    if (found && existing == Existing::merge) current->context.clear();
    if (existing == Existing::replace) {
      missing.resize(shared->values.size());
      std::iota(missing.begin(), missing.end(), 0);
    }
    const auto put = [&environment, shared, missing, context = current->context](std::size_t i,
                                                                                 const Completion& next) {
      const auto options = options_for(environment, *shared, missing[i], context);
      in_space_of(environment, *shared,
                  [&](auto&& space) { space.put(shared->key, shared->values[missing[i]], options, completes(next)); });
    };
    run_steps(missing.size(), 1, put, [done](const api::Result<void>& written) {
      if (!written) return done(written.error());
      done(Imported::written);
    });
  };
  in_space_of(environment, *shared, [&](auto&& space) {
    space.look(shared->key, environment.read_options(shared->bucket), std::move(on_read));
  });
}

LargeImport::LargeImport(const Environment& environment, Existing existing, ExportedKey item)
    : environment_(environment), existing_(existing), item_(std::move(item)) {
  auto current = environment_.client.look(item_.key, environment_.read_options(item_.bucket));
  if (!check(current)) return;
  current_ = *std::move(current);
  if (!current_.found()) existing_ = Existing::replace;
  if (existing_ == Existing::merge) current_.context.clear();
  // The context covers all current values, so where siblings are involved none of them can be kept.
  if (existing_ == Existing::replace && current_.values.size() + item_.values.size() + item_.large.size() > 2)
    current_.values.clear();
  start_value();
}

LargeImport::~LargeImport() {
  if (upload_) upload_->abort();
}

void LargeImport::start_value() {
  offset_ = 0;
  candidates_.clear();
  const std::size_t position = item_.values.size() + index_;
  if (environment_.has_passed(item_.deadline(position))) return;
  for (const api::AnyValue& value : current_.values)
    if (value.is_large() && value.size == item_.large[index_] &&
        attributes_match(environment_, existing_, value, item_, position))
      candidates_.push_back(value);
  if (candidates_.empty()) start_upload({});
}

void LargeImport::write(std::string_view piece) {
  while (!done() && !piece.empty()) {
    const std::string_view part = piece.substr(0, item_.large[index_] - offset_);
    piece.remove_prefix(part.size());
    if (!candidates_.empty()) compare(part);
    if (result_ && upload_) check(upload_->write(part));
    offset_ += part.size();
    if (result_ && offset_ == item_.large[index_]) finish_value();
  }
}

void LargeImport::compare(std::string_view piece) {
  const api::AnyValue same_prefix = candidates_.front();
  std::erase_if(candidates_, [&](const api::AnyValue& value) {
    const auto bytes = environment_.client.read(value, api::Range{offset_, piece.size()});
    return check(bytes) && *bytes != piece;
  });
  if (candidates_.empty()) start_upload(same_prefix);
}

void LargeImport::start_upload(const api::AnyValue& same_prefix) {
  if (!may_write()) return;
  upload_.emplace(environment_.client, item_.key,
                  options_for(environment_, item_, item_.values.size() + index_, current_.context));
  const auto copy = [this](std::string_view piece) { return upload_->write(piece); };
  if (offset_ > 0) check(environment_.client.read(same_prefix, copy, {0, offset_}));
}

void LargeImport::finish_value() {
  if (upload_ && !check(upload_->commit())) return;
  upload_.reset();
  if (++index_ < item_.large.size()) return start_value();
  const bool has_others = current_.values.size() > item_.values.size() + item_.large.size();
  for (const std::size_t i : missing_values(environment_, existing_, item_, current_.values))
    if (may_write())
      check(environment_.client.put(item_.key, item_.values[i], options_for(environment_, item_, i, current_.context)));
  if (has_others && result_ && existing_ == Existing::skip) result_ = Imported::skipped;
}

bool LargeImport::may_write() {
  if (!result_) return false;
  result_ = existing_ == Existing::skip ? Imported::skipped : Imported::written;
  return existing_ != Existing::skip;
}

}  // namespace starling::backup
