#include "client/answer.hpp"

#include "client/fields.hpp"

namespace starling::client {
namespace {

api::Usage usage_of(wire::Reader& map) {
  api::Usage usage;
  read_fields(map, [&](BytesView name, wire::Reader& value) {
    if (name == "keys") usage.keys = value.natural();
    if (name == "data_bytes") usage.data_bytes = value.natural();
    if (name == "disk_free_bytes") usage.disk_free_bytes = value.natural();
    if (name == "memory_bytes") usage.memory_bytes = value.natural();
    if (name == "memory_limit_bytes") usage.memory_limit_bytes = value.natural();
    if (name == "index_entries") usage.index_entries = value.natural();
    if (name == "index_capacity") usage.index_capacity = value.natural();
    if (name == "uptime_seconds") usage.uptime_seconds = value.natural();
  });
  return usage;
}

api::Security security_of(wire::Reader& map) {
  api::Security security;
  read_fields(map, [&](BytesView name, wire::Reader& value) {
    if (name == "mode") security.mode = value.bytes();
    if (name == "key_fingerprints") security.key_fingerprints = byte_strings(value);
    if (name == "plain_clients") security.plain_clients = value.natural();
    if (name == "plain_peers") security.plain_peers = value.natural();
  });
  return security;
}

api::Member member_of(wire::Reader& map) {
  api::Member member;
  read_fields(map, [&](BytesView name, wire::Reader& value) {
    if (name == "id") member.id = value.bytes();
    if (name == "name") member.name = value.bytes();
    if (name == "zone") member.zone = value.bytes();
    if (name == "machine") member.machine = value.bytes();
    if (name == "state") member.state = value.bytes();
    if (name == "peer") member.peer_address = value.bytes();
    if (name == "client") member.client_address = value.bytes();
    if (name == "generation") member.generation = value.natural();
    if (name == "incarnation") member.incarnation = small(value);
    if (name == "weight") member.weight = small(value);
    if (name == "in_ring") member.in_ring = value.boolean();
    if (name == "self") member.self = value.boolean();
    if (name == "slow_disk") member.slow_disk = value.boolean();
    if (name == "standing") member.standing = value.bytes();
    if (name == "release") member.release = value.bytes();
    if (name == "usage") member.usage = usage_of(value);
    if (name == "security") member.security = security_of(value);
  });
  return member;
}

std::vector<api::Member> members_of(wire::Reader& array) {
  std::vector<api::Member> members;
  read_items(array, [&](wire::Reader& item) { members.push_back(member_of(item)); });
  return members;
}

std::vector<std::chrono::milliseconds> times_to_live(wire::Reader& array) {
  std::vector<std::chrono::milliseconds> times;
  read_items(array, [&](wire::Reader& item) { times.push_back(time_to_live(item)); });
  return times;
}

api::AnyValue large_value_of(wire::Reader& map) {
  api::AnyValue large;
  read_fields(map, [&](BytesView name, wire::Reader& value) {
    if (name == "size") large.size = value.natural();
    if (name == "read") large.handle = value.bytes();
    if (name == "content_type") large.content_type = value.bytes();
    if (name == "ttl_ms") large.ttl = time_to_live(value);
    if (name == "expires_ms") large.expires_ms = deadline_ms(value);
  });
  if (large.handle.empty()) map.fail();
  return large;
}

api::AnyValue any_value_of(wire::Reader& value) {
  if (value.peek() == wire::Kind::map) return large_value_of(value);
  std::string bytes(value.bytes());
  return {.size = bytes.size(), .bytes = std::move(bytes)};
}

std::vector<api::AnyValue> any_values(wire::Reader& array) {
  std::vector<api::AnyValue> values;
  read_items(array, [&](wire::Reader& item) { values.push_back(any_value_of(item)); });
  return values;
}

api::ScanItem scan_item_of(wire::Reader& map) {
  api::ScanItem item;
  read_fields(map, [&](BytesView name, wire::Reader& value) {
    if (name == "key") item.key = value.bytes();
    if (name == "values") item.values = byte_strings(value);
    if (name == "context") item.context = value.bytes();
    if (name == "bucket") item.bucket = value.bytes();
    if (name == "large") item.large = any_values(value);
    if (name == "content_types") item.content_types = byte_strings(value);
    if (name == "ttl_ms") item.ttl = time_to_live(value);
    if (name == "ttls_ms") item.ttls = times_to_live(value);
    if (name == "expires_ms")
      read_items(value, [&](wire::Reader& each) { item.expires_ms.push_back(deadline_ms(each)); });
  });
  return item;
}

std::vector<std::uint32_t> small_numbers(wire::Reader& array) {
  std::vector<std::uint32_t> numbers;
  read_items(array, [&](wire::Reader& item) { numbers.push_back(small(item)); });
  return numbers;
}

api::RingInfo::Moving moving_of(wire::Reader& map) {
  api::RingInfo::Moving moving;
  read_fields(map, [&](BytesView name, wire::Reader& value) {
    if (name == "partition") moving.partition = small(value);
    if (name == "present") moving.present = small_numbers(value);
    if (name == "next") moving.next = small_numbers(value);
  });
  return moving;
}

api::Problem problem_of(wire::Reader& map) {
  api::Problem problem;
  read_fields(map, [&](BytesView name, wire::Reader& value) {
    if (name == "what") problem.what = value.bytes();
    if (name == "advice") problem.advice = value.bytes();
  });
  return problem;
}

api::TraceStep trace_step_of(wire::Reader& map) {
  api::TraceStep step;
  read_fields(map, [&](BytesView name, wire::Reader& value) {
    if (name == "after_us") step.after = std::chrono::microseconds(value.natural());
    if (name == "node") step.node = value.bytes();
    if (name == "what") step.what = value.bytes();
  });
  return step;
}

std::vector<api::TraceStep> trace_of(wire::Reader& array) {
  std::vector<api::TraceStep> trace;
  read_items(array, [&](wire::Reader& item) { trace.push_back(trace_step_of(item)); });
  return trace;
}

api::Origin origin_of(wire::Reader& map) {
  api::Origin origin;
  read_fields(map, [&](BytesView name, wire::Reader& value) {
    if (name == "writer") origin.writer = value.bytes();
    if (name == "write") origin.write = value.natural();
    if (name == "written_ms")
      origin.written = std::chrono::system_clock::time_point(std::chrono::milliseconds(value.natural()));
  });
  return origin;
}

std::vector<api::Origin> origins_of(wire::Reader& array) {
  std::vector<api::Origin> origins;
  read_items(array, [&](wire::Reader& item) { origins.push_back(origin_of(item)); });
  return origins;
}

}  // namespace

api::Result<api::Reading> decode_reading(wire::Reader result) {
  api::Reading reading;
  read_fields(result, [&](BytesView name, wire::Reader& value) {
    if (name == "values") reading.values = byte_strings(value);
    if (name == "context") reading.context = value.bytes();
    if (name == "trace") reading.trace = trace_of(value);
    if (name == "origins") reading.origins = origins_of(value);
    if (name == "ttl_ms") reading.ttl = time_to_live(value);
    if (name == "other_kind") reading.other_kind = true;
    if (name == "ttls_ms") reading.ttls = times_to_live(value);
  });
  return checked(result, std::move(reading));
}

api::Result<api::Holding> decode_holding(wire::Reader result) {
  api::Holding holding;
  std::vector<std::string> types;
  std::vector<std::chrono::milliseconds> ttls;
  read_fields(result, [&](BytesView name, wire::Reader& value) {
    if (name == "values") holding.values = any_values(value);
    if (name == "context") holding.context = value.bytes();
    if (name == "trace") holding.trace = trace_of(value);
    if (name == "origins") holding.origins = origins_of(value);
    if (name == "other_kind") holding.other_kind = true;
    if (name == "ttl_ms") holding.ttl = time_to_live(value);
    if (name == "ttls_ms") ttls = times_to_live(value);
    if (name == "content_types") types = byte_strings(value);
  });
  for (std::size_t i = 0; i < types.size() && i < holding.values.size(); ++i) holding.values[i].content_type = types[i];
  for (std::size_t i = 0; i < ttls.size() && i < holding.values.size(); ++i) holding.values[i].ttl = ttls[i];
  return checked(result, std::move(holding));
}

api::Result<std::string> decode_bytes(wire::Reader result) {
  std::string bytes(result.bytes());
  return checked(result, std::move(bytes));
}

api::Result<api::StoredPage> decode_stored_page(wire::Reader result) {
  api::StoredPage page;
  read_fields(result, [&](BytesView name, wire::Reader& value) {
    if (name == "cursor") page.cursor = value.bytes();
    if (name != "items") return;
    read_items(value, [&](wire::Reader& item) {
      if (item.array() != 3) return item.fail();
      api::StoredKey& stored = page.items.emplace_back();
      stored.key = item.bytes();
      stored.states = byte_strings(item);
      stored.values = small(item);
    });
  });
  return checked(result, std::move(page));
}

api::Result<api::StoredState> decode_stored_state(wire::Reader result) {
  api::StoredState state;
  read_fields(result, [&](BytesView name, wire::Reader& value) {
    if (name == "states") state.states = byte_strings(value);
    if (name == "context") state.context = value.bytes();
  });
  return checked(result, std::move(state));
}

api::Result<bool> decode_nothing(wire::Reader) { return true; }

api::Result<UploadReached> decode_upload(wire::Reader result) {
  UploadReached reached;
  read_fields(result, [&](BytesView name, wire::Reader& value) {
    if (name == "upload") reached.token = value.bytes();
    if (name == "offset") reached.offset = value.natural();
    if (name == "piece") reached.piece = value.natural();
    if (name == "checksum") reached.checksum = static_cast<std::uint32_t>(value.natural(UINT32_MAX));
    if (name == "checksum_offset") reached.checksum_offset = value.natural();
    if (name == "ahead") reached.ahead = byte_strings(value);
  });
  if (reached.token.empty()) result.fail();
  return checked(result, std::move(reached));
}

api::Result<api::Written> decode_written(wire::Reader result) {
  api::Written written;
  read_fields(result, [&](BytesView name, wire::Reader& value) {
    if (name == "siblings") written.siblings = small(value);
    if (name == "context") written.context = value.bytes();
    if (name == "other_kind") written.other_kind = true;
    if (name == "stand_ins") written.stand_ins = byte_strings(value);
    if (name == "trace") written.trace = trace_of(value);
  });
  return checked(result, std::move(written));
}

api::Result<bool> decode_bool(wire::Reader result) {
  bool value = result.boolean();
  return checked(result, value);
}

api::Result<bool> decode_found(wire::Reader result) {
  bool found = false;
  read_fields(result, [&](BytesView name, wire::Reader& value) {
    if (name == "found") found = value.boolean();
  });
  return checked(result, found);
}

api::Result<api::ScanPage> decode_scan_page(wire::Reader result) {
  api::ScanPage page;
  read_fields(result, [&](BytesView name, wire::Reader& value) {
    if (name == "items") read_items(value, [&](wire::Reader& item) { page.items.push_back(scan_item_of(item)); });
    if (name == "cursor") page.cursor = value.bytes();
  });
  return checked(result, std::move(page));
}

api::Result<std::vector<api::Member>> decode_members(wire::Reader result) {
  std::vector<api::Member> members = members_of(result);
  return checked(result, std::move(members));
}

api::Result<api::RingInfo> decode_ring_info(wire::Reader result) {
  api::RingInfo ring;
  read_fields(result, [&](BytesView name, wire::Reader& value) {
    if (name == "cluster_id") ring.cluster_id = value.bytes();
    if (name == "epoch") ring.epoch = value.natural();
    if (name == "replicas") ring.replicas = small(value);
    if (name == "members") ring.members = members_of(value);
    if (name == "assignment")
      read_items(value, [&](wire::Reader& list) { ring.assignment.push_back(small_numbers(list)); });
    if (name == "stage") ring.stage = value.bytes();
    if (name == "moving") read_items(value, [&](wire::Reader& item) { ring.moving.push_back(moving_of(item)); });
  });
  return checked(result, std::move(ring));
}

api::Result<api::Status> decode_status(wire::Reader result) {
  api::Status status;
  read_fields(result, [&](BytesView name, wire::Reader& value) {
    if (name == "ready") status.ready = value.boolean();
    if (name == "cluster_id") status.cluster_id = value.bytes();
    if (name == "epoch") status.epoch = value.natural();
    if (name == "replicas") status.replicas = small(value);
    if (name == "partitions") status.partitions = small(value);
    if (name == "partitions_below_quorum") status.partitions_below_quorum = small(value);
    if (name == "partitions_degraded") status.partitions_degraded = small(value);
    if (name == "members") status.members = members_of(value);
    if (name == "warnings") status.warnings = byte_strings(value);
    if (name == "upgrade_finished") status.upgrade_finished = value.boolean();
    if (name == "upgrade_pending") status.upgrade_pending = value.boolean();
    if (name == "security") status.security = security_of(value);
    if (name == "change") status.change = change_status_of(value);
    if (name == "waiting")
      read_items(value, [&](wire::Reader& joiner) { status.waiting.push_back(waiting_joiner_of(joiner)); });
    if (name == "problems")
      read_items(value, [&](wire::Reader& problem) { status.problems.push_back(problem_of(problem)); });
  });
  status.upgrade_pending |= !status.upgrade_finished;  // nodes before release 0.5.0 do not send it
  return checked(result, std::move(status));
}

api::Result<api::NodeInfo> decode_info(wire::Reader result) {
  api::NodeInfo info;
  read_fields(result, [&](BytesView name, wire::Reader& value) {
    if (name == "node") info.id = value.bytes();
    if (name == "name") info.name = value.bytes();
    if (name == "cluster_id") info.cluster_id = value.bytes();
    if (name == "peer") info.peer_address = value.bytes();
    if (name == "client") info.client_address = value.bytes();
    if (name == "generation") info.generation = value.natural();
    if (name == "ready") info.ready = value.boolean();
    if (name == "time_ms") info.time_ms = value.natural();
    if (name == "r") info.r = read_level(value);
    if (name == "w") info.w = read_level(value);
  });
  return checked(result, std::move(info));
}

api::Result<api::NodeStats> decode_stats(wire::Reader result) {
  api::NodeStats stats;
  read_fields(result, [&](BytesView name, wire::Reader& value) {
    stats.counters.emplace_back(std::string(name), value.natural());
  });
  return checked(result, std::move(stats));
}

api::Result<api::Founded> decode_founded(wire::Reader result) {
  api::Founded founded;
  read_fields(result, [&](BytesView name, wire::Reader& value) {
    if (name == "cluster_id") founded.cluster_id = value.bytes();
    if (name == "members") founded.members = small(value);
    if (name == "partitions") founded.partitions = small(value);
    if (name == "warnings") founded.warnings = byte_strings(value);
  });
  return checked(result, std::move(founded));
}

}  // namespace starling::client
