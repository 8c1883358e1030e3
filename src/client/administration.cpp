#include "client/implementation.hpp"
#include "security/random.hpp"

/// The calls about nodes, the ring, unfinished uploads, buckets and users.
namespace starling::api {

Result<RingInfo> Client::ring() { return impl_->run<RingInfo>(impl_->new_call(protocol::method("cluster.ring"))); }
Result<NodeInfo> Client::info() { return impl_->run<NodeInfo>(impl_->new_call(protocol::method("node.info"))); }
Result<NodeStats> Client::stats() { return impl_->run<NodeStats>(impl_->new_call(protocol::method("node.stats"))); }

Result<std::vector<Member>> Client::members() {
  return impl_->run<std::vector<Member>>(impl_->new_call(protocol::method("cluster.members")));
}

Result<Status> Client::status() {
  auto status = impl_->run<Status>(impl_->new_call(protocol::method("cluster.status")));
  if (status) status->upgrade_pending |= !status->upgrade_finished;  // nodes before release 0.5.0 do not send it
  return status;
}

Result<RepairStatus> Client::repair_status() {
  return impl_->run<RepairStatus>(impl_->new_call(protocol::method("repair.status")));
}

Result<std::uint32_t> Client::repair_now(std::optional<std::uint32_t> partition) {
  auto call = impl_->new_call(protocol::method("repair.now"));
  call->request.add(protocol::partition, partition);
  return impl_->run<std::uint32_t>(std::move(call), results::RepairBegun());
}

Result<std::uint64_t> Client::reclaim(milliseconds timeout) {
  return impl_->run<std::uint64_t>(impl_->new_call(protocol::method("cluster.reclaim"), {}, {}, timeout),
                                   results::Reclaimed());
}

Result<std::uint64_t> Client::erase() {
  return impl_->run<std::uint64_t>(impl_->new_call(protocol::method("cluster.erase")), results::ErasureOrdered());
}

Result<Erasure> Client::erasure() { return impl_->run<Erasure>(impl_->new_call(protocol::method("cluster.erasure"))); }

Result<Founded> Client::init(std::span<const std::string> peer_addresses, std::optional<std::uint32_t> expected_nodes) {
  auto call = impl_->new_call(protocol::method("cluster.init"), {peer_addresses});
  call->request.add(protocol::expected_nodes, expected_nodes);
  auto founded = impl_->run<Founded>(std::move(call));
  if (founded && expected_nodes && founded->partitions == 0)
    founded->warnings.emplace_back(
        "the node runs a release before 0.4.0: it ignored the expected number of nodes and used its "
        "cluster.partitions");
  return founded;
}

Result<ChangeReport> Client::change(const Change& change) {
  const protocol::Method& method = method_of(change.kind);
  std::vector<Parameter> parameters;
  for (const std::string& node : change.nodes) parameters.emplace_back(Text{node});
  if (method.has(protocol::nodes)) parameters = {std::span(change.nodes)};
  if (method.has(protocol::replica_count)) parameters.emplace_back(std::uint64_t{change.replicas});
  auto call = impl_->begin(method, parameters, {});
  call->request.add_all(change, Impl::terms_of(*call));
  if (change.dry_run) call->effect = Effect::reads;
  // The node that is asked to force a removal decides which side of a network partition survives.
  if (change.dry_run || (change.kind == Change::Kind::remove && !change.force)) call->target = Target::cluster;
  return impl_->run<ChangeReport>(std::move(call));
}

Result<StopVerdict> Client::can_stop(std::span<const std::string> nodes, bool allow_outage) {
  auto call = impl_->new_call(protocol::method("cluster.can_stop"), {nodes});
  call->request.add(protocol::allow_outage, allow_outage);
  return impl_->run<StopVerdict>(std::move(call));
}

Result<ReconcileReport> Client::reconcile(std::span<const std::string> nodes, const ReconcileOptions& options) {
  return impl_->run<ReconcileReport>(impl_->new_call(protocol::method("cluster.reconcile"), {nodes}, options));
}

Result<PolicyReport> Client::finish_upgrade() {
  return impl_->run<PolicyReport>(impl_->new_call(protocol::method("cluster.finish_upgrade")));
}

Result<std::vector<UploadInfo>> Client::uploads(const UploadListOptions& options) {
  auto call = impl_->new_call(protocol::method("uploads.list"), {}, options, options.timeout);
  return impl_->run<std::vector<UploadInfo>>(std::move(call));
}

Result<void> Client::abort_upload(std::string_view id, milliseconds timeout) {
  auto call = impl_->new_call(protocol::method("uploads.abort"), {id}, {}, timeout);
  return impl_->run<AnyResult>(std::move(call)).transform([](AnyResult) {});
}

Result<std::map<std::string, BucketDefaults>> Buckets::list(milliseconds timeout) {
  auto call = client_.impl_->new_call(protocol::method("bucket.list"), {}, {}, timeout);
  call->request.add(protocol::defaults_only, true);
  const auto listed = client_.impl_->run<BucketList>(std::move(call));
  if (!listed) return listed.error();
  std::map<std::string, BucketDefaults> defaults;
  for (const BucketInfo& bucket : listed->buckets) defaults.emplace(bucket.name, bucket.defaults);
  return defaults;
}

Result<BucketList> Buckets::sizes(milliseconds timeout) {
  return client_.impl_->run<BucketList>(client_.impl_->new_call(protocol::method("bucket.list"), {}, {}, timeout));
}

Result<PolicyReport> Buckets::set(std::string_view name, const BucketDefaults& defaults) {
  return client_.impl_->run<PolicyReport>(client_.impl_->new_call(protocol::method("bucket.set"), {name}, defaults));
}

Result<void> Buckets::audit(std::string_view action, std::string_view name, std::string_view prefix) {
  auto call = client_.impl_->new_call(protocol::method("bucket.audit"), {action});
  call->request.add(protocol::bucket, name);
  call->request.add(protocol::prefix, prefix);
  if (const auto recorded = client_.impl_->run<client::AnyResult>(std::move(call)); !recorded) return recorded.error();
  return {};
}

std::string Users::new_token() { return security::generate_token(); }

Result<std::vector<User>> Users::list(milliseconds timeout) {
  auto listed = report(timeout);
  if (!listed) return listed.error();
  return std::move(listed->users);
}

Result<UserList> Users::report(milliseconds timeout) {
  auto listed =
      client_.impl_->run<client::UsersAnswer>(client_.impl_->new_call(protocol::method("user.list"), {}, {}, timeout));
  if (!listed) return listed.error();
  return UserList{std::move(listed->users),
                  listed->unreported.value_or(std::vector<std::string>{"nodes before 0.5.0"})};
}

Result<PolicyReport> Users::add(const User& user) {
  auto call = client_.impl_->new_call(protocol::method("user.add"), {user.name, user.token_hash}, user.grants);
  call->request.add(protocol::previous_token_hash, user.previous_token_hash);
  call->request.add(protocol::token_expires_ms, user.expires_ms);
  call->request.add(protocol::previous_expires_ms, user.previous_expires_ms);
  return client_.impl_->run<PolicyReport>(std::move(call));
}

Result<PolicyReport> Users::grant(std::string_view name, const Grants& grants) {
  return client_.impl_->run<PolicyReport>(client_.impl_->new_call(protocol::method("user.grant"), {name}, grants));
}

Result<PolicyReport> Users::revoke(std::string_view name, const Grants& grants) {
  return client_.impl_->run<PolicyReport>(client_.impl_->new_call(protocol::method("user.revoke"), {name}, grants));
}

Result<PolicyReport> Users::rotate(std::string_view name, std::string_view token_hash, bool keep_old) {
  return rotate(name, token_hash, keep_old, 0);
}

Result<PolicyReport> Users::rotate(std::string_view name, std::string_view token_hash, bool keep_old,
                                   std::uint64_t expires_ms) {
  auto call = client_.impl_->new_call(protocol::method("user.rotate"), {name, token_hash});
  call->request.add(protocol::keep_old, keep_old);
  call->request.add(protocol::token_expires_ms, expires_ms);
  return client_.impl_->run<PolicyReport>(std::move(call));
}

Result<PolicyReport> Users::drop_old_token(const User& user) {
  auto call = client_.impl_->new_call(protocol::method("user.rotate"), {user.name, user.token_hash});
  call->request.add(protocol::if_current, true);
  return client_.impl_->run<PolicyReport>(std::move(call));
}

Result<PolicyReport> Users::remove(std::string_view name) {
  return client_.impl_->run<PolicyReport>(client_.impl_->new_call(protocol::method("user.remove"), {name}));
}

}  // namespace starling::api
