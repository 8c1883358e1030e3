// The commands of erasure_commands.hpp.
#include <utility>

#include "base/planted.hpp"
#include "storage/row_page.hpp"
#include "storage/shard.hpp"

namespace starling::storage {

Shard::Outcome<Answer> Shard::execute(const FindRemnants& find) {
  constexpr std::size_t step_bytes = std::size_t{1024} * 1024;  // requests wait for each step
  if (auto may = may_be_used(find.partition); !may) return Result<Answer>(std::unexpected(std::move(may.error())));
  const auto is_irregular = [&](Token, const RowSummary& row) {
    return !row.single || row.spent || (row.expiry_s != 0 && row.expiry_s <= find.due_ms / 1000);
  };
  FindRemnantsAnswer answer;
  std::size_t bytes = 0;
  const auto take = [&](const ring::Key& key, causal::Object& outline, std::size_t row_bytes) {
    if (find.tokens.empty() && std::exchange(bytes, bytes + row_bytes) >= step_bytes) return RowPage::Verdict::no_room;
    if (!find.tokens.empty() || find.registers || is_irregular(key.token, summary_of(key.token, outline)))
      answer.rows.push_back({key, std::move(outline)});
    return RowPage::Verdict::taken;
  };

  std::vector<RowPage> pages;
  for (const Token token : find.tokens) pages.push_back({.first = token, .last = token});
  if (pages.empty()) {
    RowPage& page = pages.emplace_back(RowPage{.first = find.first, .last = find.last, .after = find.after});
    page.skips = find.registers ? +[](ring::KeyKind kind) { return !ring::is_register(kind); } : ring::is_register;
    if (!find.registers) page.needs = is_irregular;
  } else if (auto fetched = prefetch(find.tokens); !fetched) {
    return std::unexpected(std::move(fetched.error()));
  }
  for (RowPage& page : pages) {
    page.rows_max = tree_rows_;
    page.names_only = true;
    auto read_to = page.read(*engine_, &baselines_, take);
    if (!read_to) return std::unexpected(std::move(read_to.error()));
    if (!*read_to) {
      slot(find.partition).damaged = true;
      return Result<Answer>(std::unexpected(std::move(read_to->error())));
    }
    answer.complete_to = **std::move(read_to);
  }
  return answer;
}

Shard::Outcome<Answer> Shard::execute(const MarkFiles&) { return MarkFilesAnswer{engine_->file_position()}; }

Shard::Outcome<Answer> Shard::execute(const EraseFiles&) { return erased_; }

void Shard::erase_files(const EraseFiles& erase) {
  if (poison_) return;
  auto step = engine_->erase_files(erase);
  if (!step && step.error().code != ErrorCode::disk_full) return poison(step.error());
  erased_ = step.value_or({.done = true,
                           .erased_through = planted(Bug::erased_on_full_disk) ? erase.through : 0,
                           .obstacle = "has too little free space to rewrite its files; free some"});
  if (erased_.done && erase_old_copies_) erase_old_copies_(erase, erased_);
}

}  // namespace starling::storage
