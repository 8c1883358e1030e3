#include "kvcli/output/json_of.hpp"

#include <algorithm>
#include <initializer_list>

#include "base/ensure.hpp"

namespace starling::cli {
namespace {

using FieldNames = std::initializer_list<std::string>;

/// Puts the named members right after the member `anchor`. One that the object lacks becomes null.
void move_after(Json& object, const std::string& anchor, FieldNames names) {
  ensure(object.contains(anchor), "a result has lost a released field");
  Json ordered;
  for (const auto& member : object.items()) {
    if (!std::ranges::contains(names, member.key())) ordered[member.key()] = std::move(member.value());
    if (member.key() != anchor) continue;
    for (const std::string& name : names) ordered[name] = object.value(name, Json());
  }
  object = std::move(ordered);
}

/// Removes each named member that is null or an empty string.
void omit_empty(Json& object, FieldNames names) {
  for (const std::string& name : names)
    if (object.at(name).is_null() || object.at(name) == "") object.erase(name);
}

}  // namespace

void JsonFields::set(std::string_view name, Json&& value) { object[std::string(name)] = std::move(value); }

void keep_as_released(Json& json, protocol::results::Usage) {
  move_after(json, "written_stored_bytes", {"disk_free_bytes"});
  omit_empty(json, {"disk_free_bytes", "load", "overload", "repair"});
}

void keep_as_released(Json& json, protocol::results::Member) {
  move_after(json, "state", {"peer", "client", "generation", "incarnation", "weight"});
  omit_empty(json, {"machine", "standing", "usage", "security", "lag"});
  json.erase("slow_disk");
}

void keep_as_released(Json& json, protocol::results::Status) {
  // The command fills in "uploads", from another call.
  move_after(json, "waiting", {"uploads", "backup_age_ms", "users_age_ms", "garbage", "collections"});
  move_after(json, "warnings", {"problems"});
}

void keep_as_released(Json& json, protocol::results::Upload) { move_after(json, "id", {"state", "bytes", "age_ms"}); }

}  // namespace starling::cli
