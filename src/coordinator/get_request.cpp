#include "coordinator/get_request.hpp"

#include <algorithm>

#include "base/planted.hpp"
#include "causal/context_token.hpp"
#include "causal/parts.hpp"
#include "causal/retry.hpp"
#include "coordinator/hybrid_clock.hpp"

namespace starling::coordinator {

namespace {

template <class Object, class Take>
void for_each_shown(Object& object, Take take) {
  if (object.siblings.size() == 1 && object.live()) return take(object.siblings.front());
  std::vector<decltype(object.siblings.data())> shown;
  for (auto& sibling : object.siblings) {
    const auto is_duplicate = [&](const auto* earlier) { return causal::are_duplicates(*earlier, sibling); };
    if (!sibling.tombstone && std::ranges::none_of(shown, is_duplicate)) shown.push_back(&sibling);
  }
  for (auto* sibling : shown) take(*sibling);
}

}  // namespace

Progress GetRequest::answer(Read::Outcome&& outcome, Step& step) {
  if (!outcome) return read_.outdated() ? Progress::next_stage : Progress::waiting;
  if (!*outcome) {
    step.out.answer(client_, port::Failure{std::move(outcome->error()), {}});
    return Progress::finished;
  }
  causal::Object shown = causal::first_part(std::move(**outcome), shown_bytes_max);
  Bytes context = causal::seal_context(step.signing_secret(), read_.key().token, shown.context);
  if (planted(Bug::not_found_without_context) && !shown.live()) context.clear();
  if (reply_ == Reply::state) {
    step.out.answer(client_,
                    port::BackupReply{{backup_item(read_.key().bytes, std::move(shown))}, {}, std::move(context)});
    return Progress::finished;
  }
  std::vector<port::Origin> origins;
  if (reply_ == Reply::traced_values) origins = origins_of(shown);
  step.out.answer(client_, port::GetReply{values_of(std::move(shown)), std::move(context), std::move(origins)});
  return Progress::finished;
}

void GetRequest::on_deadline(Step& step) {
  step.out.notice(port::NoticeKind::request_timed_out);
  step.out.answer(client_, port::Failure{{ErrorCode::timed_out, "too few replicas answered in time"}, {}});
}

std::vector<Bytes> values_of(causal::Object object) {
  std::vector<Bytes> values;
  for_each_shown(object, [&](causal::Sibling& sibling) { values.push_back(std::move(sibling.value)); });
  return values;
}

std::vector<port::Origin> origins_of(const causal::Object& object) {
  std::vector<port::Origin> origins;
  for_each_shown(object, [&](const causal::Sibling& sibling) {
    origins.push_back({sibling.dot, HybridClock::unix_ms(sibling.hlc)});
  });
  return origins;
}

port::BackupReply::Item backup_item(Bytes key, causal::Object object) {
  const auto live = static_cast<std::uint32_t>(causal::live_dots(object).size());
  return {std::move(key), causal::encode_in_parts(std::move(object)), live};
}

}  // namespace starling::coordinator
