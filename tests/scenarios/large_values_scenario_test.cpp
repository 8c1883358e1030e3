#include <deque>
#include <functional>

#include "base/byte_stream.hpp"
#include "base/random.hpp"
#include "changing.hpp"
#include "format/reserved_bucket.hpp"
#include "gateway/channel.hpp"
#include "port/every_bucket.hpp"
#include "sim/workloads/file_clients.hpp"

/// Large values while nodes are killed and the ring changes.
using namespace starling;
using namespace starling::sim;
using namespace starling::format::large;
using namespace starling::gateway::large;

namespace {

constexpr std::size_t film_bytes = 9 * 1024 * 1024 + 77;

Bytes film(std::uint64_t seed) {
  Random random(seed);
  Bytes bytes(film_bytes, '\0');
  for (std::size_t i = 0; i + 8 <= bytes.size(); i += 8) store_fixed64(&bytes[i], random.next());
  return bytes;
}

/// A client at the entry point of one node after the other.
struct Viewer final : gateway::Receiver {
  explicit Viewer(World& in) : world(in) {}

  World& world;
  std::size_t host = 0;
  std::size_t answers = 0;  ///< of the core
  Duration polls_every = 10ms;
  std::function<void()> after_answer = [] {};
  std::optional<gateway::Outcome> outcome;

  void on_result(const gateway::Call&, gateway::Outcome&& result) override { outcome = std::move(result); }

  /// Returns nothing if the operation failed, or the node died.
  template <class Reply>
  std::optional<Reply> run(std::string_view method, gateway::Action action, gateway::Options options = {}) {
    auto came = std::make_shared<std::deque<std::pair<std::uint64_t, std::optional<port::ClientReply>>>>();
    gateway::Channel channel(*world.host(host).gateway(), {}, *this);
    outcome.reset();
    channel.submit({&gateway::method_named(method), options, std::move(action)});
    for (; !outcome; came->pop_front()) {
      std::vector<gateway::Asked> asked;
      channel.poll(asked);
      for (auto& one : asked)
        world.host(host).ask(std::move(one.request), [came, id = one.id](std::optional<port::ClientReply> reply) {
          came->emplace_back(id, std::move(reply));
        });
      for (const Instant end = world.now() + 60s; came->empty() && world.now() < end;) world.run_for(polls_every);
      REQUIRE_FALSE(came->empty());
      if (!came->front().second) return std::nullopt;
      ++answers;
      after_answer();
      channel.reply(came->front().first, *std::move(came->front().second));
    }
    const auto* reply = std::get_if<Reply>(&*outcome);
    return reply != nullptr ? std::optional(*reply) : std::nullopt;
  }

  /// Asks one node after the other until one succeeds.
  UploadToken persist(std::string_view method, const gateway::Action& action) {
    for (int attempt = 0;; ++attempt) {
      if (const auto progress = run<gateway::Progress>(method, action)) return progress->token;
      REQUIRE(attempt < 60);
      host = (host + 1) % world.hosts();
      world.run_for(500ms);
    }
  }

  UploadToken upload(const Bytes& bytes) {
    UploadToken token = persist("kv.upload_begin", gateway::op::UploadBegin{key});
    while (token.bytes < bytes.size()) {
      const auto written =
          run<gateway::Progress>("kv.upload_write", gateway::op::UploadWrite{token, bytes.substr(token.bytes)});
      token = written ? written->token : persist("kv.upload_find", gateway::op::UploadFind{token});
    }
    return token;
  }

  std::optional<port::PutReply> commit(const UploadToken& token, std::optional<Bytes> context = {}) {
    return run<port::PutReply>("kv.upload_commit", gateway::op::UploadCommit{token, {.context = std::move(context)}},
                               {.request_id = token.upload.chance});
  }

  port::GetReply get() {
    for (int second = 0; second < 60; ++second) {
      const auto reply = world.ask(host, port::GetRequest{.key = key, .r = {}, .timeout = {}});
      if (const auto* read = reply ? std::get_if<port::GetReply>(&*reply) : nullptr) return *read;
      world.run_for(1s);
    }
    FAIL("the key cannot be read");
    return {};
  }

  Bytes read(const Bytes& stored) {
    const auto manifest = manifest_in(stored);
    REQUIRE(manifest);
    return run<gateway::Data>("kv.read", gateway::op::Read{*manifest, 0, manifest->bytes}).value().bytes;
  }

  /// Keys with a value, of the cluster's own bucket or of all that clients see.
  std::size_t keys_in(BytesView bucket) {
    std::size_t keys = 0;
    port::ScanRequest scan{.bucket = Bytes(bucket), .prefix = {}, .cursor = {}, .limit = 1000, .r = {}, .timeout = {}};
    do {
      const auto reply = world.ask(host, scan);
      REQUIRE(reply);
      const auto* page = std::get_if<port::ScanReply>(&*reply);
      REQUIRE(page != nullptr);
      keys += page->items.size();
      scan.cursor = page->cursor;
    } while (!scan.cursor.empty());
    return keys;
  }

  std::uint64_t sweep(std::uint64_t hours_later) {
    const WallTime then{world.host(host).clock().wall().unix_ms + hours_later * 3'600'000};
    return run<gateway::Done>("uploads.sweep", gateway::op::Sweep{then}).value().count;
  }

  ring::Key key = ring::Key::make("", "film").value();
};

}  // namespace

TEST_CASE("an upload with w=one works at a node that is cut off") {
  Scene scene(31, 3);
  for (const HostIndex other : {1U, 2U}) scene.world.cut(0, other);
  scene.world.run_for(15s);
  Viewer viewer{scene.world};
  const Bytes bytes = film(1);
  const gateway::Options one{.w = {port::QuorumLevel::Kind::one}};
  UploadToken token =
      viewer.run<gateway::Progress>("kv.upload_begin", gateway::op::UploadBegin{viewer.key}, one).value().token;
  token = viewer.run<gateway::Progress>("kv.upload_write", gateway::op::UploadWrite{token, bytes}, one).value().token;
  REQUIRE(viewer.run<port::PutReply>("kv.upload_commit", gateway::op::UploadCommit{token, {}}, one));
  scene.world.heal();
  scene.world.run_for(30s);
  viewer.host = 1;
  CHECK(viewer.read(viewer.get().values.at(0)) == bytes);
}

TEST_CASE("an upload goes on at another node when its node is killed in the middle") {
  Scene scene(31, 4);
  Viewer viewer{scene.world};
  const Bytes bytes = film(1);
  viewer.after_answer = [&] {
    if (viewer.answers == 20) scene.world.host(viewer.host).kill();
    if (viewer.answers == 60) scene.world.heal();
  };
  const UploadToken token = viewer.upload(bytes);
  CHECK(token.bytes == bytes.size());
  CHECK(viewer.get().values.empty());
  REQUIRE(viewer.commit(token));
  for (viewer.host = 0; viewer.host < 4; ++viewer.host) {
    const auto read = viewer.get();
    REQUIRE(read.values.size() == 1);
    CHECK(viewer.read(read.values[0]) == bytes);
  }
}

TEST_CASE("a resumed upload does not count a chunk that a write in doubt has left on one disk") {
  Scene scene(31, 3);
  Viewer viewer{scene.world};
  const Bytes bytes = film(1);
  const UploadToken begun = viewer.persist("kv.upload_begin", gateway::op::UploadBegin{viewer.key});
  const auto lose_writes = [&](bool lost) {
    for (const HostIndex host : {1, 2})
      scene.world.host(host).misses = [=](const wire::Message& message) {
        return lost && std::holds_alternative<wire::MergeRequest>(message);
      };
  };
  const auto stored = [&] { return viewer.persist("kv.upload_find", gateway::op::UploadFind{begun}).bytes; };
  scene.world.run_for(1s);
  lose_writes(true);
  CHECK_FALSE(viewer.run<gateway::Progress>(
      "kv.upload_write", gateway::op::UploadWrite{begun, bytes.substr(0, ring::chunk_bytes)}, {.timeout = 100ms}));
  CHECK(stored() == 0);
  lose_writes(false);
  CHECK(stored() == ring::chunk_bytes);
  scene.world.host(0).kill();
  viewer.host = 1;
  CHECK(stored() == ring::chunk_bytes);
}

TEST_CASE("the chunks of an expired value are deleted, and not before it expires") {
  Scene scene(38, 3);
  Viewer viewer{scene.world};
  const Bytes bytes = film(1);
  const gateway::op::UploadCommit commit{viewer.upload(bytes), {}};
  REQUIRE(viewer.run<port::PutReply>("kv.upload_commit", commit, {.ttl_ms = 20'000}));
  for (const std::uint64_t hours : {0, 2}) CHECK(viewer.sweep(hours) == 0);
  CHECK(viewer.read(viewer.get().values.at(0)) == bytes);
  scene.world.run_for(2min);
  CHECK(viewer.sweep(0) == 0);
  CHECK(viewer.sweep(2) == 1);
  CHECK(viewer.keys_in(ring::reserved_bucket) == 0);
}

TEST_CASE("beside a trickle a transfer keeps most of its rate, and delays the small requests little") {
  Scene scene(41, 3, {}, EngineKind::memory);
  World& world = scene.world;
  world.run_for(5s);
  std::uint64_t disk_rate = 0, link_rate = 0;
  SUBCASE("the disks are the limit") { disk_rate = 150'000'000; }
  SUBCASE("the links are the limit") { link_rate = 125'000'000; }
  for (HostIndex from = 0; from < world.hosts(); ++from) {
    world.host(from).disk().speed().rate = disk_rate;
    for (HostIndex to = 0; to < world.hosts(); ++to) world.network().links().limit(from, to, link_rate);
  }

  std::vector<Duration> delays;
  Instant next_small;
  const auto trickle = [&] {
    if (world.now() < next_small) return;
    next_small = world.now() + 30ms;
    world.host(0).ask(port::PutRequest{.key = *ring::Key::make("", to_string(NodeId{delays.size()})), .value = "v"},
                      [&, began = world.now()](const std::optional<port::ClientReply>& reply) {
                        CHECK(std::holds_alternative<port::PutReply>(reply.value()));
                        delays.push_back(world.now() - began);
                      });
  };
  const Bytes bytes = film(1) + film(2) + film(3) + film(4);
  Viewer viewer{world};
  viewer.polls_every = 50us;
  const auto time_of_upload = [&] {
    const Instant began = world.now();
    CHECK(viewer.upload(bytes).bytes == bytes.size());
    return world.now() - began;
  };
  const Duration alone = time_of_upload();
  for (int turn = 0; turn < 50; ++turn, world.run_for(30ms)) trickle();
  const Duration idle = std::ranges::max(std::exchange(delays, {}));
  viewer.after_answer = trickle;
  const Duration beside = time_of_upload();
  world.run_for(1s);
  CHECK(beside * 7 / 10 <= alone);
  REQUIRE(delays.size() >= 5);
  CHECK(std::ranges::max(delays) <= idle + 12ms);
}

TEST_CASE("at a busy node an upload has the floor rate, and is whole although a replica is killed") {
  Scene scene(37, 3);
  Viewer viewer{scene.world};
  const Bytes bytes = film(1);
  bool is_busy = true;
  const std::function<void()> read_on = [&] {
    if (is_busy) scene.world.host(0).ask(port::GetRequest{.key = viewer.key}, [&](const auto&) { read_on(); });
  };
  for (int reader = 0; reader < 12; ++reader) read_on();
  scene.world.run_for(50ms);
  viewer.after_answer = [&] {
    if (viewer.answers == 30) scene.world.host(2).kill();
  };
  const Instant before = scene.world.now();
  const UploadToken token = viewer.upload(bytes);
  CHECK(scene.world.now() - before > 500ms);  // 9 MiB at 16 a second
  CHECK(scene.world.now() - before < 700ms);
  is_busy = false;
  REQUIRE(viewer.commit(token));
  scene.world.heal();
  viewer.host = 2;
  CHECK(viewer.read(viewer.get().values.at(0)) == bytes);
}

TEST_CASE("a value is there whole or not at all when the node that commits it is killed") {
  int there = 0;
  for (std::size_t moment = 0; moment < 4; ++moment) {
    Scene scene(32 + moment, 3);
    Viewer viewer{scene.world};
    const Bytes bytes = film(moment);
    const UploadToken token = viewer.upload(bytes);
    const std::size_t before = viewer.answers;
    viewer.after_answer = [&] {
      if (viewer.answers == before + moment + 1) scene.world.host(viewer.host).kill();
    };
    const auto committed = viewer.commit(token);
    viewer.after_answer = [] {};
    viewer.host = (viewer.host + 1) % 3;
    REQUIRE(scene.world.run_until([&] { return scene.world.host(viewer.host).ready(); }, 30s));
    if (const auto read = viewer.get(); !read.values.empty()) {
      ++there;
      CHECK(viewer.read(read.values[0]) == bytes);
    }
    CHECK((committed.has_value() || moment < 4));
    // The client repeats it elsewhere: one value, whole.
    REQUIRE(viewer.commit(token));
    const auto read = viewer.get();
    REQUIRE(read.values.size() == 1);
    CHECK(viewer.read(read.values[0]) == bytes);
  }
  CHECK(there == 1);
}

TEST_CASE("an upload goes on while a node joins and another leaves, and its chunks move with the rest") {
  Changing scene(35, 5, {}, EngineKind::log, Scene::small_node(), 1);
  Viewer viewer{scene.world};
  const Bytes bytes = film(3);
  viewer.after_answer = [&] {
    if (viewer.answers == 20) scene.join(0, 4);
  };
  const UploadToken token = viewer.upload(bytes);
  REQUIRE(viewer.commit(token));
  const auto settled = [&] {
    const auto reply = scene.world.ask(0, port::StatusRequest{});
    const auto* status = reply ? std::get_if<port::StatusReply>(&*reply) : nullptr;
    return status != nullptr && !status->change && status->ready;
  };
  REQUIRE(scene.world.run_until(settled, 600s));
  scene.order(0, Changing::Kind::leave, {1});
  scene.world.run_for(5s);
  REQUIRE(scene.world.run_until(settled, 600s));
  for (const std::size_t host : {0, 2, 4}) {
    viewer.host = host;
    CHECK(viewer.read(viewer.get().values.at(0)) == bytes);
  }
}

TEST_CASE("the chunks of a replaced value go, and scans show clients nothing of any") {
  Scene scene(36, 3);
  Viewer viewer{scene.world};
  REQUIRE(viewer.commit(viewer.upload(film(1))));
  REQUIRE(viewer.commit(viewer.upload(film(2)), viewer.get().context));
  CHECK(viewer.keys_in(port::every_bucket) == 1);
  const std::size_t with_both = viewer.keys_in(ring::reserved_bucket);
  CHECK(viewer.sweep(1) == 0);
  CHECK(viewer.sweep(3) == 1);
  CHECK(viewer.keys_in(ring::reserved_bucket) == with_both - 38 - 1);  // the chunks and the entry
  const auto read = viewer.get();
  REQUIRE(read.values.size() == 1);
  CHECK(viewer.read(read.values[0]) == film(2));
}

TEST_CASE("a look at the uploads decides nothing while a replica is away") {
  Scene scene(37, 3);
  Viewer viewer{scene.world};
  viewer.upload(film(1));
  const std::size_t before = viewer.keys_in(ring::reserved_bucket);
  CHECK(viewer.sweep(25) == 0);
  scene.world.host(2).kill();
  CHECK(viewer.sweep(30) == 0);
  scene.world.heal();
  REQUIRE(scene.all_well(60s));
  CHECK(viewer.keys_in(ring::reserved_bucket) == before);
  CHECK(viewer.sweep(40) == 1);
  CHECK(viewer.keys_in(ring::reserved_bucket) == 0);
}

TEST_CASE("the file clients of the seeds download large values and sweep chunks, and notice missing chunks") {
  for (const bool sabotage : {false, true}) {
    Scene scene(38, 3);
    Verdict verdict;
    FileClients files(scene.world, 1, verdict);
    files.start(scene.world.now() + 20s);
    for (int second = 0; second < 20; ++second) {
      scene.world.run_for(1s);
      if (!sabotage) continue;
      const auto page =
          scene.world.ask(0, port::ScanRequest{Bytes(ring::reserved_bucket), Bytes(ring::chunk_prefix), {}, 1000});
      for (const auto& item : std::get<port::ScanReply>(page.value()).items)
        scene.world.ask(0,
                        port::PutRequest{.key = *ring::Key::make(ring::reserved_bucket, item.key), .tombstone = true});
    }
    files.drain();
    files.verify();
    CHECK(verdict.take().empty() != sabotage);
    if (!sabotage) CHECK((files.counts().downloads > 0 && files.counts().swept > 0));
  }
}
