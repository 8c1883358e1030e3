#include "coordinator/informed_write.hpp"

#include <algorithm>

#include "causal/context_token.hpp"
#include "causal/retry.hpp"

namespace starling::coordinator {

Progress InformedWrite::decide(Read::Outcome outcome, Step& step) {
  if (!outcome) return read_.outdated() ? Progress::next_stage : Progress::waiting;
  if (!*outcome) {
    refuse(client_, std::move(outcome->error()), step.out);
    return Progress::finished;
  }
  const causal::Object& current = **outcome;
  // A retried delete that finds its own tombstone replicates it again, and leaves the values written since.
  const auto is_first_attempt = [this](const causal::Sibling& stored) {
    return stored.tombstone && stored.request != 0 &&
           causal::client_id_hash(stored) == causal::client_id_hash({.request = write_.client_request});
  };
  const bool is_retry = !saved_ && write_.client_request != 0 && current.live() &&
                        std::ranges::any_of(current.siblings, is_first_attempt);
  causal::VersionVector replaced = is_retry ? causal::VersionVector() : current.context;
  // Covering the saved dots keeps a later join of the same state from adding each value a second time.
  if (saved_)
    for (const causal::Dot dot : saved_->dots) replaced.advance(dot);
  Bytes context =
      saved_ && saved_->as_sibling ? Bytes() : causal::seal_context(step.signing_secret(), read_.key().token, replaced);
  if (!changes(current)) {
    answer(client_, {.siblings = 0, .context = std::move(context)}, step.out);
    return Progress::finished;
  }
  write_.context = std::move(context);
  has_read_ = true;
  return Progress::next_stage;
}

bool InformedWrite::changes(const causal::Object& current) const {
  if (!saved_) return current.live();
  const std::vector<causal::Dot> live = live_dots(current);
  if (!saved_->as_sibling) return live != saved_->dots;
  return std::ranges::find(live, saved_->dots[saved_->index]) == live.end();
}

void InformedWrite::on_deadline(Step& step) {
  step.out.notice(port::NoticeKind::request_timed_out);
  refuse(client_, {ErrorCode::timed_out, "the values to replace could not be read in time"}, step.out);
}

}  // namespace starling::coordinator
