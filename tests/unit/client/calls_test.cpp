#include <latch>
#include <map>
#include <ranges>
#include <set>

#include "scripts.hpp"

/// The calls that spare an application its own loops: set, update, many keys, results that come later, events.
namespace starling::client {
namespace {

using namespace std::chrono_literals;
using Code = api::ErrorCode;

/// Keeps keys as a cluster does, in one process: a put replaces what its context has seen, and leaves the rest beside
/// it.
class Store {
 public:
  std::optional<FakeNode::Reply> operator()(std::string_view method, wire::Reader params) {
    const std::lock_guard lock(mutex_);
    wire::Reader whole = params;
    params.array();
    Key& key = keys_[std::string(params.bytes())];
    if (method == "kv.get") return read(key);
    std::uint64_t seen = 0;
    with_option(whole, "context", [&](wire::Reader& value) { seen = std::stoull(std::string(value.bytes())); });
    if (before_write) before_write(key);
    std::erase_if(key.values, [&](const auto& value) { return value.first <= seen; });
    if (key.values.size() >= 100) return FakeNode::error("TOO_MANY_SIBLINGS", "the key has 100 siblings");
    if (method == "kv.put") key.values[++key.writes] = params.bytes();
    FakeNode::Reply reply = FakeNode::result([&](wire::Packer& packer) {
      packer.pack_map(1);
      wire::pack_str(packer, "siblings");
      packer.pack(key.values.size());
    });
    if (after_write) after_write(key);
    return reply;
  }

  struct Key {
    std::map<std::uint64_t, std::string> values;  ///< by the number of their write
    std::uint64_t writes{};
  };
  /// As another writer may.
  std::function<void(Key&)> before_write, after_write;

 private:
  static FakeNode::Reply read(const Key& key) {
    return FakeNode::result([&](wire::Packer& packer) {
      packer.pack_map(2);
      wire::pack_str(packer, "values");
      packer.pack_array(static_cast<std::uint32_t>(key.values.size()));
      for (const auto& [write, value] : key.values) wire::pack_bin(packer, value);
      wire::pack_str(packer, "context");
      wire::pack_bin(packer, std::to_string(key.writes));
    });
  }

  std::mutex mutex_;
  std::map<std::string, Key> keys_;
};

std::string one_more(const std::optional<std::string>& count) {
  return std::to_string(std::stoi(count.value_or("0")) + 1);
}

TEST_CASE("a set leaves one value, however often it is done") {
  Store store;
  FakeNode node("a", std::ref(store));
  api::Client client = client_of({node.address()});
  CHECK(client.put("k", "old"));
  CHECK(client.put("k", "older")->siblings == 2);
  for (int i = 0; i < 3; ++i) CHECK(client.set("k", "new")->siblings == 1);
  CHECK(client.get("k")->values == std::vector<std::string>{"new"});
}

TEST_CASE("an update changes what is there, siblings merged, and begins where nothing is") {
  Store store;
  FakeNode node("a", std::ref(store));
  api::Client client = client_of({node.address()});
  CHECK(client.update("k", api::Client::Merge::largest(), one_more) == "1");
  CHECK(client.update("k", api::Client::Merge::largest(), one_more) == "2");
  CHECK(client.put("k", "11"));
  CHECK(client.put("k", "9"));
  CHECK(client.update("k", api::Client::Merge::largest(), one_more) == "12");
  CHECK(client.get("k")->values == std::vector<std::string>{"12"});
}

TEST_CASE("an update that meets another writer keeps what both have done") {
  Store store;
  store.before_write = [&, met = false](Store::Key& key) mutable {
    if (!std::exchange(met, true)) key.values[++key.writes] = "eggs";
  };
  FakeNode node("a", std::ref(store));
  api::Client client = client_of({node.address()});
  int changes = 0;
  const auto cart =
      client.update("cart", api::Client::Merge::all_items(), [&](const std::optional<std::string>& items) {
        ++changes;
        return items.value_or("") + "milk";
      });
  CHECK(cart == "eggs,milk");
  CHECK(client.get("cart")->values == std::vector<std::string>{"eggs,milk"});
  CHECK(changes == 1);
}

TEST_CASE("an update that is told nothing of another one, which another replica has taken, is merged with it") {
  Store store;
  store.after_write = [&, met = false](Store::Key& key) mutable {
    if (!std::exchange(met, true)) key.values[++key.writes] = "eggs";
  };
  FakeNode node("a", std::ref(store));
  api::Client client = client_of({node.address()});
  const auto add = [](const std::optional<std::string>& items) { return items.value_or("") + "milk"; };
  CHECK(client.update("cart", api::Client::Merge::all_items(), add) == "eggs,milk");
  CHECK(client.get("cart")->values == std::vector<std::string>{"eggs,milk"});
}

TEST_CASE("asynchronous updates meet, and keep what all have done") {
  Store store;
  FakeNode node("a", std::ref(store));
  api::Client client = client_of({node.address()});
  std::vector<api::Client::Later<std::string>> updates;
  for (int i = 0; i < 20; ++i) {
    const auto add = [item = std::to_string(i)](const std::optional<std::string>& items) {
      return items.value_or("") + ',' + item;
    };
    updates.push_back(client.update("cart", api::Client::Merge::all_items(), add, {}, api::Client::later));
  }
  for (auto& update : updates) CHECK(update.get());
  const std::vector<std::string> cart = client.get("cart")->values;
  REQUIRE(cart.size() == 1);
  for (int i = 0; i < 20; ++i) CHECK((',' + cart[0] + ',').find(',' + std::to_string(i) + ',') != std::string::npos);
}

TEST_CASE("an update leaves the merge to a later writer that has replaced its value") {
  Store store;
  int writes = 0;
  store.before_write = [](Store::Key& key) { key.values[++key.writes] = "eggs"; };
  store.after_write = [&](Store::Key& key) {
    ++writes;
    key.values = {{++key.writes, "eggs,milk"}, {++key.writes, "rice"}};
  };
  FakeNode node("a", std::ref(store));
  api::Client client = client_of({node.address()});
  CHECK(client.update("cart", api::Client::Merge::all_items(), [](const auto&) { return "milk"; }) == "eggs,milk,rice");
  CHECK(writes == 1);
}

TEST_CASE("an update that is refused for too many siblings merges them, and changes the value once") {
  Store store;
  store.before_write = [](Store::Key& key) {
    while (key.writes < 100) key.values[++key.writes] = "eggs";
  };
  FakeNode node("a", std::ref(store));
  api::Client client = client_of({node.address()});
  int changes = 0;
  const auto add = [&](const auto&) { return "milk" + std::to_string(++changes); };
  CHECK(client.update("cart", api::Client::Merge::all_items(), add) == "eggs,milk1");
  CHECK(client.get("cart")->values == std::vector<std::string>{"eggs,milk1"});
}

TEST_CASE("the read before a write at w=one falls back to one replica, but only without a quorum") {
  Store store;
  std::atomic<bool> has_quorum = true;
  std::atomic<int> weak_reads = 0;
  FakeNode node("a", [&](std::string_view method, wire::Reader params) -> std::optional<FakeNode::Reply> {
    bool weak = false;
    with_option(params, "r", [&](wire::Reader& level) { weak = level.bytes() == "one"; });
    if (weak) ++weak_reads;
    if (method == "kv.get" && !weak && !has_quorum) return FakeNode::error("UNAVAILABLE", "1 is reachable");
    return store(method, params);
  });
  api::Client client = client_of({node.address()});
  const api::WriteOptions one{.w = api::Level::one()};
  CHECK(client.set("k", "0", one));
  has_quorum = false;
  CHECK_FALSE(client.set("k", "1", {.timeout = 100ms}));
  CHECK(weak_reads == 0);
  CHECK(client.set("k", "1", one));
  CHECK(client.update("k", api::Client::Merge::largest(), one_more, one) == "2");
  CHECK(client.remove("k", one));
}

TEST_CASE("what an update throws comes to its caller") {
  Store store;
  FakeNode node("a", std::ref(store));
  api::Client client = client_of({node.address()});
  const auto fail = [](const std::optional<std::string>&) -> std::string { throw std::runtime_error("no"); };
  CHECK_THROWS_AS((void)client.update("k", api::Client::Merge::largest(), fail), std::runtime_error);
  const auto later = client.update("k", api::Client::Merge::largest(), fail, {}, api::Client::later).get();
  CHECK(later.error().message == "no");
  CHECK(later.error().outcome == api::Outcome::refused);
}

TEST_CASE("merges give the same in any order") {
  const auto largest = api::Client::Merge::largest();
  const auto all_items = api::Client::Merge::all_items();
  const auto longest = api::Client::Merge::most([](std::string_view text) { return text.size(); });
  const std::vector<std::string> numbers{"9", "x", "10", "-3"};
  CHECK(largest(numbers) == "10");
  CHECK(largest(std::vector<std::string>{"b", "a"}) == "b");
  CHECK(largest(std::vector<std::string>{"a", "b"}) == "b");
  CHECK(all_items(std::vector<std::string>{"b,a", "", "c,,b"}) == "a,b,c");
  CHECK(longest(numbers) == "10");
}

TEST_CASE("a bulk writer waits where it is full, and tells what has failed, by key") {
  FakeNode node("a", [](std::string_view method, wire::Reader params) -> std::optional<FakeNode::Reply> {
    wire::Reader whole = params;
    params.array();
    const BytesView key = params.bytes();
    if (key == "refused") return FakeNode::error("INVALID", "not this one");
    if (key == "doubt" && method == "kv.put") return std::nullopt;
    return method == "kv.get" ? echo_key_as_value(method, whole) : one_sibling(method, whole);
  });
  api::Client client = client_of({node.address()});
  api::Client::BulkWriter bulk(client, {.timeout = 1s}, 1000);
  for (int i = 0; i < 200; ++i) bulk.set("k" + std::to_string(i), std::string(100, 'x'));
  CHECK(bulk.progress().under_way <= 10);
  auto report = bulk.finish();
  CHECK(report.done == 200);
  bulk.set("refused", "v");
  bulk.put("doubt", "v");
  bulk.put("large", std::string(5000, 'x'));
  report = bulk.finish();
  CHECK(report.done == 1);
  REQUIRE(report.failed.size() == 1);
  CHECK(report.failed[0].key == "refused");
  REQUIRE(report.in_doubt.size() == 1);
  CHECK(report.in_doubt[0].key == "doubt");
  CHECK(bulk.finish().done == 0);
}

TEST_CASE("results may come later, several at once") {
  FakeNode node("a", echo_key_as_value);
  api::Client client = client_of({node.address()});
  api::Client::Later<api::Reading> first = client.get("1", {}, api::Client::later);
  api::Client::Later<api::Reading> second = client.get("2", {}, api::Client::later);
  CHECK(second.get()->values.front() == "2");
  CHECK(first.wait_for(60s));
  CHECK(first.get()->values.front() == "1");
  (void)client.get("dropped", {}, api::Client::later);
}

struct Detached {
  struct promise_type {
    Detached get_return_object() { return {}; }
    std::suspend_never initial_suspend() { return {}; }
    std::suspend_never final_suspend() noexcept { return {}; }
    void return_void() {}
    void unhandled_exception() { std::terminate(); }
  };
};

Detached read_both(api::Client& client, std::vector<std::string>& values, std::latch& done) {
  const api::ReadOptions options{.bucket = "a name that a string keeps on the heap"};
  for (const char* key : {"1", "2"}) {
    const api::Result<api::Reading> reading = co_await client.get(key, options, api::Client::later);
    values.push_back(reading->values.front());
  }
  done.count_down();
}

TEST_CASE("a coroutine awaits results") {
  FakeNode node("a", echo_key_as_value);
  api::Client client = client_of({node.address()});
  std::vector<std::string> values;
  std::latch done(1);
  read_both(client, values, done);
  done.wait();
  CHECK(values == std::vector<std::string>{"1", "2"});
}

TEST_CASE("a call ends when its caller asks it to stop") {
  FakeNode node("a", [](auto...) -> std::optional<FakeNode::Reply> { return std::nullopt; });
  api::Client client = client_of({node.address()});
  std::stop_source stop;
  api::Client::Later<api::Reading> reading = client.get("k", {.stop = stop.get_token()}, api::Client::later);
  api::Client::Later<api::Written> written = client.put("k", "v", {.stop = stop.get_token()}, api::Client::later);
  wait_until([&] { return node.requests() >= 2; });
  stop.request_stop();
  CHECK(reading.get().error().outcome == api::Outcome::refused);
  CHECK(written.get().error().outcome == api::Outcome::in_doubt);
}

TEST_CASE("keys may be any range of texts") {
  FakeNode node("a", echo_key_as_value);
  api::Client client = client_of({node.address()});
  const std::map<std::string, int> table{{"a", 1}, {"b", 2}};
  CHECK(client.mget(std::views::keys(table)).at(1)->values.front() == "b");
  CHECK(client.mget(std::array<std::string_view, 2>{"x", "y"}).at(0)->values.front() == "x");
  CHECK(client.mget(std::vector<std::string>{"z"}).at(0)->values.front() == "z");
}

TEST_CASE("the retries of scans are rationed like those of other calls") {
  std::atomic<int> attempts = 0;
  FakeNode node("a", [&](std::string_view, wire::Reader) -> std::optional<FakeNode::Reply> {
    ++attempts;
    return FakeNode::error("OVERLOADED", "wait");
  });
  constexpr int scans = 200;
  std::latch ended(scans);
  api::Client client = client_of({node.address()}, {.timeout = 1s});
  for (int scan = 0; scan < scans; ++scan)
    client.scan({}, [&](const api::Result<api::ScanPage>&) { ended.count_down(); });
  ended.wait();
  CHECK(attempts.load() <= 2 * scans);
}

TEST_CASE("a listener hears of connections, repetitions, and how each call has ended") {
  std::atomic<int> calls = 0;
  FakeNode node("a", [&](std::string_view method, wire::Reader params) -> std::optional<FakeNode::Reply> {
    if (++calls > 2) return one_sibling(method, params);
    return calls == 1 ? FakeNode::error("OVERLOADED", "wait") : FakeNode::error("IN_DOUBT", "maybe");
  });
  std::mutex mutex;
  std::vector<std::string> heard;
  const auto listen = [&](const api::Client::Event& event) {
    using Kind = api::Client::Event::Kind;
    const std::lock_guard lock(mutex);
    if (event.kind == Kind::connected) heard.push_back("connected to " + std::string(event.node));
    if (event.kind == Kind::repeated)
      heard.push_back((event.in_doubt ? "in doubt: " : "refused: ") + std::string(event.what));
    if (event.kind == Kind::ended && event.method == "kv.put")
      heard.push_back("put ended after " + std::to_string(event.attempts) + " attempts");
  };
  {
    api::Client client = client_of({node.address()}, {.timeout = 60s, .attempt_timeout = 60s, .on_event = listen});
    CHECK(client.put("k", "v"));
  }
  CHECK(heard == std::vector<std::string>{"connected to " + node.address(), "refused: wait", "in doubt: maybe",
                                          "put ended after 3 attempts"});
}

}  // namespace
}  // namespace starling::client
