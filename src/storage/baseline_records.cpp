#include "storage/baseline_records.hpp"

#include "storage/records.hpp"
#include "storage/transient_records.hpp"

namespace starling::storage {

Result<causal::Baselines> load_baselines(Engine& engine) {
  const auto records = engine.load_records();
  if (!records) return std::unexpected(records.error());
  causal::Baselines baselines;
  for (const auto& [name, sealed] : *records)
    if (name.starts_with(baseline_prefix)) (void)baselines.add(unseal_record(name, sealed).value_or(BytesView()));
  return baselines;
}

}  // namespace starling::storage
