// The parameters of the methods in protocol/links.hpp.

#include <utility>

#include "gateway/handlers/handler.hpp"

namespace starling::gateway {
namespace {

static_assert(protocol::site_name.max == ring::user_name_bytes_max &&
              protocol::site_addresses.max == ring::link_addresses_max &&
              protocol::promoted_buckets.max == ring::buckets_with_homes_max &&
              protocol::consumer_buckets.max == ring::consumer_buckets_max);

std::vector<Bytes> read_strings(Arguments& arguments, const Option& list, std::string_view noun) {
  std::vector<Bytes> strings;
  for (const BytesView item : arguments.items(list)) strings.emplace_back(arguments.read_bytes(item, {.noun = noun}));
  return strings;
}

/// Returns a valid name, which messages and the audit log can quote, or nothing if none was given.
std::string read_site_name(Arguments& arguments) {
  if (!arguments.has(protocol::site_name)) return {};
  const BytesView name = arguments.bytes(protocol::site_name);
  if (const auto valid = ring::check_site_name(name); !valid) arguments.fail(valid.error().code, valid.error().message);
  return std::string(name);
}

Action decode_site_call(Arguments& arguments, Options&) {
  return op::Direct{port::SiteRequest{Bytes(arguments.bytes(protocol::site_payload))}};
}

template <bool update>
Action decode_link_add(Arguments& arguments, Options&) {
  port::LinkAddRequest request{.name = read_site_name(arguments), .update = update};
  request.force = arguments.flag(protocol::force_link);
  request.home = arguments.bytes(protocol::first_home);
  port::SiteEndpoint& endpoint = request.endpoint;
  endpoint.addresses = read_strings(arguments, protocol::site_addresses, "an address");
  endpoint.login = arguments.bytes(protocol::site_login);
  if (const auto valid = ring::check_endpoint(endpoint.addresses, endpoint.login); !valid)
    arguments.fail(valid.error().code, valid.error().message);
  if (endpoint.addresses.empty() && (!update || endpoint.login.empty()))
    arguments.fail(ErrorCode::invalid,
                   update ? "give the link's new addresses, or its new login" : "give an address of the other site");
  return op::Direct{std::move(request)};
}

ring::SitesChange::Scope read_scope(Arguments& arguments, ring::SitesChange::Scope standard) {
  using Scope = ring::SitesChange::Scope;
  if (!arguments.has(protocol::link_direction)) return standard;
  return arguments.bytes(protocol::link_direction) == "from" ? Scope::link : Scope::consumer;
}

Action decode_link_resume(Arguments& arguments, Options& options) {
  return op::Direct{port::LinkResumeRequest{.name = read_site_name(arguments),
                                            .scope = read_scope(arguments, ring::SitesChange::Scope::both),
                                            .force = arguments.flag(protocol::force_link),
                                            .timeout = options.timeout}};
}

template <ring::SitesChange::Kind kind, ring::SitesChange::Scope scope = ring::SitesChange::Scope::both>
Action decode_sites_change(Arguments& arguments, Options& options) {
  ring::SitesChange change{.kind = kind, .name = read_site_name(arguments), .scope = read_scope(arguments, scope)};
  change.user = arguments.bytes(protocol::consumer_user);
  for (Bytes& bucket : read_strings(arguments, protocol::consumer_buckets, "a bucket")) {
    arguments.value_or_fail(ring::Key::make(bucket, "any"));  // a bucket is valid if some key could have it
    change.buckets.insert(std::move(bucket));
  }
  return op::Direct{port::PolicyRequest{ring::policy_change(std::move(change)), options.timeout}};
}

Action decode_link_wait(Arguments& arguments, Options& options) {
  return op::Direct{port::LinkWaitRequest{.name = read_site_name(arguments),
                                          .cursor = Bytes(arguments.bytes(protocol::link_cursor)),
                                          .timeout = options.timeout}};
}

Action decode_link_verify(Arguments& arguments, Options&) {
  return op::Direct{port::LinkVerifyRequest{.name = read_site_name(arguments),
                                            .cursor = Bytes(arguments.bytes(protocol::link_cursor)),
                                            .repair = arguments.flag(protocol::repair_link)}};
}

Action decode_promote(Arguments& arguments, Options& options) {
  return op::Direct{port::PromoteRequest{.buckets = read_strings(arguments, protocol::promoted_buckets, "a bucket"),
                                         .all = arguments.flag(protocol::promote_all),
                                         .from = std::string(arguments.bytes(protocol::promote_from)),
                                         .force = arguments.flag(protocol::force_promotion),
                                         .timeout = options.timeout}};
}

}  // namespace

std::span<const Handler> link_handlers() {
  using Edit = ring::SitesChange::Kind;
  static constexpr Handler handlers[]{
      {protocol::method("link.call"), decode_site_call},
      {protocol::method("link.add"), decode_link_add<false>},
      {protocol::method("link.set"), decode_link_add<true>},
      {protocol::method("link.suspend"), decode_sites_change<Edit::pause>},
      {protocol::method("link.resume"), decode_link_resume},
      {protocol::method("link.remove"), decode_sites_change<Edit::remove>},
      {protocol::method("link.wait"), decode_link_wait},
      {protocol::method("link.verify"), decode_link_verify},
      {protocol::method("link.promote"), decode_promote},
      {protocol::method("feed.add"), decode_sites_change<Edit::add_consumer>},
      {protocol::method("feed.remove"), decode_sites_change<Edit::remove, ring::SitesChange::Scope::reader>},
  };
  return handlers;
}

}  // namespace starling::gateway
