#pragma once

#include "client/fields.hpp"
#include "client/implementation.hpp"

/// Calls about the cluster's policy: users, bucket defaults and the upgrade.
namespace starling::api {

inline Result<PolicyReport> decode_policy_report(wire::Reader result) {
  PolicyReport report;
  read_fields(result, [&](BytesView name, wire::Reader& value) {
    if (name == "epoch") report.epoch = value.natural();
    if (name == "changed") report.changed = value.boolean();
    if (name == "unaware") report.unaware = byte_strings(value);
  });
  return checked(result, std::move(report));
}

/// Sends a request about the cluster to a configured node, or to another member if none is reachable.
template <class T>
Result<T> ask_cluster(auto& impl, std::unique_ptr<Call> call, Result<T> (*decode)(wire::Reader)) {
  call->audience = Audience::configured_first;
  return wait_for<T>(impl.background, [&](Callback<T> then) { impl.submit(std::move(call), decode, std::move(then)); });
}

/// Sends a change once: a delayed repeat could undo another administrator's later change.
Result<PolicyReport> change_policy(auto& impl, std::string_view method, auto pack) {
  auto call = impl.new_call(method, Repeat::never, {});
  call->params = pack(impl.terms_of(*call));
  return ask_cluster(impl, std::move(call), decode_policy_report);
}

}  // namespace starling::api
