#include "storage/renaming.hpp"

#include <utility>
#include <vector>

#include "storage/baseline_records.hpp"
#include "storage/identity.hpp"
#include "storage/kept_state.hpp"
#include "storage/records.hpp"

namespace starling::storage {

namespace {

constexpr std::size_t hints_at_once = 1000;

struct Loaded {
  Identity identity;
  Renaming::Records records;  ///< owned by other modules
};

Result<Loaded> load(Engine& engine) {
  auto sealed_records = engine.load_records();
  if (!sealed_records) return std::unexpected(std::move(sealed_records.error()));
  Loaded loaded;
  for (const auto& [name, sealed] : *sealed_records) {
    const auto bytes = unseal_record(name, sealed);
    if (!bytes) return fail(ErrorCode::malformed, "the record \"" + name + "\" in the data directory is damaged");
    if (name == identity_record) loaded.identity = decode_identity(*bytes).value_or(Identity{});
    if (!name.starts_with(reserved_prefix)) loaded.records.emplace(name, *bytes);
  }
  return loaded;
}

Result<> save(Engine& engine, const Identity& identity, const Renaming::Records& before,
              const Renaming::Records& after) {
  for (const char* name : {identity_record, identity_copy_record})
    if (auto done = save_sealed_record(engine, name, encode(identity)); !done) return done;
  for (const auto& [name, bytes] : before)
    if (!after.contains(name))
      if (auto done = engine.save_record(name, {}); !done) return done;
  for (const auto& [name, bytes] : after)
    if (auto done = save_sealed_record(engine, name, bytes); !done) return done;
  return {};
}

Result<> rename_target(Engine& engine, NodeId before, NodeId after) {
  for (;;) {
    std::vector<std::pair<Engine::Hint, Bytes>> hints;
    auto done = engine.scan_hints(before, {}, [&](const Engine::Hint& hint, BytesView payload) {
      hints.emplace_back(hint, payload);
      return hints.size() < hints_at_once ? Engine::Visit::go_on : Engine::Visit::stop;
    });
    if (!done || hints.empty()) return done;
    for (const auto& [hint, payload] : hints) {
      Engine::Hint renamed = hint;
      renamed.target = after;
      if (auto saved = engine.save_hint(renamed); !saved) return std::unexpected(saved.error());
      if (!payload.empty())
        if (auto saved = engine.save_payload(renamed, payload); !saved) return saved;
      if (auto erased = engine.erase_hint(hint); !erased) return std::unexpected(erased.error());
    }
  }
}

Result<> rename_targets(Engine& engine, const Renaming& renaming) {
  const auto targets = engine.count_hints();
  if (!targets) return std::unexpected(targets.error());
  for (const auto& [target, count] : *targets)
    if (auto done = rename_target(engine, target, renaming.node(target)); !done) return done;
  return {};
}

/// The original keeps issuing under these actors. Damaged states are left to the boot, which resets them.
Result<> discard_actors(Engine& engine) {
  const auto states = engine.load_states();
  if (!states) return std::unexpected(states.error());
  const auto baselines = load_baselines(engine);
  if (!baselines) return std::unexpected(baselines.error());
  std::vector<Engine::StateRow> changed;
  for (const auto& [partition, sealed] : states->rows) {
    auto kept = decode_kept(partition, sealed, &*baselines);
    if (!kept || !kept->state.actor()) continue;
    kept->state.doubt_actor();
    changed.emplace_back(partition, encode_kept(partition, kept->state));
  }
  return changed.empty() ? Result<>{} : engine.save_states(changed);
}

}  // namespace

Result<> rename(Engine& engine, const Renaming& renaming) {
  auto loaded = load(engine);
  if (!loaded) return std::unexpected(std::move(loaded.error()));
  auto& [identity, records] = *loaded;
  const auto renamed = renaming.records(records);
  if (!renamed) return std::unexpected(renamed.error());
  if (!*renamed) return {};
  if (!identity.node) return fail(ErrorCode::malformed, "the node's identity in the data directory cannot be read");
  identity.node = renaming.node(identity.node);
  // One transaction: a new node id with the old actors would issue the same dots as the original.
  Result<> done = engine.begin();
  if (done) done = save(engine, identity, records, **renamed);
  if (done) done = discard_actors(engine);
  if (done) done = rename_targets(engine, renaming);
  if (done) done = engine.commit();
  if (!done) engine.rollback();
  return done;
}

}  // namespace starling::storage
