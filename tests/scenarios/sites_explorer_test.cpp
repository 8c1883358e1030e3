// Searches two small cases of linked sites completely. STARLING_DEVIATIONS is the depth.
#include <doctest/doctest.h>
#include <fmt/format.h>

#include <cstdlib>

#include "sim/explore/explorer.hpp"
#include "sites_scene.hpp"

namespace starling::sim {
namespace {

/// Two sites of one node, linked both ways. Whenever an answer of the chosen kinds is about to arrive, it can be lost,
/// a cut can begin, or either site can restart. A cut lasts until finish().
class SmallSites : public SitesScene {
 public:
  explicit SmallSites(Deviations& deviations) : SitesScene(2, one_node()), deviations_(deviations) {
    wan().round_trip = 100ms;
    link_all();
    for (const SiteIndex at : {0, 1})
      world(at).call_site = [this, at, pass = world(at).call_site](HostIndex caller, port::SiteCall call,
                                                                   Host::SiteAnswered answered) {
        pass(caller, std::move(call), [this, at, answered = std::move(answered)](Result<Bytes> answer) {
          if (answer && is_lost(at, *answer)) answer = fail(ErrorCode::connection_lost, "the connection broke");
          answered(std::move(answer));
        });
      };
  }

  template <class... Replies>
  void deviate_at() {
    is_chosen_ = [](const wire::SiteMessage& reply) { return (std::holds_alternative<Replies>(reply) || ...); };
  }
  void stop_deviating() { is_chosen_ = nullptr; }

  void finish() {
    stop_deviating();
    mend_all();
    demand(resume_paused());
    run_for(40s);
    wait_all();
  }

  bool may_suspend{};

 private:
  static WorldConfig one_node() {
    WorldConfig config{.hosts = 1, .engine = EngineKind::memory};
    config.node.partitions = 1;
    return config;
  }

  bool is_lost(SiteIndex caller, const Bytes& answer) {
    if (!is_chosen_ || !is_chosen_(wire::decode_site_message(answer).value().message)) return false;
    const auto deviates = [&](std::string_view how) {
      return deviations_.take(
          [&] { return fmt::format("at {} ms, as site {} gets an answer: {}", now().since_start / 1ms, caller, how); });
    };
    if (deviates("it is lost")) return true;
    if (deviates("a cut begins")) {
      isolate(0);
      return true;
    }
    if (may_suspend && deviates("that site suspends its links"))
      agenda().after(0ms, [this, caller] {
        LinkedWorlds::change(caller, ring::SitesChange::Kind::pause, 1 - caller, [](const auto&) {});
      });
    for (const SiteIndex at : {0, 1})
      if (deviates(fmt::format("site {} restarts", at)))
        agenda().after(0ms, [this, at] {
          kill(at);
          world(at).start_all();
        });
    return false;
  }

  Deviations& deviations_;
  std::function<bool(const wire::SiteMessage&)> is_chosen_;
};

/// A client adds to a counter during a promotion. It repeats each write at both sites in turn until it has an answer.
std::vector<Violation> promotion(Deviations& deviations) {
  SmallSites sites(deviations);
  const ring::Key key = ring::Key::make_atomic("b", "counter").value();
  std::uint64_t answered = 0;
  SiteIndex at = 0;
  std::optional<Instant> first_sent;
  const auto attempt = [&] {
    wire::AtomicOperation add{.kind = wire::AtomicOperation::Kind::add,
                              .addend = 1,
                              .request_id = answered + 1,
                              .session = 9,
                              .sequence = answered + 1};
    if (first_sent) add.retry_age_ms = (sites.now() - *first_sent) / 1ms;
    const Instant sent = sites.now();
    const auto reply = sites.request<port::AtomicReply>(at, port::AtomicRequest{key, add});
    if (!reply && reply.error().code == ErrorCode::in_doubt) first_sent = first_sent.value_or(sent);
    if (!reply) at = 1 - at;
    if (reply) first_sent.reset();
    if (reply && reply->value != std::to_string(++answered))
      sites.failures.push_back({"homes", fmt::format("addition {} has returned {}", answered, reply->value)});
    sites.run_for(300ms);
    return reply.has_value();
  };
  attempt();
  sites.deviate_at<wire::SiteHomesReply, wire::SiteDigestsReply>();
  bool has_ended = false;
  sites.ask(1, port::PromoteRequest{.all = true}, [&](const auto&) { has_ended = true; });
  for (const Instant end = sites.now() + 3s; !has_ended && sites.now() < end;) attempt();
  sites.stop_deviating();
  sites.run_until([&] { return has_ended; }, 2min);
  sites.finish();
  if (!attempt() && !attempt()) sites.failures.push_back({"liveness", "no site takes writes"});
  at = 1 - at;
  if (attempt()) sites.failures.push_back({"homes", "both sites take writes"});
  return sites.violations();
}

/// Site 0 extends a session just before its deadline, by which site 1 would remove it.
std::vector<Violation> touch(Deviations& deviations) {
  SmallSites sites(deviations);
  sites.may_suspend = true;
  const ring::Key key = ring::Key::make("b", "session").value();
  sites.demand(sites.ask(0, port::PutRequest{.key = key, .value = "v", .ttl_ms = 5000}));
  sites.deviate_at<wire::SiteReadReply, wire::SiteCheckpointReply>();
  sites.run_for(1s);
  const auto touched = sites.request<port::PutReply>(0, port::TouchRequest{key, 3'600'000});
  sites.run_for(1s);
  sites.stop_deviating();
  sites.run_for(30s);
  sites.finish();
  for (const SiteIndex at : {0, 1})
    if (touched && touched->siblings > 0 &&
        sites.request<port::GetReply>(at, port::GetRequest{key}).value().values.empty())
      sites.failures.push_back({"expiry", fmt::format("site {} has lost the session", at)});
  return sites.violations();
}

void search(const Case& run) {
  const char* depth = std::getenv("STARLING_DEVIATIONS");
  const Exploration result = explore(run, depth != nullptr ? std::stoul(depth) : 2);
  MESSAGE(result.runs << " runs");
  if (result.found) FAIL_CHECK(result.found->describe());
  CHECK(result.runs > 100);
}

TEST_CASE("no placement of deviations breaks a promotion") { search(promotion); }
TEST_CASE("no placement of deviations lets an expiry remove an extended value") { search(touch); }

}  // namespace
}  // namespace starling::sim
