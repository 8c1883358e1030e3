#include "sim/monitors/ledger.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "causal/codec.hpp"
#include "causal/compressed.hpp"
#include "ring/ring.hpp"
#include "sim/world/keys.hpp"
#include "storage/transient_records.hpp"
#include "topology/cluster_record.hpp"

namespace starling::sim {

namespace {

Bytes original_value(const storage::Put& put) {
  return causal::is_compressed(put.sibling) ? decompress(put.sibling.value).value_or("") : Bytes(put.sibling.value);
}

}  // namespace

void Ledger::annotate(History& history) const {
  for (const auto& [key, value] : reissued_)
    if (const auto put = history.writer_of(number_of(key).value_or(0), value)) history.ops[*put].reissued = true;
  for (const auto& [key, value] : retried_)
    if (const auto put = history.writer_of(number_of(key).value_or(0), value))
      history.ops[*put].hedged |= !history.ops[*put].may_be_twice();
}

void Ledger::on_committed(const storage::Command& command, const Result<storage::Answer>& answer) {
  if (const auto* remove = std::get_if<storage::RemoveExpired>(&command)) {
    const auto* done = answer ? &std::get<storage::RemoveExpiredAnswer>(*answer) : nullptr;
    for (std::size_t i = 0; i < remove->puts.size(); ++i)
      on_committed(remove->puts[i], done ? Result<storage::Answer>(done->puts[i]) : answer);
    for (std::size_t i = 0; i < remove->merges.size(); ++i)
      on_committed(remove->merges[i], done ? Result<storage::Answer>(done->merges[i]) : answer);
  }
  on_linked(command, answer);
  const auto* put = std::get_if<storage::Put>(&command);
  const auto* merge = std::get_if<storage::Merge>(&command);
  const auto* get = std::get_if<storage::Get>(&command);
  if (get && answer) on_state(get->key, std::get<storage::GetAnswer>(*answer).object);
  if (merge && answer)
    if (const auto object = causal::decode_object(merge->object, &baselines_)) on_merged(merge->partition, *object);
  if (merge && answer) coverage_.judge("no lost row");
  if (const auto* merged = answer ? std::get_if<storage::MergeAnswer>(&*answer) : nullptr; merged && merged->row_lost)
    report("no lost row", "a replica had to defend its value against a state that nothing explains", merge->key);
  const auto* page = std::get_if<storage::MergePage>(&command);
  if (page && answer)
    for (const auto& row : page->rows) on_merged(page->partition, row.object);
  if (put && put->recorded) retried_.emplace_back(put->key, original_value(*put));
  if (put && answer) on_put(*put, std::get<storage::PutAnswer>(*answer));
  const auto* reap = std::get_if<storage::Reap>(&command);
  if (reap && answer) on_reaped(*reap, std::get<storage::ReapAnswer>(*answer));
  const auto* save = std::get_if<storage::SaveRecord>(&command);
  if (save && answer) on_saved(*save);
  if (put && !answer && answer.error().code == ErrorCode::storage_failed)
    for (int dots = put->recorded ? 2 : 1; dots > 0; --dots) in_doubt_[put->partition].insert(put->sibling.request);
}

void Ledger::on_linked(const storage::Command& command, const Result<storage::Answer>& answer) {
  const auto witness = [this](const auto& pages) {
    for (const auto& page : pages)
      for (const storage::UnseenRow& row : page.rows)
        if (const auto object = causal::decode_object(row.object, &baselines_)) on_merged(page.partition, *object);
  };
  if (const auto* read = answer ? std::get_if<storage::ReadChangesAnswer>(&*answer) : nullptr) witness(read->pages);
  if (const auto* merge = std::get_if<storage::MergeLinked>(&command); merge && answer) witness(merge->partitions);
  const auto* remove = std::get_if<storage::DeleteAbsent>(&command);
  if (remove && answer) on_deleted(*remove, std::get<storage::DeleteAbsentAnswer>(*answer));
}

void Ledger::on_deleted(const storage::DeleteAbsent& command, const storage::DeleteAbsentAnswer& answer) {
  for (const storage::UnseenRow& row : answer.rows) {
    const causal::Object object = causal::decode_object(row.object, &baselines_).value();
    // Another comparison may have added a tombstone in the same millisecond.
    std::optional<Issued> added;
    for (const causal::Sibling& sibling : object.siblings)
      if (sibling.tombstone && sibling.hlc == command.hlc &&
          (!added || requests_.contains(*added) || witnessed_.contains(*added)))
        added = {command.keys.partition, sibling.dot};
    if (added) on_issued(added->first, added->second, 0);
  }
}

void Ledger::on_put(const storage::Put& put, const storage::PutAnswer& answer) {
  if (answer.dot.actor && on_issued(put.partition, answer.dot, put.sibling.request))
    reissued_.emplace_back(put.key, original_value(put));
  if (answer.record.actor) on_issued(put.partition, answer.record, 0);
  keys_.emplace(put.key, put.partition);
  if (const auto object = causal::decode_object(answer.object, &baselines_)) on_state(put.key, *object);
}

bool Ledger::on_issued(PartitionId partition, causal::Dot dot, std::uint64_t request) {
  // A request that comes again finds what it wrote, and is told its dot.
  const auto [known, fresh] = requests_.try_emplace({partition, dot}, request);
  if (!fresh && request != 0 && known->second == request) return false;
  known->second = request;
  std::uint64_t& last = issued_[{partition, dot.actor}];
  // So does one whose failed commit has reached the disk: that dot is in a gap, and was told to no other request.
  if (fresh && request != 0 && dot.n < last && in_doubt_[partition].contains(request)) return false;
  const bool twice = dot.n <= last && !forgotten_by_all({partition, dot});
  if (twice || dot.n > last + 1 + in_doubt_[partition].size())
    violations_.push_back(
        {"no dot twice",
         fmt::format("partition {}: actor {} issued {} after {}", partition.value, to_string(dot.actor), dot.n, last),
         {}});
  last = dot.n;
  std::uint64_t& highest = highest_[{partition, dot.actor}];
  const bool again = dot.n <= highest;
  highest = std::max(highest, dot.n);
  again && !twice ? coverage_.excuse("no dot twice", Exemption::reissued_dot) : coverage_.judge("no dot twice");
  return again;
}

void Ledger::on_opened(Disk& disk) {
  for (const auto& [key, partition] : keys_)
    if (const auto answer = disk.look(storage::Get{partition, key}))
      on_state(key, std::get<storage::GetAnswer>(*answer).object);
}

void Ledger::on_state(const ring::Key& key, const causal::Object& object) {
  if (!object.filled()) report("whole objects", "a replica has a sibling that its own context does not cover", key);
  std::vector<causal::Dot> dots;
  for (const causal::Sibling& sibling : object.siblings)
    if (!sibling.tombstone) dots.push_back(sibling.dot);
  const auto [known, fresh] = digests_.try_emplace({key, causal::digest(object)}, dots);
  if (!fresh && known->second != dots) report("honest digests", "different siblings have one digest", key);
}

/// A replica that has not seen a delete would have to find out without the tombstone what it missed.
void Ledger::on_reaped(const storage::Reap& reap, const storage::ReapAnswer& answer) {
  for (const causal::Dot dot : answer.dots)
    for (const causal::Seen& witness : reap.witnesses)
      if (!witness.contains(dot))
        violations_.push_back(
            {"reaped by proof",
             fmt::format("partition {}: a tombstone went that another replica has not seen", reap.partition.value),
             {}});
}

void Ledger::on_saved(const storage::SaveRecord& save) {
  if (save.name.starts_with(storage::baseline_prefix)) (void)baselines_.add(save.bytes);
  if (save.name != topology::ring_record_name || save.bytes.empty()) return;
  const auto ring = ring::decode_ring(save.bytes);
  if (!ring) return;
  coverage_.judge("one ring");
  const auto [known, fresh] = rings_.try_emplace({ring->cluster(), ring->epoch()}, save.bytes);
  if (!fresh && known->second != save.bytes)
    violations_.push_back({"one ring", fmt::format("there are two rings of epoch {}", ring->epoch().value), {}});
}

void Ledger::report(std::string rule, std::string what, const ring::Key& key) {
  violations_.push_back({std::move(rule), std::move(what), number_of(key).value_or(0)});
}

void Ledger::on_merged(PartitionId partition, const causal::Object& object) {
  for (const causal::Sibling& sibling : object.siblings) witnessed_.insert({partition, sibling.dot});
}

}  // namespace starling::sim
