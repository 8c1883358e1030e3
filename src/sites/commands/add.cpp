#include "sites/commands/add.hpp"

#include <fmt/format.h>

#include <memory>
#include <utility>

#include "base/printable.hpp"
#include "sites/commands/collisions.hpp"
#include "sites/commands/losses.hpp"
#include "sites/homes/first_homes.hpp"
#include "sites/pull/link.hpp"
#include "sites/runner/calls.hpp"

namespace starling::sites {
namespace {

constexpr Duration loss_scan_time = 10s;

/// Checks what needs no answer from the other site.
Result<> check_add_request(const port::LinkAddRequest& request, const ring::Policy& policy) {
  if (auto checked = ring::check_administrator(policy, request.requester); !checked) return checked;
  if (auto checked = ring::check_upgraded(policy, ring::Feature::links); !checked) return checked;
  if (auto checked = ring::check_site_name(request.name); !checked) return checked;
  if (request.update && policy.sites.find_link(request.name) == nullptr) return no_such_link(request.name);
  if (request.endpoint.addresses.empty() && (!request.update || request.endpoint.login.empty()))
    return fail(ErrorCode::invalid, request.update ? "nothing would change: give new addresses, or a new login"
                                                   : "a link needs the client address of a node at the other site");
  if (!request.home.empty() && request.home != request.name && request.home != ring::own_site_name)
    return fail(ErrorCode::invalid, fmt::format("the home must be '{}' or '{}'", ring::own_site_name, request.name));
  return {};
}

/// Its steps run in the order in which they are written. An update skips from the first to subscribe().
class LinkAddition : public std::enable_shared_from_this<LinkAddition> {
 public:
  LinkAddition(LocalSite& local, port::LinkAddRequest request, Callback<port::LinkAddReply> then)
      : local_(local),
        runner_(local.runner()),
        request_(std::move(request)),
        source_{request_.name, {}, request_.endpoint},
        then_(std::move(then)) {}

  void greet() {
    if (request_.update) {
      const ring::Link& link = *sites().find_link(request_.name);
      source_.id = link.cluster;
      // New addresses must work by themselves, without those of the members.
      if (request_.endpoint.addresses.empty()) source_.endpoint = port::endpoint_of(link);
      source_.endpoint.login = request_.endpoint.login.empty() ? link.login : request_.endpoint.login;
    }
    call_for_client(runner_, source_.endpoint, source_.id, wire::SiteHello{.inspect = !request_.update},
                    on_success(&LinkAddition::check_source));
  }

 private:
  template <class Value>
  Callback<Value> on_success(void (LinkAddition::*step)(const Value&)) {
    return [self = shared_from_this(), step](const Result<Value>& result) {
      if (!result) return self->refuse(result.error());
      std::invoke(step, self, *result);
    };
  }

  void refuse(const Error& error) {
    then_(for_client({error.code, fmt::format("cannot link to {}: {}", source_.name, error.message)}));
  }

  const ring::Sites& sites() const { return runner_.ring().policy().sites; }

  ring::SitesChange change(const ring::Homes& homes) const {
    using Kind = ring::SitesChange::Kind;
    return {.kind = request_.update ? Kind::set_endpoint : Kind::add_link,
            .name = source_.name,
            .cluster = source_.id,
            .addresses = source_.endpoint.addresses,
            .login = source_.endpoint.login,
            .members = members_,
            .homes = {homes}};
  }

  void check_source(const wire::SiteHelloReply& hello) {
    const ring::Ring& ring = runner_.ring();
    source_.id = reply_.cluster = hello.cluster;
    members_ = hello.members;
    if (hello.partitions != ring.partitions())
      return refuse(
          {ErrorCode::invalid,
           fmt::format("it has {0} partitions, and this cluster has {1}. The numbers must be equal and cannot "
                       "change: create the new site with {0} partitions",
                       hello.partitions, ring.partitions())});
    if (const auto changed = ring::apply(sites(), change({}), ring.cluster()); !changed) return refuse(changed.error());
    add_warnings(hello);

    if (request_.update && hello.consumer.empty())
      return refuse({ErrorCode::invalid, "it does not know this site as a consumer: run 'kvcli link add' again"});
    if (request_.update) return subscribe({});
    const bool has_link = sites().find_link(source_.id) != nullptr;
    if (has_link && !hello.consumer.empty()) return plan_homes();
    // Linked sites share all actors, and were checked for collisions when their first link was added.
    if (!has_link && sites().find_consumer(source_.id) != nullptr) return count_losses(true);
    check_for_collisions(local_, source_, hello.seen, on_success(&LinkAddition::count_losses));
  }

  void add_warnings(const wire::SiteHelloReply& hello) {
    if (source_.endpoint.login.empty())
      reply_.warnings.push_back(fmt::format(
          "the link has no login, so the data of {} crosses unencrypted: secure that cluster, and run 'kvcli link set'",
          source_.name));
    for (const Bytes& bucket : differing_buckets(runner_.ring().policy(), hello.buckets))
      reply_.warnings.push_back(
          fmt::format("bucket '{}' has other defaults at {}, and a link does not copy them: make them equal with "
                      "'kvcli bucket set'",
                      printable(bucket), source_.name));
  }

  void count_losses(const bool& has_compared_all) {
    if (!has_compared_all)
      reply_.warnings.emplace_back(
          "the two clusters have data of the same origin, of which only a sample was compared: run 'kvcli link verify' "
          "once the link has caught up");
    if (request_.force) return plan_homes();
    check_losses(local_, {.other = source_, .is_new = true, .pulls = true, .scan_time = loss_scan_time},
                 std::bind_front(&LinkAddition::on_counted, shared_from_this()));
  }

  void on_counted(const Result<LossReport>& losses) {
    if (!losses)
      return refuse({losses.error().code, losses.error().message + ". To link without a comparison, add --force"});
    if (!losses->objection.empty()) return refuse({ErrorCode::invalid, losses->refusal()});
    reply_.warnings.append_range(losses->warnings);
    plan_homes();
  }

  void plan_homes() {
    std::optional<ClusterId> chosen;
    if (!request_.home.empty()) chosen = request_.home == source_.name ? source_.id : runner_.ring().cluster();
    homes::plan_homes(runner_, source_, chosen, on_success(&LinkAddition::subscribe));
  }

  void subscribe(const homes::Plan& planned) {
    planned_ = planned;
    if (planned.chosen && planned.homes == planned.sink.homes && planned.homes == planned.source.homes)
      reply_.warnings.emplace_back(
          "--home has changed nothing, because the homes are settled: see 'kvcli link promote'");
    call_for_client(runner_, source_.endpoint, source_.id, wire::SiteHello{.subscribe = true},
                    on_success(&LinkAddition::agree_homes));
  }

  void agree_homes(const wire::SiteHelloReply& hello) {
    reply_.consumer = hello.consumer;
    if (request_.update) return change_policy({});
    homes::agree_homes(runner_, source_, planned_, on_success(&LinkAddition::change_policy));
  }

  void change_policy(const ring::Homes& agreed) {
    const port::PolicyRequest request{.change = ring::policy_change(change(agreed)), .requester = request_.requester};
    runner_.request<port::PolicyReply>(request, std::bind_front(&LinkAddition::finish, shared_from_this()));
  }

  void finish(const Result<port::PolicyReply>& changed) {
    if (!changed)
      return homes::take_back_homes(runner_, [then = then_, error = changed.error()] { then(std::unexpected(error)); });
    reply_.changed = changed->changed;
    then_(std::move(reply_));
  }

  LocalSite& local_;
  Runner& runner_;
  port::LinkAddRequest request_;
  homes::Source source_;
  Callback<port::LinkAddReply> then_;
  std::vector<std::string> members_;
  homes::Plan planned_;
  port::LinkAddReply reply_;
};

}  // namespace

void add_link(LocalSite& local, port::LinkAddRequest request, Callback<port::LinkAddReply> then) {
  if (auto checked = check_add_request(request, local.runner().ring().policy()); !checked)
    return then(std::unexpected(checked.error()));
  std::make_shared<LinkAddition>(local, std::move(request), std::move(then))->greet();
}

}  // namespace starling::sites
