#include "starling/collection.hpp"

#include "client/cluster_view.hpp"
#include "format/key.hpp"
#include "scripted_node.hpp"
#include "starling/mirror.hpp"

namespace starling::client {
namespace {

static_assert(std::ranges::input_range<api::ItemQuery> && std::ranges::input_range<api::ItemWatch>);

struct ScriptedChat {
  ScriptedChat(std::initializer_list<std::string> answers) : script(answers) {}

  static std::string text_of(const nlohmann::json& bytes) {
    return {bytes.get_binary().begin(), bytes.get_binary().end()};
  }
  std::string parameter(std::size_t request, std::size_t index) { return text_of(script.params(request).at(index)); }
  nlohmann::json option(std::size_t request, const char* name) { return script.params(request).back()[name]; }
  std::string text(std::size_t request, const char* name) { return text_of(option(request, name)); }

  ScriptedNode script;
  api::Client client = client_of({script.node.address()});
  api::Collection chat = client.collection("chat");
};

std::string keys_and_errors(api::ItemQuery& query) {
  std::string text;
  for (const auto& item : query) text += item ? item->key : api::name_of(item.error().code);
  return text;
}

TEST_CASE("the client places collections and stored items as the nodes do") {
  for (const char* bucket : {"", "b"}) {
    const ring::Key item = *ring::Key::make_item(bucket, "chat", "k");
    CHECK(partition_of(collection_token_of(bucket, "chat"), 4096) == partition_of(item.token, 4096));
    const ring::KeyNames stored = ring::split_names(item.bytes);
    CHECK(token_of(stored.bucket, stored.key) == item.token);
  }
}

TEST_CASE("a node without collections is named, and is sent nothing") {
  ScriptedNode script({"{}"});
  script.node.lack_expiry();
  api::Client client = client_of({script.node.address()});
  const api::Collection chat = client.collection("chat");
  for (const api::Error& error : {chat.put("k", "v").error(), chat.query().error(), chat.remove_range({}).error(),
                                  chat.watch().next().error(), client.scan({.items = true}).error()}) {
    CHECK(error.code == api::ErrorCode::unsupported);
    CHECK(error.message.contains("runs a release without collections"));
  }
  CHECK(script.recorded() == 0);
}

TEST_CASE("a write to a collection reads the item's context, and keeps its request id across attempts") {
  ScriptedChat test{R"({"values": ["old"], "context": "seen"})", "hang up", R"({"siblings": 1})"};
  const auto edit = [](const std::optional<std::string>& old) { return old.value_or("") + ",new"; };
  const auto merge = api::Client::Merge::all_items();
  SUBCASE("set through a temporary") {
    auto written = test.client.collection("chat").set("k", "v", {}, api::Client::later);
    CHECK(written.get());
  }
  SUBCASE("remove") { CHECK(test.chat.remove("k")); }
  SUBCASE("update") { CHECK(test.chat.update("k", merge, edit).value() == "old,new"); }
  SUBCASE("update later") { CHECK(test.chat.update("k", merge, edit, {}, api::Client::later).get()); }
  SUBCASE("bulk") { api::Client::BulkWriter(test.client).set(test.chat, "k", "v"); }
  for (std::size_t i = 0; i < 3; ++i) CHECK(test.parameter(i, 0) + '/' + test.parameter(i, 1) == "chat/k");
  CHECK(test.text(2, "context") == "seen");
  CHECK(test.option(1, "request_id").get<std::uint64_t>() == test.option(2, "request_id").get<std::uint64_t>());
}

TEST_CASE("a collection's empty name and empty end are sent, for the node to refuse") {
  ScriptedChat test{"INVALID"};
  CHECK(!test.client.collection("").remove("k"));
  CHECK(test.parameter(0, 1) == "k");
  CHECK(!test.chat.remove_range({.end = ""}));
  CHECK(test.text(1, "end").empty());
}

TEST_CASE("a collection's range passes empty pages, yields an error, resumes, and stops at its limit") {
  ScriptedChat test{R"({"items": [{"key": "a"}], "cursor": "1"})", R"({"items": [], "cursor": "2"})", "DENIED",
                    R"({"items": [{"key": "b"}, {"key": "c"}], "cursor": "3"})"};
  api::ItemQuery query = test.chat.items({.limit = 3});
  CHECK(test.script.recorded() == 0);
  CHECK(keys_and_errors(query) == "aDENIED");
  CHECK(keys_and_errors(query) == "bc");
  CHECK(test.text(3, "cursor") == "2");
  CHECK(test.option(3, "limit").get<int>() == 2);
  CHECK(test.script.recorded() == 4);
}

TEST_CASE("a collection's count adds its parts, and retries each") {
  ScriptedChat test{R"({"count": 5, "cursor": "1"})", "hang up", R"({"count": 2, "cursor": ""})"};
  CHECK(test.chat.count().value() == 7);
  CHECK(test.text(2, "cursor") == "1");
  CHECK(test.chat.count({.w = api::Level::all()}).error().message == "item.count takes no option w");
}

TEST_CASE("a collection's range delete is never repeated, and is refused only if it deleted nothing") {
  ScriptedChat test{"hang up", "UNAVAILABLE", R"({"deleted": 5, "cursor": "1"})", "UNAVAILABLE"};
  CHECK(test.chat.remove_range({}).error().outcome == api::Outcome::in_doubt);
  CHECK(test.chat.remove_range({}).error().outcome == api::Outcome::refused);
  const api::Error partial = test.chat.remove_range({}).error();
  CHECK(partial.outcome == api::Outcome::in_doubt);
  CHECK(partial.message.contains("at least 5 items"));
  CHECK(test.script.recorded() == 4);
}

TEST_CASE("a collection's watch keeps its position through idle replies and failures") {
  ScriptedChat test{R"({"items": [], "position": "1"})", R"({"items": [], "position": "2"})", "hang up",
                    R"({"items": [{"key": "a", "deleted": true}], "position": "3"})", "DENIED"};
  std::stop_source stop;
  api::ItemWatch watch = test.chat.watch({.from_now = true, .stop = stop.get_token()});
  CHECK(watch.next().value().position == "1");
  CHECK(watch.next().value().items.at(0).deleted);
  CHECK(test.option(1, "from_now").is_null());
  CHECK(test.text(3, "position") == "2");
  CHECK(watch.next().error().code == api::ErrorCode::denied);
  CHECK(watch.position() == "3");
  stop.request_stop();
  CHECK(std::ranges::distance(watch) == 0);
}

TEST_CASE("an expired position is an error, or with markers a new start") {
  ScriptedChat test{"POSITION_EXPIRED", "POSITION_EXPIRED", R"({"items": [], "position": "2"})"};
  CHECK(test.chat.watch({.position = "1"}).next().error().code == api::ErrorCode::position_expired);
  api::ItemWatch watch = test.chat.watch({.position = "1", .markers = true});
  CHECK(watch.next().value().restart);
  CHECK(watch.next().value().caught_up());
  CHECK(test.option(2, "position").is_null());
}

TEST_CASE("a mirror shows its items once they are complete, without those from before a new start") {
  ScriptedChat test{R"({"items": [{"key": "old"}], "position": "1", "more": true})", "POSITION_EXPIRED",
                    R"({"items": [{"key": "a"}, {"key": "b"}], "position": "2", "more": true})",
                    R"({"items": [{"key": "a", "deleted": true}], "position": "3"})", "UNAVAILABLE"};
  std::string keys;
  CHECK(api::Mirror(test.chat).read([&](const api::Mirror::Items& items) {
    for (const auto& [key, item] : items) keys += key;
  }));
  CHECK(keys == "b");
}

TEST_CASE("an update of an atomic item starts over if the item has changed") {
  ScriptedChat test{R"({"values": ["a"], "context": "1", "item_version": 1})", "BAD_CONTEXT",
                    R"({"values": ["b"], "context": "2", "item_version": 2})", R"({"siblings": 1})"};
  CHECK(test.chat.update("k", {}, [](const auto& old) { return old.value() + "!"; }).value() == "b!");
  CHECK(test.text(3, "context") == "2");
}

}  // namespace
}  // namespace starling::client
