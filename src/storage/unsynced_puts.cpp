#include "storage/unsynced_puts.hpp"

#include <bitset>

#include "ring/ring.hpp"

namespace starling::storage {

UnsyncedPuts unsynced_puts(std::span<const Command> commands, std::span<const Result<Answer>> answers) {
  UnsyncedPuts puts;
  std::bitset<ring::partitions_max> has_issued;
  for (std::size_t i = 0; i < commands.size(); ++i) {
    // The tombstones of expired values take dots too, so a put after them is not its partition's first.
    if (const auto* remove = std::get_if<RemoveExpired>(&commands[i]))
      for (const Put& removal : remove->puts) has_issued.set(removal.partition.value);
    if (const auto* absent = std::get_if<DeleteAbsent>(&commands[i])) has_issued.set(absent->keys.partition.value);
    const auto* put = std::get_if<Put>(&commands[i]);
    if (put == nullptr || !answers[i] || has_issued.test(put->partition.value)) continue;
    has_issued.set(put->partition.value);
    if (put->recorded) continue;  // it issues two dots, and a peer that is two ahead indicates a rollback
    // Peers take an atomic proposal as proof of its proposer's durable vote.
    if (put->key.kind != ring::KeyKind::chunk && !ring::is_register(put->key.kind))
      puts.emplace_back(i, UnsyncedPut{std::get<PutAnswer>(*answers[i]).object});
  }
  return puts;
}

}  // namespace starling::storage
