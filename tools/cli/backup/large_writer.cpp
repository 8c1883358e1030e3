#include "cli/backup/large_writer.hpp"

#include <algorithm>
#include <utility>

#include "cli/backup/patience.hpp"

namespace starling::cli {
namespace {

void count(KeyWriter::Lines& lines, std::size_t line) {
  lines.first = lines.count++ == 0 ? line : std::min(lines.first, line);
}

}  // namespace

void LargeWriter::begin(std::size_t line, ExportedKey item) {
  item_ = std::move(item);
  line_ = line;
  at_ = 0;
  written_ = lacks_ = failed_ = false;
  api::ReadOptions options = session_.read_before_write();
  options.bucket = item_->bucket;
  options.timeout = std::max<std::chrono::milliseconds>(options.timeout, patience);
  api::Result<api::Holding> there = client_.look(item_->key, options);
  there_ = {};
  if (check(there)) there_ = *std::move(there);
  writes_ = !there_.found() || existing_ != Existing::skip;
  // Its context covers all that is there, so that nothing of it is left to be kept.
  all_anew_ = existing_ == Existing::replace && there_.values.size() + item_->values.size() + item_->large.size() > 2;
  next_value();
}

api::WriteOptions LargeWriter::write_options() const {
  const bool beside = there_.found() && existing_ == Existing::merge;
  api::WriteOptions options = session_.write_options(beside ? "" : there_.context);
  options.bucket = item_->bucket;
  options.timeout = std::max<std::chrono::milliseconds>(options.timeout, patience);
  return options;
}

void LargeWriter::next_value() {
  offset_ = 0;
  begins_so_ = {};
  same_.clear();
  upload_.reset();
  if (!all_anew_)
    std::ranges::copy_if(there_.values, std::back_inserter(same_), [this](const api::AnyValue& value) {
      return value.is_large() && value.size == item_->large[at_];
    });
  if (same_.empty()) on_difference();
}

void LargeWriter::take(std::string_view piece) {
  while (item_ && !piece.empty()) {
    const std::string_view part = piece.substr(0, item_->large[at_] - offset_);
    piece.remove_prefix(part.size());
    if (!same_.empty() && !failed_) compare(part);
    if (upload_ && !failed_) check(upload_->write(part));
    offset_ += part.size();
    if (offset_ == item_->large[at_]) end_value();
  }
}

void LargeWriter::compare(std::string_view piece) {
  begins_so_ = same_.front();
  std::erase_if(same_, [&](const api::AnyValue& value) {
    if (failed_) return false;
    const api::Result<std::string> there = client_.read(value, {offset_, piece.size()});
    return check(there) && *there != piece;
  });
  if (same_.empty()) on_difference();
}

/// The key has no such value. What has come of it so far is read where it is the same.
void LargeWriter::on_difference() {
  if (!writes_) lacks_ = true;
  if (!writes_ || failed_) return;
  upload_.emplace(client_, item_->key, write_options());
  auto copy = [this](std::string_view piece) { return upload_->write(piece); };
  if (offset_ > 0) check(client_.read(begins_so_, copy, {0, offset_}));
}

void LargeWriter::end_value() {
  if (upload_ && !failed_) written_ |= check(upload_->commit());
  if (++at_ < item_->large.size()) return next_value();
  write_small_values();
  end();
}

void LargeWriter::write_small_values() {
  for (const std::string& value : item_->values) {
    const bool is_there = !all_anew_ && std::ranges::any_of(there_.values, [&](const api::AnyValue& each) {
      return !each.is_large() && each.bytes == value;
    });
    if (is_there || failed_) continue;
    if (writes_)
      written_ |= check(client_.put(item_->key, value, write_options()));
    else
      lacks_ = true;
  }
}

void LargeWriter::end() {
  count(failed_ ? counts_.failed : written_ ? counts_.written : lacks_ ? counts_.skipped : counts_.unchanged, line_);
  drop();
}

void LargeWriter::drop() {
  if (upload_ && !failed_ && offset_ < item_->large[std::min(at_, item_->large.size() - 1)]) upload_->abort();
  upload_.reset();
  item_.reset();
}

void LargeWriter::give_up() {
  if (!item_) return;
  failed_ = true;
  end();
}

void LargeWriter::fail(api::Error error) {
  if (std::exchange(failed_, true)) return;
  failures_.push_back({line_, item_->key, std::move(error)});
}

}  // namespace starling::cli
