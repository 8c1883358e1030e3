#pragma once

#include <doctest/doctest.h>

#include "format/discarded_writes.hpp"
#include "sites_scene.hpp"
#include "wire/site_codec.hpp"

namespace starling::sim {

/// Sites with atomic keys, which are written without a history.
struct HomesScene : SitesScene {
  using Kind = wire::AtomicOperation::Kind;

  explicit HomesScene(std::size_t count = 2, const WorldConfig& config = small_site()) : SitesScene(count, config) {}
  ~HomesScene() { CHECK(problems() == ""); }

  static ring::Key key(BytesView name, BytesView bucket = "b") { return ring::Key::make_atomic(bucket, name).value(); }
  Result<port::AtomicReply> operate(SiteIndex at, const ring::Key& which, wire::AtomicOperation operation) {
    return request<port::AtomicReply>(at, port::AtomicRequest{which, std::move(operation)});
  }
  std::uint64_t write(SiteIndex at, const ring::Key& which, Bytes value = "value") {
    return succeeded(operate(at, which, {.kind = Kind::put, .value = std::move(value)})).version;
  }
  void erase(SiteIndex at, const ring::Key& which) {
    CHECK(succeeded(operate(at, which, {.kind = Kind::remove})).applied);
  }
  port::AtomicReply read(SiteIndex at, const ring::Key& which) { return succeeded(operate(at, which, {})); }
  bool refuses(SiteIndex at, BytesView bucket = "b") {
    const auto written = operate(at, key("probe", bucket), {.kind = Kind::remove});
    return !written && written.error().code == ErrorCode::not_home;
  }
  Result<port::PromoteReply> promote(SiteIndex at, port::PromoteRequest what = {.all = true}) {
    return request<port::PromoteReply>(at, std::move(what));
  }
  /// Starts a promotion at site 1, and cuts it off once site 0 has stopped writing.
  void interrupt_promotion() {
    ask(1, port::PromoteRequest{.all = true, .timeout = 10s}, [](const auto& reply) { CHECK_FALSE(reply); });
    for (int attempt = 0; attempt < 1000 && !refuses(0); ++attempt) run_for(5ms);
    isolate(1);
    run_for(20s);
    REQUIRE((refuses(0) && refuses(1)));
  }
  void restart(SiteIndex at) {
    kill(at);
    world(at).start_all();
    REQUIRE(run_until([&] { return world(at).all_ready(); }, 60s));
  }
  std::size_t discarded_at(SiteIndex at) {
    const port::QueryRequest all{
        .range = {ring::collection_prefix(format::discarded_bucket, format::discarded_collection)}};
    return succeeded(request<port::ScanReply>(at, all)).items.size();
  }
  /// Delays the home's answers to the copiers, but not the rest of the link.
  void delay_copies(Duration delay) {
    wan().delay_of_answer = [delay](BytesView payload) {
      const auto answer = wire::decode_site_message(payload);
      return answer && std::holds_alternative<wire::SiteChangesReply>(answer->message) ? delay : Duration();
    };
  }
  /// Keeps the copiers from reading the home for so long.
  void stall_copies(Duration length) {
    delay_copies(length);
    run_for(2s);
    delay_copies({});
  }
  void declare_atomic_items(SiteIndex at) {
    for (const std::optional<bool> kind : {std::optional<bool>(), std::optional(true)})
      succeeded(ask(at, port::PolicyRequest{{.kind = ring::PolicyChange::Kind::set_bucket,
                                             .bucket = {.bucket = "b", .atomic_items = kind, .kind_change = 1}}}));
  }

  template <class T>
  static T succeeded(Result<T> result) {
    if (!result) FAIL(result.error().message);
    return *std::move(result);
  }
};

}  // namespace starling::sim
