#include "starling/client.hpp"

#include <cstdlib>
#include <random>
#include <system_error>

#include "base/duration_text.hpp"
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
  for (const std::string& list : std::exchange(options.nodes, {}))
    std::ranges::move(split_addresses(list, standard_client_port), std::back_inserter(options.nodes));
  if (options.calls_max == 0) options.calls_max = standard.calls_max;
  if (const char* zone = secure_getenv("STARLING_ZONE"); zone != nullptr && !options.zone) options.zone = zone;
}

/// Reads the key and calls `write` with its context, under one deadline. A node could read for a delete itself, but a
/// delayed attempt would then remove values written after the delete was acknowledged.
void read_first(auto& impl, CollectionName collection, std::string_view key, WriteOptions options,
                Callback<Written> then, auto write, bool other_kind = false) {
  const Instant deadline = Loop::now() + impl.timeout_of(options.timeout);
  ReadOptions reading = read_before(options);
  reading.other_kind = other_kind;
  Callback<Holding> on_read = [options = std::move(options), deadline, then = std::move(then),
                               write = std::move(write)](Result<Holding> current) mutable {
    if (!current) return then(std::unexpected(std::move(current).error()));
    options.context = std::move(current->context);
    options.timeout = std::max(milliseconds(1), std::chrono::ceil<milliseconds>(deadline - Loop::now()));
    write(*current, options, std::move(then));
  };
  impl.submit(impl.new_get(collection, key, reading, true), std::move(on_read));
}

}  // namespace

Result<std::chrono::milliseconds> parse_duration(std::string_view text) {
  if (const auto duration = parse_duration_text(text)) return *duration;
  return refuse(ErrorCode::invalid, "'" + std::string(text) + "' is not " + std::string(duration_examples));
}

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
  impl_->submit(impl_->new_read(protocol::method("kv.get"), key, options), std::move(then));
}
Result<Reading> Client::get(std::string_view key, const ReadOptions& options) {
  return impl_->wait<Reading>([&](auto then) { get(key, options, then); });
}

void Client::exists(std::string_view key, const ReadOptions& options, Callback<bool> then) {
  impl_->submit(impl_->new_read(protocol::method("kv.exists"), key, options), std::move(then));
}
Result<bool> Client::exists(std::string_view key, const ReadOptions& options) {
  return impl_->wait<bool>([&](auto then) { exists(key, options, then); });
}

void Client::put(std::string_view key, std::string_view value, const WriteOptions& options, Callback<Written> then) {
  impl_->submit(impl_->new_write(protocol::method("kv.put"), {key, value}, options), std::move(then));
}
Result<Written> Client::put(std::string_view key, std::string_view value, const WriteOptions& options) {
  return impl_->wait<Written>([&](auto then) { put(key, value, options, then); });
}

void Client::Impl::set(CollectionName collection, std::string_view key, std::string_view value,
                       const WriteOptions& options, Callback<Written> then) {
  if (!options.context.empty() || options.replace.value_or(false))
    return submit(new_put(collection, key, value, options), std::move(then));
  auto write = [this, collection = std::optional<std::string>(collection), key = std::string(key),
                value = std::string(value)](const Holding& held, WriteOptions seen, Callback<Written> done) {
    if (held.version) seen.context.clear();  // it would be a condition
    submit(new_put(collection, key, value, seen), std::move(done));
  };
  read_first(*this, collection, key, options, std::move(then), std::move(write));
}
void Client::set(std::string_view key, std::string_view value, const WriteOptions& options, Callback<Written> then) {
  impl_->set(std::nullopt, key, value, options, std::move(then));
}
Result<Written> Client::set(std::string_view key, std::string_view value, const WriteOptions& options) {
  return impl_->wait<Written>([&](auto then) { set(key, value, options, then); });
}

void Client::Impl::remove(CollectionName collection, std::string_view key, const WriteOptions& options,
                          Callback<Written> then) {
  if (!options.context.empty()) return submit(new_delete(collection, key, options), std::move(then));
  auto write = [this, collection = std::optional<std::string>(collection), key = std::string(key)](
                   const Holding& held, const WriteOptions& seen, Callback<Written> done) {
    if (!held.found()) return done(Written{.context = seen.context, .other_kind = held.other_kind});
    submit(new_delete(collection, key, seen), std::move(done));
  };
  read_first(*this, collection, key, options, std::move(then), std::move(write), !collection);
}
void Client::remove(std::string_view key, const WriteOptions& options, Callback<Written> then) {
  impl_->remove(std::nullopt, key, options, std::move(then));
}
Result<Written> Client::remove(std::string_view key, const WriteOptions& options) {
  return impl_->wait<Written>([&](auto then) { remove(key, options, then); });
}

void Client::touch(std::string_view key, milliseconds ttl, const WriteOptions& options, Callback<bool> then) {
  impl_->submit(impl_->new_write(protocol::method("kv.touch"), {key, ttl.count()}, options), std::move(then),
                results::Touched());
}
Result<bool> Client::touch(std::string_view key, milliseconds ttl, const WriteOptions& options) {
  return impl_->wait<bool>([&](auto then) { touch(key, ttl, options, then); });
}

void Client::scan(const ScanOptions& options, Callback<ScanPage> then) {
  const auto& method = options.all_buckets ? protocol::method("kv.scan_all") : protocol::method("kv.scan");
  const auto& of_items = options.all_buckets ? protocol::method("item.scan_all") : protocol::method("item.scan");
  auto call = impl_->new_call(options.items ? of_items : method, {}, options, options.timeout);
  if (options.items) call->request.require(collections_feature);
  call->stop = options.stop;
  impl_->submit(std::move(call), std::move(then));
}
Result<ScanPage> Client::scan(const ScanOptions& options) {
  return impl_->wait<ScanPage>([&](auto then) { scan(options, then); });
}

Result<ScanPage> Client::collections(const ScanOptions& options) {
  auto call = impl_->new_call(protocol::method("item.collections"), {}, options, options.timeout);
  call->stop = options.stop;
  return impl_->run<ScanPage>(std::move(call));
}

Result<ScanPage> Pager::next() {
  Result<ScanPage> page = client_.scan(options_);
  if (!page) return page;
  options_.cursor = page->cursor;
  done_ = page->cursor.empty();
  return page;
}

}  // namespace starling::api
