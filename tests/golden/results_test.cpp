// Every result as a node packs it, as HTTP shows it, and as the C++ client decodes it. results_test.py checks that
// these samples cover the lists of src/protocol/results, and replays them to kvcli.

#include "client/answer.hpp"
#include "client/feed_answer.hpp"
#include "gateway/handlers/answer.hpp"
#include "gateway/http/codecs/codec.hpp"
#include "gateway/http/routing/parameters.hpp"
#include "gateway/http/syntax/handles.hpp"
#include "golden.hpp"
#include "redis/encoding/collection.hpp"

namespace starling::golden {
namespace {

namespace http = gateway::http;
namespace results = protocol::results;
using gateway::Call;
using gateway::Outcome;

template <class T>
std::string shown(const T& value);

void append(std::string& text, const std::string& part) { text += (text.empty() ? "" : " ") + part; }

std::string braced(const auto&... parts) {
  std::string text;
  (append(text, shown(parts)), ...);
  return "{" + text + "}";
}

/// Uses the pointers directly, because get<i>() would compile several functions for each member.
template <auto... members>
void append_members(std::string& text, const auto& value, api::BoundMembers<members...>) {
  (append(text, shown(value.*members)), ...);
}

/// Prints a public struct by its bindings, which are independent of the lists.
template <class T>
std::string shown(const T& value) {
  std::string text;
  if constexpr (std::same_as<T, std::string>) {
    for (const char byte : value) text += byte >= ' ' && byte <= '~' ? std::string(1, byte) : "%" + hex({&byte, 1});
    return "'" + text + "'";
  } else if constexpr (std::integral<T> || std::is_enum_v<T>) {
    return std::to_string(static_cast<std::int64_t>(value));
  } else if constexpr (requires { value.has_value(); }) {
    return value ? shown(*value) : "-";
  } else if constexpr (requires { value.time_since_epoch(); }) {
    return shown(value.time_since_epoch());
  } else if constexpr (requires { value.count(); }) {
    return shown(value.count());
  } else if constexpr (std::ranges::range<T>) {
    for (const auto& item : value) append(text, shown(item));
    return "[" + text + "]";
  } else if constexpr (std::same_as<T, client::UploadReached>) {
    return braced(value.token, value.offset, value.piece, value.ahead, value.checksum, value.checksum_offset);
  } else if constexpr (api::HasBindings<T>) {
    append_members(text, value, typename T::Bindings());
    // Some structs got these members after their bindings were released.
    if constexpr (requires { value.version; }) append(text, shown(value.version));
    if constexpr (requires { value.collection; }) append(text, shown(value.collection));
    if constexpr (requires { value.atomic_items; }) append(text, shown(value.atomic_items));
    return "{" + text + "}";
  } else {
    const auto& [first, second] = value;
    return braced(first, second);
  }
}

template <class T, class... List>
std::string as(wire::Reader result) {
  return shown(client::decode<T>(result, List{}...));
}

std::string as_both_reads(wire::Reader result) { return as<api::Reading>(result) + " " + as<api::Holding>(result); }

std::string as_error(wire::Reader packed) {
  const api::Error error = client::decode_error(packed);
  return braced(error.code, error.outcome, error.message, error.acked, error.retry_after);
}

/// Returns a body with one item if the format has a list of them, and otherwise an empty one.
Bytes one_item(protocol::Format format) {
  switch (format) {
    case protocol::Format::batch: return R"([{"key": "k", "value": "v"}])";
    case protocol::Format::batch_delete: return R"([{"bucket": "", "key": {"base64": "/w=="}}])";
    case protocol::Format::pairs:
      return R"([{"key": {"data": "aw==", "encoding": "binary"}, "value": {"encoding": "string", "data": "v"}}])";
    default: return {};
  }
}

/// Returns the status and body with which a request, such as "GET /v1/kv", is answered after this outcome.
std::string http_answer(const std::string& line, const Call& call, Outcome outcome) {
  http::Request request{.verb = line.substr(0, line.find(' ')),
                        .target = line.substr(line.find(' ') + 1),
                        .fields = {{"host", "localhost"}, {"accept", "application/json"}}};
  if (request.target.ends_with("/conditional")) request.fields.push_back({"if-none-match", "*"});
  const http::Endpoint endpoint = http::route_request(request, {}).value();
  gateway::Operation operation = http::decode_target(request, endpoint).value();
  const auto codec = http::make_codec(request, endpoint);
  REQUIRE(codec->decode_head(operation));
  if (const Bytes body = one_item(endpoint.route->format); !body.empty()) {
    if (request.verb != "GET") REQUIRE(codec->decode_body(operation, body));
    codec->add_part(call, 0, std::exchange(outcome, gateway::Done{}));
  }
  const auto* failure = std::get_if<port::Failure>(&outcome);
  const auto response = failure != nullptr ? codec->encode_failure(*failure) : codec->encode(call, std::move(outcome));
  std::string answer = fmt::format("{} {} {} ", request.verb, endpoint.route->path, response.status);
  for (const http::Piece& piece : response.body) answer += std::get<Bytes>(piece);
  answer.pop_back();
  return answer;
}

std::string replaced(std::string text, const std::string& from, const std::string& to) {
  return text.contains(from) ? text.replace(text.find(from), from.size(), to) : text;
}

struct Recorder {
  /// Records one outcome under the name "method/case". The release of this build is recorded as "X".
  void operator()(const std::string& name, const Outcome& outcome, std::string (*decode)(wire::Reader) = nullptr,
                  std::vector<std::string> requests = {}, Call call = {}) {
    CAPTURE(name);
    call.method = &gateway::method_named(name.substr(0, name.find('/')));
    call.options.large = call.options.knows_types = true;
    Bytes packed;
    wire::BytesSink sink(packed);
    wire::Packer packer(sink);
    gateway::pack_outcome(packer, gateway::ErrorShape::map, call, outcome);
    const std::string release = STARLING_VERSION;
    lines[name + "/msgpack"] = hex(replaced(packed, static_cast<char>(0xa0 + release.size()) + release, "\xa1X"));

    wire::Reader reader(packed);
    reader.nil();  // in place of the error
    if (decode != nullptr) lines[name + "/client"] = decode(reader);

    for (const protocol::Route& route : call.method->routes)
      if (route.format == protocol::Format::json) requests.push_back(fmt::format("{} {}", route.verbs[0], route.path));
    for (std::size_t i = 0; i < requests.size(); ++i) {
      const std::string label = fmt::format("{}/http{}", name, i + 1);
      lines[label] = replaced(http_answer(requests[i], call, outcome), release, "X");
      if (requests[i].contains("/v1/") && std::ranges::any_of(call.method->routes, &protocol::Route::is_v2))
        lines[label + "v2"] = http_answer(replaced(requests[i], "/v1/", "/v2/"), call, outcome);
    }
  }

  Lines lines;
};

constexpr NodeId ann{0xa1}, bob{0xb2}, cy{0xc3};
constexpr ClusterId cluster_id{0xfedcba9876543210};
constexpr format::large::UploadId upload_id{{1'700'000'000'000}, 7};

std::vector<port::TraceStep> steps() { return {{1500us, ann, "asked"}, {2ms, {}, "answered"}}; }
Bytes typed_value() { return format::large::wrap({Bytes("typed"), "text/csv"}); }
Bytes large_value(Bytes type = {}) {
  return format::large::wrap({format::large::Manifest{upload_id, 9'000'000, 1 << 20}, std::move(type)});
}
Bytes redis_set() { return redis::make_collection(ValueType::set, {"a", "b"}).value(); }
Call atomic_exists() { return {.other_kind = "atomic"}; }

void record_plain(Recorder& record) {
  const std::vector<std::string> gets{"GET /v1/kv/k", "POST /v1/batch/get", "POST /fetch", "POST /query"};
  const std::vector<std::string> puts{"PUT /v1/kv/k", "PUT /v1/kv/conditional", "POST /v1/batch/put", "PUT /set"};
  record("kv.get/bare", port::GetReply{{"v"}, "ctx"}, as_both_reads, gets);
  record("kv.get/absent", port::GetReply{{}, "ctx"}, as_both_reads, gets, atomic_exists());
  record("kv.get/full", port::GetReply{{"\xff", typed_value()}, "ctx", {{{{5}, 6}, 7}}, steps(), {8, 9}}, as_both_reads,
         {"POST /v1/batch/get"});
  record("kv.get/siblings", port::GetReply{{"\xff", typed_value()}, "ctx", {}, {}, {8, 9}}, as_both_reads, gets);
  record("kv.get/traced", port::GetReply{{}, "ctx", {}, steps()}, as_both_reads, gets);
  record("kv.get/large", port::GetReply{{large_value(), large_value("a/b")}, "ctx", {}, {}, {0, 9}}, as_both_reads,
         gets, {.secret = Secret{}, .subject = Bytes("b\0k", 3)});
  record("item.get/full", port::GetReply{.values = {"v"}, .context = "ctx", .version = 4}, as_both_reads,
         {"GET /v1/items/k?collection=c"});
  record("item.get/absent", port::GetReply{.context = "ctx", .version = 0}, as_both_reads);
  record("kv.put/bare", port::PutReply{2}, as<api::Written>, puts);
  record("kv.put/full", port::PutReply{1, "ctx", {ann, bob}, steps()}, as<api::Written>, puts);
  record("kv.delete/absent", port::PutReply{0, "ctx"}, as<api::Written>, {"DELETE /v1/kv/k", "POST /v1/batch/delete"},
         atomic_exists());
  record("item.put/full", port::PutReply{.siblings = 1, .context = "ctx", .version = 4}, as<api::Written>,
         {"PUT /v1/items/k?collection=c", "POST /v1/batch/items?collection=c"});
  record("kv.touch/bare", port::PutReply{1}, as<bool, results::Touched>, {"PATCH /v1/kv/k?ttl=1s"});
  record("kv.touch/absent", port::PutReply{}, as<bool, results::Touched>, {"PATCH /v1/kv/k?ttl=1s"}, atomic_exists());
  record("kv.exists/bare", port::GetReply{{"v"}}, as<bool>);
  record("kv.put/in_doubt", port::Failure{{ErrorCode::in_doubt, "unknown"}, {ann}, steps()}, as_error, puts);
  record("kv.put/overloaded", port::Failure{{ErrorCode::overloaded, "busy"}}, as_error, puts);
}

void record_listings(Recorder& record) {
  using port::ScanReply;
  const Call names{.options = {.keys_only = true}}, versions{.options = {.keys_only = true, .versions = true}};
  const ScanReply keys{{{"bare", {"v"}, "c1"},
                        {"\xfe", {"\xff", typed_value()}, "c2", {5, 6}, 0, {105, 106}},
                        {"mixed", {large_value("a/b"), "v", large_value()}, "c3", {7, 0, 0}, 0, {107, 0, 0}},
                        {"large", {large_value("a/b")}, "c4", {8}, 0, {108}},
                        {"no deadlines", {"v"}, "c5", {9}}}};
  record("kv.scan/full", keys, as<api::ScanPage>, {"GET /v1/kv?bucket=b", "GET /fetch"},
         {.secret = Secret{}, .subject = Bytes("b\0", 2)});
  record("kv.scan/names", keys, as<api::ScanPage>, {"GET /v1/kv"}, names);
  record("kv.scan/versions", keys, as<api::ScanPage>, {}, versions);
  record("kv.scan/absent", ScanReply{}, as<api::ScanPage>, {"GET /v1/kv?bucket="}, atomic_exists());

  const ScanReply::Item item{
      .key = Bytes("b\0k", 3), .values = {"v"}, .context = "c", .version = 4, .collection = "col"};
  record("item.scan/full", ScanReply{{item}, "next"}, as<api::ScanPage>, {"GET /v1/collections/scan"});
  record("item.scan_all/full", ScanReply{{item}}, as<api::ScanPage>);
  record("item.query/versions", ScanReply{{item}}, as<api::ScanPage>, {}, versions);
  record("item.watch/bare", ScanReply{{}, "at"}, as<api::ItemChanges>, {"GET /v1/collections/watch?collection=c"});
  record("item.watch/full", ScanReply{{{.key = "k", .context = "c", .deleted = true}}, "at", 0, true},
         as<api::ItemChanges>, {"GET /v1/collections/watch?collection=c&bucket=b"});
  record("feed.read/bare", port::FeedReply{{{ring::Key::make("", "k").value(), true}}, "at"}, as<client::FeedAnswer>,
         {"POST /v2/feed"});
  const std::vector<port::KeyState> changes{
      {ring::Key::make_item("b", "c", "k").value(), false, false, {typed_value()}, "c", item.ttls_ms},
      {.key = ring::Key::make_atomic("b", "k").value(), .values = {"v"}, .ttls_ms = {9}, .version = 7},
      {.key = ring::Key::make_atomic("b", "s").value(), .values = {"v"}, .version = 8, .type = ValueType::set}};
  record("feed.read/full", port::FeedReply{changes, "at", true}, as<client::FeedAnswer>, {"POST /v2/feed"});
  record("feed.read/appended",
         port::FeedReply{{{ring::Key::make("", "k").value(), true, true}}, "end", false, true, "token"},
         as<client::FeedAnswer>, {"POST /v2/feed"});
  record("item.count/bare", ScanReply{{}, {}, 3}, as<client::RangePart, results::ItemCount>,
         {"GET /v1/collections/count?collection=c"});
  record("item.delete_range/full", ScanReply{{}, "next", 3}, as<client::RangePart, results::ItemsDeleted>,
         {"DELETE /v1/items?collection=c"});

  const ScanReply atomic{{{"bare", {""}, {}, {}, 3}, {"set", {redis_set()}, {}, {5}, 4, {105}, {}, ValueType::set}}};
  record("atomic.scan/full", atomic, as<api::AtomicPage>, {"GET /v1/atomic?bucket=b"});
  record("atomic.scan/names", atomic, as<api::AtomicPage>, {"GET /v1/atomic"}, names);
  record("atomic.scan/versions", atomic, as<api::AtomicPage>, {}, versions);
  record("atomic.scan_all/full", ScanReply{{{item.key, {"v"}, {}, {}, 3, {}, "receipts", {}, "col"}}, "next"},
         as<api::AtomicPage>);
}

void record_atomic(Recorder& record) {
  using port::AtomicReply;
  const Call plain_exists{.other_kind = "plain"};
  const AtomicReply set{false, 4, redis_set(), 5, 105, 100, {}, ValueType::set};
  const AtomicReply saved{false, 4, "v", 5, 105, 100, "receipts"};
  record("atomic.get/bare", AtomicReply{false, 3, ""}, as<api::AtomicValue>, {"GET /v1/atomic/k"});
  record("atomic.get/full", set, as<api::AtomicValue>, {"GET /v1/atomic/k"});
  record("atomic.get/absent", AtomicReply{}, as<api::AtomicValue>, {"GET /v1/atomic/k"}, plain_exists);
  record("atomic.put/bare", AtomicReply{true, 3, {}, 5}, as<api::AtomicWritten>, {"PUT /v1/atomic/k"});
  record("atomic.put/full", set, as<api::AtomicWritten>, {"PUT /v1/atomic/conditional"});
  record("atomic.put/absent", AtomicReply{}, as<api::AtomicWritten>);
  record("atomic.delete/bare", AtomicReply{true}, as<api::AtomicWritten>, {"DELETE /v1/atomic/k"});
  record("atomic.delete/full", set, as<api::AtomicWritten>, {"DELETE /v1/atomic/k"});
  record("atomic.delete/absent", AtomicReply{}, as<api::AtomicWritten>, {"DELETE /v1/atomic/k"}, plain_exists);
  record("atomic.add/bare", AtomicReply{true, 3, "-7"}, as<api::AtomicCount>, {"POST /v1/atomic/k?add=1"});
  record("atomic.add/full", AtomicReply{true, 3, "9223372036854775807", 5}, as<api::AtomicCount>,
         {"POST /v1/atomic/k?add=1"});
  record("item.delete/conditional", AtomicReply{true}, as<api::AtomicWritten>);
  record("backup.atomic_get/full", saved, as<api::AtomicItem>);
  record("backup.atomic_get/absent", AtomicReply{}, as<api::AtomicItem>);
  record("backup.atomic_put/full", saved, as<api::AtomicWritten>);
}

void record_transfers(Recorder& record) {
  using gateway::Progress;
  const gateway::large::UploadToken token{upload_id, ring::Key::make("b", "\xff").value(), 2048};
  auto summed = token;
  summed.checksum = 0;
  summed.bytes = 1024;
  record("kv.upload_begin/bare", Progress{token, 512, 2}, as<client::UploadReached>, {"POST /v1/uploads?key=k"},
         {.secret = Secret{}});
  record("kv.upload_find/bare", Progress{token, 512, 0, token}, as<client::UploadReached>,
         {"GET " + http::path_of(token)});
  record("kv.upload_find/full", Progress{summed, 512, 1, summed}, as<client::UploadReached>);
  record("kv.upload_abort/bare", gateway::Done{});
  record("kv.read/bare", gateway::Data{"bytes"}, as<std::string>);
  record("uploads.list/bare", gateway::UploadList{}, as<std::vector<api::UploadInfo>>);
  record("uploads.list/full", gateway::UploadList{{{token, "open", 9}}}, as<std::vector<api::UploadInfo>>);

  const port::BackupReply rows{{{"k", {"s1", "s2"}, 3}}, "next", "ctx", {UINT64_MAX}, {"summary"}, true};
  record("backup.read/bare", port::BackupReply{}, as<api::StoredPage>);
  record("backup.read/full", rows, as<api::StoredPage>);
  record("backup.read/upgraded", port::BackupReply{.compressed = true, .baselines = true}, as<api::StoredPage>);
  record("backup.get/bare", port::BackupReply{}, as<api::StoredState>);
  record("backup.get/full", rows, as<api::StoredState>);
  record("backup.summary/full", rows, as<api::StoredSummaries, results::Summaries>);
  record("backup.summary/clock", port::BackupReply{.clock = "clock", .common = "common", .issued = "issued"},
         as<api::StoredSummaries, results::Summaries>);
  record("backup.read/clock", port::BackupReply{.clock = "clock"}, as<api::StoredPage>);
  record("backup.close/bare", port::BackupReply{});
  record("backup.finished/bare", port::BackupReply{});
  record("backup.raise_versions/bare", port::PolicyReply{});
}

Address address(int port) { return parse_address(fmt::format("127.0.0.1:{}", port)).value(); }
wire::Security mixed_security() { return {wire::Security::Mode::mixed, {"f1", "f2"}, 11, 12}; }

/// No member has a client address, so that kvcli connects only to the node that replays them.
std::vector<port::MemberInfo> members() {
  using enum wire::MemberState;
  wire::Usage usage{1, 2, 3, 4, UINT64_MAX, 6, 7, 8};
  usage.security = mixed_security();
  usage.written_bytes = 9;
  usage.written_stored_bytes = 10;
  usage.load = {11, 12, 13};
  usage.overload = "its disk";
  usage.repair = {14, 15, 16, 17};
  return {{{ann, {2}, 0, 3, dead, {}, "ann", "east", 4, address(2), {}, {}, "0.5.0", "m1"}, true, false, true, usage},
          {{bob, {1}, 0, 0, alive, {}, "bob"}, true, true, false, wire::Usage{}, wire::Backlog{bob, 18, 19}, true},
          {{.node = {0xd4}, .state = suspect}},
          {{.node = {0xe5}, .state = left}}};
}

void record_status(Recorder& record) {
  const port::StatusReply status{
      .ready = true,
      .cluster = cluster_id,
      .epoch = {2},
      .replicas = 3,
      .partitions = 64,
      .partitions_below_quorum = 4,
      .partitions_degraded = 5,
      .members = members(),
      .change = port::ChangeStatus{ring::Stage::read_new, 6, {cy}, {ann}, {{cy, 1, 2, 3, 4, {bob}, true}}, 7ms},
      .waiting = {{cy, "cy", address(3)}},
      .problems = {{"what", "advice"}},
      .others = {{bob, {ann}}},
      .upgrade_finished = true,
      .security = mixed_security(),
      .warnings = {"warning"},
      .failures_tolerated = 0,
      .backup_age_ms = 8,
      .users_age_ms = 9,
      .garbage = {{"hints", 10, 1, "member", "text"}, {"expired"}},
      .collections = {{"b", "\xff", 11, 12, "half a disk"}, {"b", "", 13, 14}},
      .load = port::ClusterLoad{{15, 16, 17}, 18us, 19us},
      .events = {{20, 21, "event"}},
      .links =
          {{"west", {}, cluster_id, {"west:1"}, "user", port::LinkStatus::State::down, false, 22, 23, 24, 25, "why"},
           {"search", port::LinkStatus::Direction::feed},
           {.name = "index",
            .direction = port::LinkStatus::Direction::feed,
            .state = port::LinkStatus::State::absent,
            .buckets = {"docs"},
            .last_read_ms = 29}},
      .homes = {{"\xff", "west", true}, {std::nullopt, "here"}},
      .age = port::Age{26, 27, 28}};
  record("cluster.status/bare", port::StatusReply{.upgrade_pending = true}, as<api::Status>);
  record("cluster.status/idle", port::StatusReply{.load = port::ClusterLoad()}, as<api::Status>);
  record("cluster.status/full", status, as<api::Status>);
  record("cluster.members/full", port::MembersReply{members()}, as<std::vector<api::Member>>);

  using enum ring::Standing;
  const auto moving = ring::Ring::make({cluster_id,
                                        {3},
                                        2,
                                        ring::Stage::read_old,
                                        {{ann, "east", 4, leaving}, {bob}, {cy, "west", 5, joining}},
                                        {{ann, bob}},
                                        {{cy, bob}}});
  record("cluster.ring/bare", port::RingReply{}, as<api::RingInfo>);
  record("cluster.ring/full", port::RingReply{encode(moving.value()), members()}, as<api::RingInfo>);

  const port::InfoReply info{bob, "bob", cluster_id, {2}, address(2), address(1), true, {3}};
  record("ping/bare", gateway::Done{});
  record("hello/bare", port::InfoReply{bob});
  record("hello/full", info, nullptr, {}, {.subject = "shop"});
  record("node.info/bare", port::InfoReply{bob}, as<api::NodeInfo>);
  record("node.info/lead", port::InfoReply{.node = bob, .version_lead_ms = 4}, as<api::NodeInfo>);
  record("node.info/writer", port::InfoReply{bob}, as<api::NodeInfo>, {},
         {.writable_buckets = std::make_shared<const std::vector<Bytes>>(1, "shop")});
  record("node.info/full", info, as<api::NodeInfo>, {},
         {.options = {.r = {QuorumLevel::Kind::all}, .w = {QuorumLevel::Kind::number, 2}}});
  record("node.stats/full", port::StatsReply{{{"gets", 1}, {"bytes", UINT64_MAX}}}, as<api::NodeStats>);
  record("repair.status/full",
         port::RepairStatusReply{
             1s, -2s, 3, 4, 5, {{ann, "ann", true, 6, 7ms}, {cy}}, {{{8}, {{ann, 0ms, true, 9, 10}, {cy}}, 11, {cy}}}},
         as<api::RepairStatus>);
}

void record_administration(Recorder& record) {
  using enum port::ReconcileReply::State;
  record("cluster.init/bare", port::InitReply{cluster_id, 3, 64}, as<api::Founded>);
  record("cluster.init/full", port::InitReply{cluster_id, 3, 64, {"uneven"}}, as<api::Founded>);
  record("cluster.plan/bare", port::ChangeReply{}, as<api::ChangeReport>);
  record("cluster.plan/full",
         port::ChangeReply{{1},
                           2,
                           3,
                           4,
                           5,
                           6,
                           {{ann, cy, 7, 8}, {{}, bob, 9}},
                           {{cy, "cy", "west", 10, 11}},
                           "writes",
                           {"ann"},
                           {"uneven"},
                           12,
                           13},
         as<api::ChangeReport>);
  record("cluster.reconcile/bare", port::ReconcileReply{reconciled}, as<api::ReconcileReport>);
  record("cluster.reconcile/waiting", port::ReconcileReply{waiting, "joins", true}, as<api::ReconcileReport>);
  record("cluster.reconcile/full", port::ReconcileReply{blocked, "why", false, false, true}, as<api::ReconcileReport>);
  record("cluster.can_stop/bare", port::CanStopReply{}, as<api::StopVerdict>);
  record("cluster.can_stop/full", port::CanStopReply{"why", {"warning"}}, as<api::StopVerdict>);
  record("link.call/bare", port::SiteReply{"payload"});
  record("link.add/full", port::LinkAddReply{cluster_id, "east", true, {"warning"}}, as<api::LinkAdded>);
  record("link.wait/full", port::LinkWaitReply{{{"west", true, 1, 2, "why"}}, "\xff"}, as<api::LinkProgress>);
  const port::LinkVerifyReply::Difference key{ring::join_atomic_names("b", "k")},
      item{ring::collection_prefix("b", "c") + "k", port::LinkVerifyReply::Difference::Kind::unequal};
  record("link.verify/full", port::LinkVerifyReply{"west", 4, 1, 2, {key, item}}, as<api::LinkComparison>);
  record("link.promote/full", port::PromoteReply{true, true, {"warning"}}, as<api::Promoted>);
  record("repair.now/bare", port::RepairNowReply{3}, as<std::uint32_t, results::RepairBegun>);
  record("cluster.reclaim/bare", gateway::Done{3}, as<std::uint64_t, results::Reclaimed>);
  record("cluster.erase/bare", port::RepairNowReply{3, 1'700'000'000'000}, as<std::uint64_t, results::ErasureOrdered>);
  record("cluster.erasure/bare", port::StatusReply{}, as<api::Erasure>);
  record("cluster.erasure/full", port::StatusReply{.erasure = {1000, 2000, true, 3, 4, {{NodeId{5}, "down", "text"}}}},
         as<api::Erasure>);
  record("bucket.set/bare", port::PolicyReply{}, as<api::PolicyReport>);
  record("bucket.set/full", port::PolicyReply{{3}, true, {"ann"}}, as<api::PolicyReport>);
  record("link.resume/warned", port::PolicyReply{{3}, true, {}, {"warning"}}, as<api::PolicyReport>);

  const ring::BucketDefaults defaults{true, 5, {QuorumLevel::Kind::one}, {QuorumLevel::Kind::quorum}, false, true};
  record("bucket.list/bare", port::BucketsReply{{{"b", {}}}}, as<api::BucketList>);
  record("bucket.list/full", port::BucketsReply{{{"\xff", defaults}}, {{{"b", 1, 2, 3}}}, 4}, as<api::BucketList>);
  record("bucket.list/truncated", port::BucketsReply{.truncated = true}, as<api::BucketList>);

  const ring::User user{"shop", {1}, TokenHash{2}, {{"r", "\xff"}, {"w"}, true, false, true, true, true}, 3, 4};
  record("user.list/bare", port::UsersReply{{{.name = "guest", .grants = {.write_all = true}}}},
         as<client::UsersAnswer>);
  record("user.list/full", port::UsersReply{{user}, {{user.token, {5}}, {*user.previous_token, {6}}}, {"ann"}},
         as<client::UsersAnswer>);
}

TEST_CASE("results are packed, shown over HTTP and decoded as they were") {
  Recorder record;
  record_plain(record);
  record_listings(record);
  record_atomic(record);
  record_transfers(record);
  record_status(record);
  record_administration(record);
  compare(load("results.txt"), record.lines);
}

}  // namespace
}  // namespace starling::golden
