#include "coordinator/get_request.hpp"

#include <algorithm>

#include "base/planted.hpp"
#include "causal/attempts.hpp"
#include "causal/compressed.hpp"
#include "causal/parts.hpp"
#include "causal/visibility.hpp"
#include "coordinator/contexts.hpp"
#include "coordinator/hybrid_clock.hpp"

namespace starling::coordinator {

Progress GetRequest::finish(Result<causal::Object>&& outcome, Step& step) {
  if (!outcome) {
    step.out.answer(client_, port::Failure{std::move(outcome.error()), {}});
    return Progress::finished;
  }
  causal::Object shown = causal::first_part(std::move(*outcome), shown_bytes_max);
  Bytes context = seal_context(read_.key().token, shown, step);
  if (planted(Bug::not_found_without_context) && !shown.live()) context.clear();
  if (reply_ == Reply::state) {
    if (auto valid = decompress_row(shown); !valid) {
      step.out.answer(client_, port::Failure{std::move(valid.error()), {}});
      return Progress::finished;
    }
    step.out.answer(client_,
                    port::BackupReply{{backup_item(read_.key().bytes, std::move(shown))}, {}, std::move(context)});
    return Progress::finished;
  }
  if (auto found = show_values(shown, read_.key(), step.view, reply_))
    step.out.answer(client_, port::GetReply{.values = std::move(found->values),
                                            .context = std::move(context),
                                            .origins = std::move(found->origins),
                                            .ttls_ms = found->ttls_ms(step.view.time),
                                            .unanimous = read_.unanimous(),
                                            .time = step.view.time});
  else
    step.out.answer(client_, port::Failure{std::move(found.error()), {}});
  return Progress::finished;
}

void GetRequest::on_deadline(Step& step) {
  step.out.notice(port::NoticeKind::request_timed_out);
  step.out.answer(client_, port::Failure{{ErrorCode::timed_out, "too few replicas answered in time"}, {}});
}

std::vector<std::uint64_t> Shown::ttls_ms(const ClusterTime& time) const {
  std::vector<std::uint64_t> ttls;
  for (const std::uint64_t deadline : deadlines) ttls.push_back(time.time_left(deadline));
  return ttls;
}

Result<> decompress_row(causal::Object& object) {
  const auto done = causal::decompress_values(object);
  if (done) return {};
  return fail(ErrorCode::storage_failed, done.error().message + ": replace or delete the key");
}

Result<Shown> show_values(causal::Object& object, const ring::Key& key, const View& view, GetRequest::Reply reply) {
  if (auto valid = decompress_row(object); !valid) return std::unexpected(std::move(valid.error()));
  Shown shown;
  const auto take = [&](causal::Sibling& value) {
    shown.values.push_back(std::move(value.value).take());
    if (reply == GetRequest::Reply::traced_values)
      shown.origins.push_back({value.dot, HybridClock::unix_ms(value.hlc)});
  };
  const bool nothing_to_hide = object.siblings.size() == 1 && object.siblings.front().expires == 0;
  if (nothing_to_hide || (reply == GetRequest::Reply::stored_values && !planted(Bug::expired_manifest_hidden))) {
    for (causal::Sibling& sibling : object.siblings)
      if (causal::is_value(sibling)) take(sibling);
    return shown;
  }
  const auto visible = causal::visible(object, view.time.earliest.unix_ms, defaults_for(key, view).replace);
  const bool expires = std::ranges::any_of(visible, [](const causal::Visible& value) { return value.deadline != 0; });
  if (expires && !view.time.latest) return std::unexpected(unknown_time());
  for (const auto& [index, deadline] : visible) {
    take(object.siblings[index]);
    if (expires) shown.deadlines.push_back(deadline);
  }
  return shown;
}

port::BackupReply::Item backup_item(Bytes key, causal::Object object) {
  object = causal::without_attempts(std::move(object));
  const auto live = static_cast<std::uint32_t>(std::ranges::count_if(object.siblings, causal::is_value));
  return {std::move(key), causal::encode_in_parts(std::move(object)), live};
}

}  // namespace starling::coordinator
