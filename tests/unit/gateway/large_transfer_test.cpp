#include <algorithm>
#include <cstdint>
#include <list>
#include <optional>

#include <doctest/doctest.h>

#include "channel_client.hpp"
#include "format/large/chunks.hpp"

using namespace starling;
using namespace starling::gateway;
using namespace starling::format::large;
using namespace starling::gateway::large;

namespace {

constexpr std::size_t tiny = TinyStore::chunk;

}  // namespace

TEST_CASE("an upload is read back, whole and in ranges") {
  for (const std::size_t size : {std::size_t{1}, tiny, tiny + 1, 9 * tiny + 45}) {
    TinyStore store;
    const Bytes value = noise(size);
    const UploadToken token = store.upload(value);
    CHECK(token.bytes == size);
    CHECK(store.download(token).value().bytes == value);
    CHECK(store.download(token, size / 2).value().bytes == value.substr(size / 2));
    CHECK(store.download(token, size / 3, size / 3).value().bytes == value.substr(size / 3, size / 3));
    CHECK(store.download(token, size).value().bytes.empty());
    CHECK(store.gateway.budget.used == 0);
  }
}

TEST_CASE("an upload resumes until it has ended with a partial chunk") {
  TinyStore store;
  const Bytes value = noise(3 * tiny + 10);
  const UploadToken whole = store.append(store.upload(value.substr(0, 2 * tiny)), value.substr(2 * tiny)).value().token;
  CHECK(store.download(whole).value().bytes == value);
  CHECK(store.append(whole, "more").error().code == ErrorCode::invalid);
}

TEST_CASE("uploads together have 16 chunks in flight, or one each, however fast the clients are") {
  for (const std::size_t count : {1, 2, 8, 30}) {
    TinyStore store;
    std::list<ChannelClient> clients;
    for (std::size_t i = 0; i < count; ++i) {
      ChannelClient& client = clients.emplace_back(store.gateway, store);
      client.channel.submit({&method_named("kv.upload_write"), {}, op::UploadWrite{store.upload("")}, 0});
      client.serve();
    }
    std::size_t in_flight = 0;
    for (ChannelClient& client : clients) {
      CHECK(client.channel.wants_body());
      while (client.channel.wants_body()) {
        client.channel.write(Bytes(tiny, 'x'), false);
        for (const Asked& check : client.poll()) client.channel.reply(check.id, port::GetReply{});
        in_flight += client.poll().size();
      }
    }
    CHECK(in_flight == std::max<std::size_t>(count, 16));
  }
}

TEST_CASE("a download reads a few chunks ahead of a slow client, and only one when memory is short") {
  for (const bool tight : {false, true}) {
    TinyStore store;
    const UploadToken token = store.upload(noise(100 * tiny));
    if (tight) store.gateway.budget.used = store.gateway.budget.limit;
    ChannelClient client(store.gateway, store);
    client.channel.submit(
        {&method_named("kv.read"), {}, op::Read{{token.upload, token.bytes, tiny}, 0, token.bytes, true}});
    const auto asked = client.poll();
    CHECK(asked.size() == (tight ? 1 : 4));
    client.unread = ChannelLimits{}.output_pause_bytes;
    for (const Asked& one : asked) client.channel.reply(one.id, store.answer(one.request));
    CHECK(client.poll().empty());
    client.unread = 0;
    client.serve();
    CHECK(client.parts.size() == 100);
  }
}

TEST_CASE("chunks are retried after a transient failure") {
  TinyStore store;
  int failures = 0;
  store.trouble = [&](const port::ClientRequest&) -> std::optional<Error> {
    if (++failures % 2 == 1) return std::nullopt;
    return Error{failures % 4 == 2 ? ErrorCode::in_doubt : ErrorCode::connection_lost, "the other side is gone"};
  };
  const Bytes value = noise(10 * tiny);
  CHECK(store.download(store.upload(value)).value().bytes == value);
}

TEST_CASE("a chunk that is refused waits for as long as the refusal advises") {
  TinyStore store;
  const UploadToken token = store.upload("");
  int requests = 0;
  store.trouble = [&](const port::ClientRequest&) -> std::optional<Error> {
    return ++requests == 6 ? std::optional(Error{ErrorCode::overloaded, "the disk is at its limit", 300})
                           : std::nullopt;
  };
  ChannelClient client(store.gateway, store);
  client.channel.submit({&method_named("kv.upload_write"), {}, op::UploadWrite{token, noise(10 * tiny)}});
  client.serve();
  CHECK(std::holds_alternative<Progress>(client.outcome.value()));
  CHECK(client.paused_ms == 300);
}

TEST_CASE("a transfer ends with the reason of a lasting failure") {
  TinyStore store;
  const UploadToken token = store.upload(noise(tiny));
  store.trouble = [](const port::ClientRequest&) { return Error{ErrorCode::unavailable, "two of three are away"}; };
  CHECK(store.begin().error().message == "two of three are away");
  CHECK(store.append(token, "x").error().message == "two of three are away");
  CHECK(store.download(token).error().message == "two of three are away");
}

TEST_CASE("other bytes at the same offset are refused, the same bytes are not") {
  TinyStore store;
  const UploadToken token = store.upload("");
  for (int twice = 0; twice < 2; ++twice) CHECK(store.append(token, noise(2 * tiny)));
  CHECK(store.append(token, noise(tiny)).error() ==
        Error{ErrorCode::invalid, "other bytes were sent before at 0: begin a new upload"});
}

TEST_CASE("a refused piece changes nothing, before or after the commit") {
  TinyStore store;
  const Bytes value = noise(40 * tiny);
  const UploadToken part = store.upload(value.substr(0, tiny));
  const auto send_other_bytes = [&] {
    const auto writes = store.writes;
    for (const std::size_t size : {std::size_t{2}, 8 * tiny})
      CHECK(!store.append({part.upload, store.key, 0}, Bytes(size, 'z')));
    CHECK(store.writes == writes);
  };
  send_other_bytes();
  const UploadToken whole = store.append(part, value.substr(tiny)).value().token;
  CHECK(store.commit(whole));
  send_other_bytes();
  CHECK(store.download(whole).value().bytes == value);
}

TEST_CASE("of two racing pieces the acknowledged one stays, in any order of their requests") {
  for (unsigned order = 0; order < 256; ++order) {
    TinyStore store;
    const UploadToken token = store.upload("");
    ChannelClient a(store.gateway, store);
    ChannelClient b(store.gateway, store);
    a.channel.submit({&method_named("kv.upload_write"), {}, op::UploadWrite{token, "a"}});
    b.channel.submit({&method_named("kv.upload_write"), {}, op::UploadWrite{token, "b"}});
    for (unsigned step = 0; step < 8; ++step) {
      ChannelClient& client = (order >> step & 1) != 0 ? a : b;
      for (const Asked& one : client.poll()) client.channel.reply(one.id, store.answer(one.request));
    }
    a.serve();
    b.serve();
    const bool a_won = std::holds_alternative<Progress>(a.outcome.value());
    CHECK(a_won != std::holds_alternative<Progress>(b.outcome.value()));
    CHECK(store.download({token.upload, store.key, 1}).value().bytes == (a_won ? "a" : "b"));
  }
}

TEST_CASE("an upload whose racing pieces leave a chunk ambiguous cannot be committed") {
  TinyStore store;
  const UploadToken token = store.upload("");
  store.trouble = [&](const port::ClientRequest& asked) -> std::optional<Error> {
    if (const auto* put = std::get_if<port::PutRequest>(&asked); put != nullptr && put->value.size() == 1)
      store.keys[put->key.bytes].push_back({put->value == "a" ? "b" : "a", ++store.writes});
    return std::nullopt;
  };
  CHECK(store.append(token, "a").error().code == ErrorCode::invalid);
  CHECK(store.commit({token.upload, store.key, 1}).error().code == ErrorCode::not_found);
}

TEST_CASE("a chunk is reported gone only after all replicas were asked") {
  TinyStore store;
  port::QuorumLevel last;
  store.trouble = [&](const port::ClientRequest& asked) -> std::optional<Error> {
    last = std::get<port::GetRequest>(asked).r;
    return std::nullopt;
  };
  CHECK(store.download({.bytes = 10}).error().code == ErrorCode::not_found);
  CHECK(last.kind == port::QuorumLevel::Kind::all);
}

TEST_CASE("the end of an upload is found, wherever it is and whatever lies beyond it") {
  for (const std::uint64_t chunks : {0, 1, 2, 31, 32, 33, 64, 130}) {
    for (const std::uint64_t ahead : {0, 1, 5, 30}) {
      TinyStore store;
      const UploadId id = store.upload(Bytes(chunks * tiny, 'x')).upload;
      if (ahead > 0) REQUIRE(store.append({id, store.key, (chunks + ahead) * tiny}, Bytes(tiny, 'x')));
      for (const std::uint64_t from : {std::uint64_t{0}, chunks / 2, chunks})
        CHECK(store.find({id, store.key, from * tiny}).value().token.bytes == chunks * tiny);
    }
  }
  TinyStore store;
  const UploadToken whole = store.upload(noise(5 * tiny + 17));
  CHECK(store.find(whole).value().token.bytes == whole.bytes);
  CHECK(store.find({whole.upload, store.key, 0}).value().token.bytes == whole.bytes);
}

TEST_CASE("a commit stores a small upload in one piece, and a large one as a manifest") {
  for (const std::size_t size : {0UL, 1UL, tiny + 1, TinyStore::inline_max, TinyStore::inline_max + 1}) {
    TinyStore store;
    CHECK(store.commit(store.upload(noise(size)), {.content_type = "video/mp4"}).value().siblings == 1);
    const Content content = unwrap(store.read(store.key).values.at(0));
    CHECK(content.type == "video/mp4");
    CHECK(content.size() == size);
    CHECK((content.manifest() != nullptr) == (size > TinyStore::inline_max));
    if (content.manifest() == nullptr) CHECK(std::get<Bytes>(content.value) == noise(size));
  }
}

TEST_CASE("a commit is in doubt only if the write of the key is, and never repeats that write") {
  for (int served = 0; served < 7; ++served) {
    TinyStore store;
    const UploadToken whole = store.upload("film");
    int asked = 0;
    store.trouble = [&](const port::ClientRequest&) -> std::optional<Error> {
      if (asked++ < served) return std::nullopt;
      return Error{ErrorCode::in_doubt, "1 of 3 has it"};
    };
    CHECK(store.commit(whole).error().code == (served < 6 ? ErrorCode::unavailable : ErrorCode::in_doubt));
    CHECK(asked == served + (served < 6 ? 5 : 1));
    CHECK(store.read(store.key).values.empty());
  }
}

TEST_CASE("a commit without a request id is a retry of the first one that was not refused") {
  TinyStore store;
  const UploadToken whole = store.upload("film");
  WallTime now = TinyStore::start;
  store.gateway.wall_time = [&] { return now; };
  std::vector<port::PutRequest> puts;
  for (const ErrorCode code :
       {ErrorCode::unavailable, ErrorCode::in_doubt, ErrorCode::unavailable, ErrorCode::in_doubt}) {
    store.trouble = [&](const port::ClientRequest& asked) -> std::optional<Error> {
      const auto* put = std::get_if<port::PutRequest>(&asked);
      if (put == nullptr || put->key != store.key) return std::nullopt;
      puts.push_back(*put);
      return Error{code, "too few replicas"};
    };
    CHECK(store.commit(whole, {.content_type = puts.empty() ? "text/html" : ""}).error().code == code);
    now.unix_ms += 1000;
  }
  REQUIRE(puts.size() == 4);
  CHECK(!puts[1].retry_age_ms);
  CHECK(puts[3].retry_age_ms == 2000U);
  CHECK(puts[3].request_id == puts[1].request_id);
}

TEST_CASE("an aborted upload takes nothing more") {
  TinyStore store;
  const UploadToken token = store.upload(noise(tiny));
  for (int twice = 0; twice < 2; ++twice) CHECK(store.abort(token));
  CHECK(store.commit(token).error().code == ErrorCode::not_found);
  CHECK(store.append(token, "more").error().code == ErrorCode::not_found);
  CHECK(store.find(token).error().code == ErrorCode::not_found);
}
