#include "repair/trees.hpp"

#include "port/rest.hpp"

namespace starling::repair {

void Trees::start(Instant now) { paused_until_ = now + 1s; }

void Trees::heed(const storage::PartitionSurvey& survey) {
  if (survey.unstripped) unstripped_.insert(survey.partition);
  const auto [it, first] = built_for_.try_emplace(survey.partition, survey.live);
  const bool grown = survey.live > 2 * it->second + storage::MerkleTree::live_per_leaf;
  if (survey.tree_built && !grown) return;
  it->second = survey.live;
  want(survey.partition);
}

void Trees::go_on(Step& step) {
  if ((wanted_.empty() && unstripped_.empty()) || waiting_ || paused_until_) return;
  is_stripping_ = wanted_.empty();
  building_ = *(is_stripping_ ? unstripped_ : wanted_).begin();
  building_since_ = step.view.now;
  const auto tokens = step.tokens_of(building_);
  waiting_ = is_stripping_ ? step.store(storage::StripRows{building_, tokens.first, tokens.last})
                           : step.store(storage::BuildTree{building_, tokens.first, tokens.last});
}

std::optional<Instant> Trees::due() const { return paused_until_; }

void Trees::on_timer(Step& step) {
  if (!paused_until_ || step.view.now < *paused_until_) return;
  paused_until_.reset();
  go_on(step);
}

bool Trees::on_storage(port::Ticket ticket, Result<storage::Answer>& answer, Step& step) {
  if (ticket != waiting_) return false;
  waiting_.reset();
  if (is_stripping_) {
    if (!answer || expect<storage::StripRowsAnswer>(*answer).done) unstripped_.erase(building_);
  } else {
    // What cannot be read now is tried again when a look finds that the tree is missing.
    const bool over = !answer || expect<storage::BuildTreeAnswer>(*answer).built;
    if (answer && over) step.out.notice(port::NoticeKind::tree_built);
    if (over) wanted_.erase(building_);
  }
  if (!step.view.quiet()) paused_until_ = step.view.now + port::rest_after(step.view.now - building_since_);
  go_on(step);
  return true;
}

}  // namespace starling::repair
