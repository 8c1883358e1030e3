#include "redis/entry.hpp"

#include <utility>

#include "base/ensure.hpp"

namespace starling::redis {

Entry::Entry(const ProgramInput& input, Workspace& work) : input_(&input), work_(&work) {
  ensure(input.decoded == nullptr || !input.may_write, "elements are shared only while they cannot change");
  if (!input.value || input.time.has_passed(input.expires)) return;
  type_ = input.type;
  stored_ = *input.value;
  deadline_ = input.expires;
}

BytesView Entry::value() {
  if (elements_) owned_ = elements_->encode();
  return owned_ ? *owned_ : stored_;
}

std::size_t Entry::value_bytes() const {
  return elements_ ? elements_->encoded_bytes() : owned_ ? owned_->size() : stored_.size();
}

std::optional<std::int64_t> Entry::expires(Expiry::Kind form) const {
  if (deadline_ == 0) return std::nullopt;
  return form == Expiry::Kind::at ? deadline_ : input_->time.time_left(deadline_);
}

void Entry::assign(ValueType type, Bytes stored) {
  drop_value();
  owned_ = std::move(stored);
  mark_written(type);
}

Bytes& Entry::modify_string(std::size_t zero_padded_to) {
  ensure(!exists() || type_ == ValueType::string);
  if (!owned_) {
    work_->charge_bytes(stored_.size());
    owned_.emplace(stored_);
  }
  if (owned_->size() < zero_padded_to) {
    work_->charge_bytes(zero_padded_to - owned_->size());
    owned_->resize(zero_padded_to);
  }
  mark_written(ValueType::string);
  return *owned_;
}

Elements* Entry::elements(ValueType type) {
  ensure(!exists() || type_ == type);
  if (elements_) return &*elements_;
  if (exists() && input_->decoded != nullptr && input_->decoded->has_value()) {
    elements_ = std::exchange(*input_->decoded, std::nullopt);
    elements_->resume(*work_);
    return &*elements_;
  }
  if (owned_) stored_ = work_->keep(*std::exchange(owned_, std::nullopt));
  elements_.emplace(type, *work_);
  if (!exists() || elements_->load(stored_)) return &*elements_;
  elements_.reset();
  return nullptr;
}

void Entry::end_command() {
  if (!elements_) return;
  if (elements_->empty()) return remove();
  if (elements_->take_changed()) mark_written(elements_->type());
}

void Entry::set_expiry(Expiry expiry) {
  using enum Expiry::Kind;
  const ClusterTime& time = input_->time;
  if (expiry.kind == keep) return;
  if (expiry.kind == bucket_default)
    expiry = {input_->default_ttl_ms == 0 ? never : after, static_cast<std::int64_t>(input_->default_ttl_ms)};
  if (expiry.kind != never && std::cmp_less_equal(expiry.ms, expiry.kind == at ? time.earliest.unix_ms : 0))
    return remove();
  deadline_ = expiry.ms + (expiry.kind == after ? time.latest.value_or(time.earliest).unix_ms : 0);
  needs_time_ |= deadline_ != 0;
  changed_ = true;
}

void Entry::remove() {
  changed_ |= exists();
  type_.reset();
  deadline_ = 0;
  drop_value();
}

Entry Entry::snapshot() const {
  work_->charge(elements_ ? 2 * elements_->slots() : 0);
  work_->charge_bytes(owned_ ? owned_->size() : 0);
  return *this;
}

void Entry::move_changes_to(ProgramOutput& output) {
  output.changed = changed_;
  output.needs_time |= needs_time_;
  if (input_->decoded != nullptr && elements_ && !changed_) *input_->decoded = std::move(elements_);
  if (!changed_ || !exists()) return;
  output.value = elements_ ? elements_->encode() : owned_ ? *std::move(owned_) : Bytes(stored_);
  output.type = *type_;
  output.expires = deadline_;
}

void Entry::mark_written(ValueType type) {
  if (!std::exchange(type_, type)) set_expiry({});
  changed_ = true;
}

void Entry::drop_value() {
  stored_ = {};
  owned_.reset();
  elements_.reset();
}

}  // namespace starling::redis
