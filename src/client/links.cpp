#include "starling/links.hpp"

#include "client/implementation.hpp"

namespace starling::api {

Result<LinkAdded> Links::add(std::string_view name, const LinkSource& source, std::string_view home, bool force) {
  auto call = client_.impl_->begin(protocol::method("link.add"), client::Parameters{name, std::span(source.addresses)},
                                   site_timeout_);
  call->request.add(protocol::site_login, source.login_text);
  call->request.add(protocol::first_home, home);
  call->request.add(protocol::force_link, force);
  return client_.impl_->run<LinkAdded>(std::move(call));
}

Result<LinkAdded> Links::set(std::string_view name, const LinkSource& source) {
  auto call = client_.impl_->begin(protocol::method("link.set"), client::Parameters{name, std::span(source.addresses)},
                                   site_timeout_);
  call->request.add(protocol::site_login, source.login_text);
  return client_.impl_->run<LinkAdded>(std::move(call));
}

Result<PolicyReport> Links::change(std::string_view method, std::string_view name, std::string_view direction) {
  auto call = client_.impl_->new_call(*protocol::find_method(method), {name});
  call->request.add(protocol::link_direction, direction);
  return client_.impl_->run<PolicyReport>(std::move(call));
}

Result<PolicyReport> Links::suspend(std::string_view name, std::string_view direction) {
  return change("link.suspend", name, direction);
}

Result<PolicyReport> Links::resume(std::string_view name, std::string_view direction, bool force) {
  auto call = client_.impl_->new_call(protocol::method("link.resume"), {name}, {}, site_timeout_);
  call->request.add(protocol::link_direction, direction);
  call->request.add(protocol::force_link, force);
  return client_.impl_->run<PolicyReport>(std::move(call));
}

Result<PolicyReport> Links::remove(std::string_view name, std::string_view direction) {
  return change("link.remove", name, direction);
}

Result<LinkProgress> Links::wait(std::string_view name, std::string_view cursor, milliseconds timeout) {
  auto call = client_.impl_->new_call(protocol::method("link.wait"), {}, {}, timeout);
  call->request.add(protocol::site_name, name);
  call->request.add(protocol::link_cursor, cursor);
  return client_.impl_->run<LinkProgress>(std::move(call));
}

Result<LinkComparison> Links::verify(std::string_view name, std::string_view cursor, bool repair) {
  auto call = client_.impl_->begin(protocol::method("link.verify"), {}, site_timeout_);
  call->request.add(protocol::site_name, name);
  call->request.add(protocol::link_cursor, cursor);
  call->request.add(protocol::repair_link, repair);
  // An unreachable source is reported at once. Only a comparison that has begun waits for an outage to pass.
  if (cursor.empty()) call->effect = protocol::Effect::once;
  auto compared = client_.impl_->run<LinkComparison>(std::move(call));
  if (compared || compared.error().outcome != Outcome::in_doubt) return compared;
  return Error{.code = ErrorCode::timed_out,
               .message = "no answer came: check the node and its link to the other site, or allow more time"};
}

Result<Promoted> Links::promote(const PromoteOptions& options) {
  auto call = client_.impl_->new_call(protocol::method("link.promote"), {}, {}, site_timeout_);
  call->request.add(protocol::promoted_buckets, options.buckets);
  call->request.add(protocol::promote_all, options.all);
  call->request.add(protocol::promote_from, options.from);
  call->request.add(protocol::force_promotion, options.force);
  return client_.impl_->run<Promoted>(std::move(call));
}

Result<PolicyReport> Links::add_consumer(std::string_view name, std::string_view user,
                                         const std::set<std::string>& buckets) {
  auto call = client_.impl_->new_call(protocol::method("feed.add"), {name});
  call->request.add(protocol::consumer_buckets, buckets);
  call->request.add(protocol::consumer_user, user);
  return client_.impl_->run<PolicyReport>(std::move(call));
}

Result<PolicyReport> Links::remove_consumer(std::string_view name) { return change("feed.remove", name, {}); }

}  // namespace starling::api
