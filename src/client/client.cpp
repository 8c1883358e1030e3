#include "starling/client.hpp"

#include <cstdlib>
#include <random>
#include <system_error>

#include "base/request_name.hpp"
#include "client/forks.hpp"
#include "client/implementation.hpp"

namespace starling::client {

/// Random enough never to repeat within the life of a write. A forked child begins a sequence of its own: the nodes
/// take a write with the id of another for its repetition.
std::uint64_t request_id_of(const api::WriteOptions& options) {
  if (options.request_id != 0) return options.request_id;
  struct Source {
    std::uint64_t born{forks()};
    std::mt19937_64 generator{(std::uint64_t{std::random_device{}()} << 32) | std::random_device{}()};
  };
  thread_local Source source;
  if (source.born != forks()) source = Source{};
  return single_write | source.generator() >> 12;
}

}  // namespace starling::client

namespace starling::api {

namespace {

/// Zero stands for the default, as it does in the options of a call.
void fill_in(ClientOptions& options) {
  const ClientOptions standard;
  for (const auto member : {&ClientOptions::timeout, &ClientOptions::attempt_timeout}) {
    if ((options.*member).count() <= 0) options.*member = standard.*member;
    options.*member = std::min(options.*member, longest_wait);
  }
  if (options.calls_max == 0) options.calls_max = standard.calls_max;
  if (const char* zone = secure_getenv("STARLING_ZONE"); zone != nullptr && !options.zone) options.zone = zone;
}

}  // namespace

Result<Client> Client::open(ClientOptions options) {
  fill_in(options);
  if (options.nodes.empty())
    return refuse(ErrorCode::invalid, "name at least one node, as HOST:PORT of its client port");
  std::vector<HostPort> addresses;
  for (const std::string& node : options.nodes) {
    auto address = parse_host_port(node);
    if (!address) return std::unexpected(to_api(address.error()));
    addresses.push_back(*std::move(address));
  }
  auto credentials = Credentials::load(options, addresses);
  if (!credentials) return std::unexpected(to_api(credentials.error()));
  try {
    return Client(
        std::unique_ptr<Impl>(new Impl{Background(std::move(options), *std::move(credentials), std::move(addresses))}));
  } catch (const std::system_error& error) {
    return refuse(ErrorCode::overloaded,
                  "this process has no room for a client, which needs a thread and a few file "
                  "descriptors: " +
                      error.code().message());
  }
}

Client::Client(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
Client::~Client() = default;
Client::Client(Client&&) noexcept = default;
Client& Client::operator=(Client&&) noexcept = default;

void Client::get(std::string_view key, const ReadOptions& options, Callback<Reading> then) {
  impl_->read("kv.get", key, options, decode_reading, std::move(then));
}
Result<Reading> Client::get(std::string_view key, const ReadOptions& options) {
  return wait_for<Reading>(impl_->background, [&](Callback<Reading> then) { get(key, options, std::move(then)); });
}

void Client::exists(std::string_view key, const ReadOptions& options, Callback<bool> then) {
  impl_->read("kv.exists", key, options, decode_bool, std::move(then));
}
Result<bool> Client::exists(std::string_view key, const ReadOptions& options) {
  return wait_for<bool>(impl_->background, [&](Callback<bool> then) { exists(key, options, std::move(then)); });
}

void Client::put(std::string_view key, std::string_view value, const WriteOptions& options, Callback<Written> then) {
  impl_->put(key, value, options, request_id_of(options), std::move(then));
}
Result<Written> Client::put(std::string_view key, std::string_view value, const WriteOptions& options) {
  return wait_for<Written>(impl_->background,
                           [&](Callback<Written> then) { put(key, value, options, std::move(then)); });
}

void Client::set(std::string_view key, std::string_view value, const WriteOptions& options, Callback<Written> then) {
  if (!options.context.empty() || options.replace.value_or(false)) return put(key, value, options, std::move(then));
  impl_->replace_current(key, value, options, std::move(then));
}
Result<Written> Client::set(std::string_view key, std::string_view value, const WriteOptions& options) {
  return wait_for<Written>(impl_->background,
                           [&](Callback<Written> then) { set(key, value, options, std::move(then)); });
}

void Client::remove(std::string_view key, const WriteOptions& options, Callback<Written> then) {
  if (options.context.empty()) return impl_->remove_current(key, options, std::move(then));
  impl_->remove(key, options, std::move(then));
}
Result<Written> Client::remove(std::string_view key, const WriteOptions& options) {
  return wait_for<Written>(impl_->background, [&](Callback<Written> then) { remove(key, options, std::move(then)); });
}

void Client::touch(std::string_view key, milliseconds ttl, const WriteOptions& options, Callback<bool> then) {
  if (!options.context.empty() || options.sloppy)
    return then(refuse(ErrorCode::invalid, "touch reads the key itself: it takes no context and cannot be sloppy"));
  auto call = impl_->call_on_key("kv.touch", options.bucket, key, Repeat::by_request_id, options.timeout);
  call->params = pack_touch(key, ttl, options, Impl::terms_of(*call, request_id_of(options)));
  call->stop = options.stop;
  impl_->submit(std::move(call), decode_found, std::move(then));
}
Result<bool> Client::touch(std::string_view key, milliseconds ttl, const WriteOptions& options) {
  return wait_for<bool>(impl_->background, [&](Callback<bool> then) { touch(key, ttl, options, std::move(then)); });
}

void Client::scan(const ScanOptions& options, Callback<ScanPage> then) {
  auto call = impl_->new_call(options.all_buckets ? "kv.scan_all" : "kv.scan", Repeat::always, options.timeout);
  call->params = pack_scan(options, Impl::terms_of(*call));
  call->stop = options.stop;
  impl_->submit(std::move(call), decode_scan_page, std::move(then));
}
Result<ScanPage> Client::scan(const ScanOptions& options) {
  return wait_for<ScanPage>(impl_->background, [&](Callback<ScanPage> then) { scan(options, std::move(then)); });
}

Result<std::vector<Member>> Client::members() { return impl_->ask("cluster.members", decode_members); }
Result<RingInfo> Client::ring() { return impl_->ask("cluster.ring", decode_ring_info); }
Result<Status> Client::status() { return impl_->ask("cluster.status", decode_status); }
Result<NodeInfo> Client::info() { return impl_->ask("node.info", decode_info); }
Result<NodeStats> Client::stats() { return impl_->ask("node.stats", decode_stats); }
Result<RepairStatus> Client::repair_status() { return impl_->ask("repair.status", decode_repair_status); }
Result<std::uint32_t> Client::repair_now(std::optional<std::uint32_t> partition) {
  return impl_->ask("repair.now", decode_repairing, Repeat::always, pack_repair_now(partition));
}
Result<Founded> Client::init(std::span<const std::string> peer_addresses, std::optional<std::uint32_t> expected_nodes) {
  auto founded = impl_->ask("cluster.init", decode_founded, Repeat::never, pack_init(peer_addresses, expected_nodes));
  if (founded && expected_nodes && founded->partitions == 0)
    founded->warnings.emplace_back(
        "the node runs a release before 0.4.0: it ignored the expected number of nodes and used its "
        "cluster.partitions");
  return founded;
}
Result<ChangeReport> Client::change(const Change& change) {
  const bool moves_nothing = change.dry_run || change.kind == Change::Kind::rebalance;
  return impl_->ask(change_method(change.kind), decode_change_report, moves_nothing ? Repeat::always : Repeat::never,
                    pack_change(change, {impl_->server_timeout(impl_->timeout_of({})), 0}));
}

Result<ScanPage> Pager::next() {
  Result<ScanPage> page = client_.scan(options_);
  if (!page) return page;
  options_.cursor = page->cursor;
  done_ = page->cursor.empty();
  return page;
}

}  // namespace starling::api
