#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <ranges>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "starling/bindings.hpp"
#include "starling/bulk.hpp"
#include "starling/event.hpp"
#include "starling/large.hpp"
#include "starling/later.hpp"
#include "starling/merge.hpp"
#include "starling/result.hpp"
#include "starling/types.hpp"

/// The Starling client. It needs nothing but the standard library to be included.
///
///     auto client = starling::api::Client::open({.nodes = {"127.0.0.1:4701"}});
///     auto written = client->set("greeting", "hello");
///     auto reading = client->get("greeting");     // reading->values.front() == "hello"
///     auto cart = client->update("cart", Client::Merge::all_items(),
///                                [](std::optional<std::string> items) { return items ? *items + ",milk" : "milk"; });
///
/// docs/examples/example.cpp is the longer tour.
namespace starling::api {

/// Parses a duration as settings and flags write it, such as "500ms", "7d" or "1h30m".
Result<std::chrono::milliseconds> parse_duration(std::string_view text);

struct ClientOptions {
  /// Where to begin: the client addresses of one or more nodes, such as "db-1:4701", "db-1" or "db-1,db-2". The
  /// others are learnt from the first that answers.
  std::vector<std::string> nodes{};
  /// The deadline of a call that names none: everything, retries included, ends within it.
  std::chrono::milliseconds timeout{5000};
  /// How long one node is waited for before another is asked instead.
  std::chrono::milliseconds attempt_timeout{1500};
  /// Calls under way at once; one more is refused as overloaded, and memory stays bounded.
  std::size_t calls_max{100'000};
  /// Where no node at all can be reached: give up at once, instead of trying until the deadline.
  bool fail_fast{};
  /// Sent in the handshake. Nodes neither log nor store it.
  std::string name{"starling-cpp"};
  /// The id of the cluster, as `kvcli status` shows it. Nodes of others are not asked, whatever address they have.
  /// Empty: that of the first of `nodes` that can be reached.
  std::string cluster{};
  /// Hears of connections, repetitions, rings and the end of each call, for logs and metrics. In the client's own
  /// thread, with the rules for callbacks.
  std::function<void(const of_client::Event&)> on_event{};
  /// The path or the content of a login file, which a secured cluster requires. With a login the client speaks only
  /// TLS. A file is read again for each new connection. Set at most one of `login`, `login_text` and `cluster_key`;
  /// with none, the environment variable STARLING_LOGIN applies.
  std::string login{};
  /// The contents of a login file, for programs that keep it in a secret store.
  std::string login_text{};
  /// The path or the content of the cluster's key file, which logs in as an administrator.
  std::string cluster_key{};
  /// The zone that this program runs in, as the nodes' `node.zone` names it. Calls prefer its nodes and fail over to
  /// others. If unset, the environment variable STARLING_ZONE names it; if empty, no zone is preferred.
  std::optional<std::string> zone{};

  using Bindings = BoundMembers<&ClientOptions::nodes, &ClientOptions::timeout, &ClientOptions::attempt_timeout,
                                &ClientOptions::calls_max, &ClientOptions::fail_fast, &ClientOptions::name,
                                &ClientOptions::cluster, &ClientOptions::on_event, &ClientOptions::login,
                                &ClientOptions::login_text, &ClientOptions::cluster_key, &ClientOptions::zone>;
};

/// A connection to a cluster. One is enough for a whole program: every member may be called from
/// any thread at any time, and calls from many threads share its few connections.
///
/// It learns the ring and sends each key to one of its replicas, pipelines what is asked at the
/// same time, reconnects by itself, and tries again what is safe to repeat until the deadline: reads;
/// writes that were refused; and writes in doubt, because each carries a random request id by which
/// the nodes know the repetition. (If another writer has meanwhile replaced the first attempt's value, the repetition
/// may show as a sibling until the replicas have compared what they hold; nothing is ever lost by it.)
///
/// Each call comes in three forms: one that waits; one that returns at once and hands the result to a
/// Callback; and one that returns a Later, to wait for or to `co_await`. Every callback is called exactly once, at the
/// latest by the destructor.
///
/// A process that forks opens a client in each child. One that was open before serves the parent alone.
class Client {
 public:
  using Event = of_client::Event;            ///< see ClientOptions::on_event
  using Merge = of_client::Merge;            ///< for update()
  using BulkWriter = of_client::BulkWriter;  ///< writes any number of keys
  template <class T>
  using Later = of_client::Later<T>;  ///< a result to wait for, or to `co_await`
  using LaterTag = of_client::LaterTag;
  static constexpr LaterTag later{};  ///< has a call return one

  /// Checks the options (`invalid` for no nodes, a node that is no host:port, or an unusable login file) and starts
  /// the client's thread. Does not wait for a connection.
  static Result<Client> open(ClientOptions options);
  ~Client();
  Client(Client&&) noexcept;
  Client& operator=(Client&&) noexcept;

  /// A missing key is no error: the Reading has no values, and a context for the first put.
  Result<Reading> get(std::string_view key, const ReadOptions& options = {});
  void get(std::string_view key, const ReadOptions& options, Callback<Reading> then);
  Later<Reading> get(std::string_view key, const ReadOptions& options, LaterTag) {
    return Later<Reading>(later, [&](Callback<Reading> then) { get(key, options, std::move(then)); });
  }

  /// Writes in place of what is there: reads the key, and writes with the context of that read. What another writer has
  /// written at the same moment stays beside it. With WriteOptions::replace there is no read, and one value remains.
  Result<Written> set(std::string_view key, std::string_view value, const WriteOptions& options = {});
  void set(std::string_view key, std::string_view value, const WriteOptions& options, Callback<Written> then);
  Later<Written> set(std::string_view key, std::string_view value, const WriteOptions& options, LaterTag) {
    return Later<Written>(later, [&](Callback<Written> then) { set(key, value, options, std::move(then)); });
  }

  /// Changes a value according to what it is: reads it, has `merge` make one of siblings, and writes what `change`
  /// makes of it, which is given none where the key is not there. Where others write at the same moment all is merged.
  /// Returns the value that the key has then. `change` is done once; an error means that it was refused, or is in
  /// doubt. The key keeps its deadline unless WriteOptions::ttl is set.
  ///
  /// Two writers who count up from the same number both write the next one. AtomicKeys::add() counts exactly.
  using Edit = std::function<std::string(std::optional<std::string> value)>;
  Result<std::string> update(std::string_view key, const Merge& merge, const Edit& change,
                             const WriteOptions& options = {});
  /// `merge` and `change` are called in the client's own thread then, with the rules for callbacks. What they throw is
  /// the error's message.
  void update(std::string_view key, const Merge& merge, const Edit& change, const WriteOptions& options,
              Callback<std::string> then);
  Later<std::string> update(std::string_view key, const Merge& merge, const Edit& change, const WriteOptions& options,
                            LaterTag) {
    return Later<std::string>(
        later, [&](Callback<std::string> then) { update(key, merge, change, options, std::move(then)); });
  }

  /// Writes with the context of `options`, in place of what that has seen. Without one the value is kept beside every
  /// value there is: put() is for keys that are new, and for what a get() has shown.
  Result<Written> put(std::string_view key, std::string_view value, const WriteOptions& options = {});
  void put(std::string_view key, std::string_view value, const WriteOptions& options, Callback<Written> then);
  Later<Written> put(std::string_view key, std::string_view value, const WriteOptions& options, LaterTag) {
    return Later<Written>(later, [&](Callback<Written> then) { put(key, value, options, std::move(then)); });
  }

  /// Deletes. A concurrent put wins over it.
  Result<Written> remove(std::string_view key, const WriteOptions& options = {});
  void remove(std::string_view key, const WriteOptions& options, Callback<Written> then);
  Later<Written> remove(std::string_view key, const WriteOptions& options, LaterTag) {
    return Later<Written>(later, [&](Callback<Written> then) { remove(key, options, std::move(then)); });
  }

  /// Gives the key's values a new time to live; zero makes them permanent. Returns whether the key exists.
  Result<bool> touch(std::string_view key, std::chrono::milliseconds ttl, const WriteOptions& options = {});
  void touch(std::string_view key, std::chrono::milliseconds ttl, const WriteOptions& options, Callback<bool> then);
  Later<bool> touch(std::string_view key, std::chrono::milliseconds ttl, const WriteOptions& options, LaterTag) {
    return Later<bool>(later, [&](Callback<bool> then) { touch(key, ttl, options, std::move(then)); });
  }

  Result<bool> exists(std::string_view key, const ReadOptions& options = {});
  void exists(std::string_view key, const ReadOptions& options, Callback<bool> then);
  Later<bool> exists(std::string_view key, const ReadOptions& options, LaterTag) {
    return Later<bool>(later, [&](Callback<bool> then) { exists(key, options, std::move(then)); });
  }

  /// Many keys at once, each sent to one of its own replicas, each with a result of its own, in the
  /// order of the keys. The same as as many gets or puts, and no transaction. For more than fits into memory there is
  /// BulkWriter.
  std::vector<Result<Reading>> mget(std::span<const std::string> keys, const ReadOptions& options = {});
  /// Any range of what a std::string can be made of.
  template <std::ranges::input_range Keys>
  requires(!std::convertible_to<Keys, std::span<const std::string>> &&
           std::constructible_from<std::string, std::ranges::range_reference_t<Keys>>)
      std::vector<Result<Reading>> mget(Keys&& keys, const ReadOptions& options = {}) {
    std::vector<std::string> copies;
    for (auto&& key : keys) copies.emplace_back(std::forward<decltype(key)>(key));
    return mget(std::span<const std::string>(copies), options);
  }
  std::vector<Result<Written>> mput(std::span<const PutItem> items, const WriteOptions& options = {});

  /// A value of any size, from a function or a stream to its end. It is there as a whole or not at all, as after put().
  /// `WriteOptions::timeout` is how long it may stand still, 30 s unless it is said. An Upload can be gone on with
  /// later.
  Result<Written> put_from(std::string_view key, const Source& source, const WriteOptions& options = {});
  Result<Written> put_from(std::string_view key, std::istream& stream, const WriteOptions& options = {}) {
    return put_from(key, source_of(stream), options);
  }

  /// The value of a key, whatever its size, into a function or a stream. Returns what look() does. Where the key is not
  /// there nothing is given out, and siblings are refused as `too_many_siblings`: read() takes one of them.
  Result<Holding> get_to(std::string_view key, const Sink& sink, const ReadOptions& options = {});
  Result<Holding> get_to(std::string_view key, std::ostream& stream, const ReadOptions& options = {}) {
    return get_to(key, sink_of(stream), options);
  }

  /// What get() does, which refuses large values as `unsupported`. Here they come without their bytes, for read().
  Result<Holding> look(std::string_view key, const ReadOptions& options = {});
  void look(std::string_view key, const ReadOptions& options, Callback<Holding> then);

  /// A value that was looked up, or a part of it, piece by piece in their order. A large value that was replaced or
  /// deleted meanwhile ends as `not_found`. The timeout is how long it may stand still; zero: 30 s.
  Result<void> read(const AnyValue& value, const Sink& sink, Range range = {}, std::chrono::milliseconds timeout = {});
  /// The same in one string.
  Result<std::string> read(const AnyValue& value, Range range, std::chrono::milliseconds timeout = {});

  /// A page of a bucket. What is written during a scan may or may not be seen by it.
  Result<ScanPage> scan(const ScanOptions& options = {});
  void scan(const ScanOptions& options, Callback<ScanPage> then);
  Later<ScanPage> scan(const ScanOptions& options, LaterTag) {
    return Later<ScanPage>(later, [&](Callback<ScanPage> then) { scan(options, std::move(then)); });
  }
  /// Returns a page whose keys are the names of a bucket's collections, without reading all their items. Of the
  /// options, `bucket`, `cursor`, `limit`, `r`, `timeout` and `stop` apply.
  Result<ScanPage> collections(const ScanOptions& options = {});

  /// Returns a sorted collection, without asking a node. Include starling/collection.hpp to use it.
  of_client::Collection collection(std::string_view name);

  /// The following are answered by one of `ClientOptions::nodes`, the first that is connected, about
  /// itself or as it sees the cluster.
  Result<std::vector<Member>> members();
  Result<RingInfo> ring();
  Result<Status> status();
  Result<NodeInfo> info();
  Result<NodeStats> stats();
  /// Lists the cluster's unfinished uploads.
  Result<std::vector<UploadInfo>> uploads(const UploadListOptions& options = {});
  /// Aborts the upload with this UploadInfo::id and deletes its chunks. Refuses one that was committed.
  Result<void> abort_upload(std::string_view id, std::chrono::milliseconds timeout = {});
  /// Deletes replaced large values, even if they are being read, and returns their number. The nodes then reclaim other
  /// garbage, without waiting for members that are down; status() shows what is left.
  Result<std::uint64_t> reclaim(std::chrono::milliseconds timeout = {});
  /// Has the nodes reclaim all garbage, and erase it from their files. That is complete when Erasure::erased_ms has
  /// reached the result.
  Result<std::uint64_t> erase();
  Result<Erasure> erasure();
  Result<RepairStatus> repair_status();
  /// Has the asked node compare all of its partitions with their other replicas now, or only one of
  /// them. Returns at once with their number; repair_status() tells how far it has come.
  Result<std::uint32_t> repair_now(std::optional<std::uint32_t> partition = {});
  /// Founds a cluster of the asked node and these others, given by their peer addresses (the asked
  /// node's own may be among them). Accepted by all of them, or nothing happens.
  /// `expected_nodes` is the size that the cluster may grow to, and decides its number of partitions.
  Result<Founded> init(std::span<const std::string> peer_addresses, std::optional<std::uint32_t> expected_nodes = {});
  /// Begins a change of who owns what, and returns once it has begun; status() tells how far it has
  /// come. It is asked for once: where that ends in doubt, status() tells if it has begun.
  Result<ChangeReport> change(const Change& change);
  /// Tells whether every key keeps its quorum without these nodes or machines, or with `allow_outage` whether all other
  /// members are healthy. It reserves nothing: two callers can both hear that their stop is safe.
  Result<StopVerdict> can_stop(std::span<const std::string> nodes, bool allow_outage = false);
  /// Takes one step towards a cluster of exactly these nodes. Repeat it until the state is "reconciled".
  Result<ReconcileReport> reconcile(std::span<const std::string> nodes, const ReconcileOptions& options = {});
  /// Enables the features that older releases cannot read, such as users. This is one-way: afterwards older programs
  /// refuse the data directories. Every member must run the new release. Safe to repeat.
  Result<PolicyReport> finish_upgrade();

 private:
  friend class AtomicKeys;
  friend class Backup;
  friend class Buckets;
  friend of_client::BulkWriter;
  friend of_client::Collection;
  friend class Feed;
  friend class Links;
  friend class Lock;
  friend class SessionWrites;
  friend class Upload;
  friend class Users;
  struct Impl;
  explicit Client(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

/// Walks a bucket page by page:
///
///     Pager pager(client, {.prefix = "user:"});
///     while (!pager.done()) {
///       auto page = pager.next();
///       if (!page) break;  // calling next() again tries the same page again
///       for (auto& item : page->items) ...
///     }
///
/// Not for several threads at once.
class Pager {
 public:
  Pager(Client& client, ScanOptions options) : client_(client), options_(std::move(options)) {}

  bool done() const { return done_; }
  Result<ScanPage> next();

 private:
  Client& client_;
  ScanOptions options_;
  bool done_{};
};

}  // namespace starling::api
