#include <deque>
#include <functional>

#include "base/random.hpp"
#include "changing.hpp"
#include "gateway/large/commit.hpp"
#include "gateway/large/find_end.hpp"
#include "gateway/large/sweep.hpp"
#include "gateway/large/upload.hpp"
#include "port/every_bucket.hpp"
#include "ring/reserved_bucket.hpp"

/// Large values while nodes are killed and the ring changes.
using namespace starling;
using namespace starling::sim;
using namespace starling::gateway::large;

namespace {

constexpr std::size_t film_bytes = 9 * 1024 * 1024 + 77;
constexpr WallTime begun{1'700'000'000'000};

Bytes film(std::uint64_t seed) {
  Random random(seed);
  Bytes bytes(film_bytes, '\0');
  for (std::size_t i = 0; i < bytes.size(); i += 64) bytes[i] = static_cast<char>(random.next());
  return bytes;
}

/// A client of one node after the other, which does what a gateway does for it.
struct Viewer {
  World& world;
  std::size_t host = 0;
  std::size_t answers = 0;
  std::function<void()> after_answer = [] {};

  /// False if the node died: what it was doing for the client is lost.
  bool serve(Errand& errand) {
    struct Came {
      std::uint64_t id{};
      std::optional<port::ClientReply> reply;
    };
    auto came = std::make_shared<std::deque<Came>>();
    std::size_t missing = 0;
    for (auto asks = errand.take_asks(); !asks.empty() || missing > 0; asks = errand.take_asks()) {
      for (auto& ask : asks)
        world.host(host).ask(std::move(ask.request), [came, id = ask.id](std::optional<port::ClientReply> reply) {
          came->push_back({id, std::move(reply)});
        });
      missing += asks.size();
      REQUIRE(world.run_until([&] { return !came->empty(); }, 60s));
      Came one = std::move(came->front());
      came->pop_front();
      --missing;
      if (!one.reply) return false;
      ++answers;
      after_answer();
      errand.on_reply(one.id, *std::move(one.reply));
    }
    return true;
  }

  /// One node after the other is asked, until one has done it.
  template <class Make>
  auto persist(Make make) {
    for (int attempt = 0; attempt < 60; ++attempt) {
      auto&& errand = make();
      if (serve(errand)) {
        auto outcome = *errand.outcome();
        if (outcome) return *std::move(outcome);
        MESSAGE(outcome.error().message);
      }
      host = (host + 1) % world.hosts();
      world.run_for(500ms);
    }
    FAIL("no node does it");
    return *make().outcome().value();
  }

  UploadToken upload(BytesView bytes, std::uint64_t chance) {
    UploadToken token{.upload = {.begun = begun, .chance = chance}, .key = key, .bytes = 0};
    std::optional<Upload> first;
    token = persist([&]() -> Upload& {
      first.emplace(token, Terms{}, Upload::Start::fresh, budget);
      first->end();
      return *first;
    });
    first.reset();
    while (token.bytes < bytes.size()) {
      Upload upload(token, {}, Upload::Start::go_on, budget);
      bool alive = serve(upload);
      for (std::uint64_t at = token.bytes; alive && !upload.outcome() && at < bytes.size(); alive = serve(upload)) {
        const BytesView next = bytes.substr(at, upload.wants());
        upload.write(next);
        at += next.size();
      }
      if (alive && !upload.outcome()) upload.end();
      if (alive && serve(upload) && *upload.outcome()) {
        token = **upload.outcome();
      } else {
        host = (host + 1) % world.hosts();
        world.run_for(500ms);
        token = persist([&] { return FindEnd(token, {}); });
      }
    }
    return token;
  }

  std::optional<port::ClientReply> commit(const UploadToken& token, std::optional<Bytes> context = {}) {
    Commit commit(token, {.key = {}, .context = std::move(context), .request_id = token.upload.chance}, {});
    if (!serve(commit)) return std::nullopt;
    return commit.outcome();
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
    Download download(*manifest, 0, manifest->bytes, {});
    Bytes all;
    while (!download.done()) {
      REQUIRE(serve(download));
      REQUIRE_MESSAGE(!download.failed(), download.failed()->message);
      all += download.take();
    }
    return all;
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
    Sweep sweep({begun.unix_ms + hours_later * 3'600'000});
    REQUIRE(serve(sweep));
    CHECK(sweep.done());
    return sweep.cleared();
  }

  ring::Key key = ring::Key::make("", "film").value();
  Budget budget{};
};

}  // namespace

TEST_CASE("an upload goes on at another node when its node is killed in the middle") {
  Scene scene(31, 4);
  Viewer viewer{scene.world};
  const Bytes bytes = film(1);
  viewer.after_answer = [&] {
    if (viewer.answers == 20) scene.world.host(viewer.host).kill();
    if (viewer.answers == 60) scene.world.heal();
  };
  const UploadToken token = viewer.upload(bytes, 5);
  CHECK(token.bytes == bytes.size());
  CHECK(viewer.get().values.empty());
  REQUIRE(viewer.commit(token));
  for (viewer.host = 0; viewer.host < 4; ++viewer.host) {
    const auto read = viewer.get();
    REQUIRE(read.values.size() == 1);
    CHECK(viewer.read(read.values[0]) == bytes);
  }
}

TEST_CASE("beside small requests an upload keeps its pace, and is whole although a replica is killed") {
  Scene scene(37, 3);
  Viewer viewer{scene.world};
  const Bytes bytes = film(1);
  viewer.after_answer = [&] {
    for (std::size_t i = 0; i < 60; ++i)
      scene.world.host(i % 3).ask(port::GetRequest{.key = viewer.key}, [](const std::optional<port::ClientReply>&) {});
    if (viewer.answers == 30) scene.world.host(2).kill();
  };
  const Instant before = scene.world.now();
  const UploadToken token = viewer.upload(bytes, 5);
  CHECK(scene.world.now() - before > 500ms);  // 9 MiB at 16 a second
  REQUIRE(viewer.commit(token));
  scene.world.heal();
  viewer.host = 2;
  CHECK(viewer.read(viewer.get().values.at(0)) == bytes);
}

TEST_CASE("a value is there whole or not at all when the node that commits it is killed") {
  int there = 0;
  for (std::size_t moment = 0; moment < 3; ++moment) {
    Scene scene(32 + moment, 3);
    Viewer viewer{scene.world};
    const Bytes bytes = film(moment);
    const UploadToken token = viewer.upload(bytes, 5);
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
    CHECK((committed.has_value() || moment < 3));
    // The client repeats it elsewhere: one value, whole.
    REQUIRE(viewer.commit(token));
    const auto read = viewer.get();
    REQUIRE(read.values.size() == 1);
    CHECK(viewer.read(read.values[0]) == bytes);
  }
  CHECK(there == 1);
}

TEST_CASE("an upload goes on while a node joins and another leaves, and its chunks move with the rest") {
  Changing scene(35, 5, {}, EngineKind::memory, Scene::small_node(), 1);
  Viewer viewer{scene.world};
  const Bytes bytes = film(3);
  viewer.after_answer = [&] {
    if (viewer.answers == 20) scene.join(0, 4);
  };
  const UploadToken token = viewer.upload(bytes, 5);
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
  REQUIRE(viewer.commit(viewer.upload(film(1), 5)));
  REQUIRE(viewer.commit(viewer.upload(film(2), 6), viewer.get().context));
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
  viewer.upload(film(1), 5);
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
