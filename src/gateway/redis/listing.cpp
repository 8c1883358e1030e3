#include "gateway/redis/listing.hpp"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "redis/glob.hpp"

namespace starling::gateway::redis {

namespace {

/// A cursor is the upper 53 bits of the next key's token. Any node can resume it, and JavaScript can parse it.
constexpr int cursor_shift = 11;
constexpr std::size_t pattern_bytes_max = 1024;
constexpr std::int64_t scan_count_max = 10'000;

op::Scan scan_of(int database) { return {.bucket = bucket_of(database), .limit = batch_items_max, .atomic = true}; }

/// Visits the keys of some scans, one page at a time.
class Walk : public Job {
 protected:
  Walk(Connection& connection, std::vector<op::Scan> scans, const Method* method = nullptr)
      : Job(connection, method), scans_(std::move(scans)) {}

  /// Returns whether to continue.
  virtual bool visit(const ring::Key& key, ValueType type) = 0;

  void advance() override {
    for (; !stopped_ && visited_ < page_.size() && may_submit(); ++visited_)
      stopped_ = !visit(page_[visited_].first, page_[visited_].second);
    if (!stopped_ && idle() && !scans_.empty()) submit(scans_.back(), [this](port::ScanReply& page) { on_page(page); });
  }

 private:
  void on_page(port::ScanReply& page) {
    op::Scan& scan = scans_.back();
    page_.clear();
    visited_ = 0;
    for (const auto& item : page.items)
      page_.emplace_back(ring::Key::make_atomic(scan.bucket, item.key).value(), item.type);
    scan.cursor = std::move(page.cursor);
    if (scan.cursor.empty()) scans_.pop_back();
  }

  std::vector<op::Scan> scans_;
  std::vector<std::pair<ring::Key, ValueType>> page_;
  std::size_t visited_{};
  bool stopped_{};
};

class Flush final : public Walk {
 public:
  Flush(Connection& connection, std::vector<op::Scan> scans, const Method* method = nullptr)
      : Walk(connection, std::move(scans), method) {}

 private:
  bool visit(const ring::Key& key, ValueType) override {
    submit(key, {.kind = wire::AtomicOperation::Kind::remove}, [](port::AtomicReply&) {});
    return true;
  }
  Bytes reply() override { return resp::ok; }
};

/// Takes the replicas' counters, which can lag. A database that fits one page is counted exactly.
class Count final : public Walk {
 public:
  explicit Count(Connection& connection) : Walk(connection, {scan_of(connection.database)}) {}

 private:
  void advance() override {
    if (!estimate_ && idle()) measure([this](const Sizes& sizes) { estimate_ = sizes.at(connection_.database).keys; });
    if (is_small()) Walk::advance();
  }
  bool is_small() const { return estimate_ && *estimate_ < batch_items_max; }
  bool visit(const ring::Key&, ValueType) override {
    ++count_;
    return true;
  }
  Bytes reply() override { return resp::integer(is_small() ? count_ : estimate_.value()); }

  std::optional<std::uint64_t> estimate_;
  std::uint64_t count_{};
};

/// Takes the first key after a random token, or else the first of all.
class Pick final : public Walk {
 public:
  explicit Pick(Connection& connection)
      : Walk(connection, {first_key(connection, 0), first_key(connection, connection.server.gateway.random())}),
        reply_(resp::null(connection.version)) {}

 private:
  static op::Scan first_key(const Connection& connection, std::uint64_t from) {
    op::Scan scan = scan_of(connection.database);
    scan.first = Token{from};
    scan.limit = 1;
    return scan;
  }
  bool visit(const ring::Key& key, ValueType) override {
    reply_ = resp::bulk(key.key());
    return false;
  }
  Bytes reply() override { return reply_; }

  Bytes reply_;
};

struct Query {
  Bytes pattern = "*";
  std::optional<Bytes> type{};
  std::uint64_t cursor{};
  std::optional<std::int64_t> count{};  ///< of keys to examine; unset for KEYS
};

class Search final : public Walk {
 public:
  Search(Connection& connection, Query query)
      : Walk(connection, {scan_for(connection.database, query)}), query_(std::move(query)) {}

 private:
  /// SCAN reads one more key, for its cursor. It uses no prefix, so that its count bounds its duration.
  static op::Scan scan_for(int database, const Query& query) {
    op::Scan scan = scan_of(database);
    scan.first = Token{query.cursor << cursor_shift};
    if (query.count)
      scan.limit = std::min<std::uint32_t>(*query.count + 1, scan.limit);
    else
      scan.prefix = glob_prefix(query.pattern);
    return scan;
  }

  bool visit(const ring::Key& key, ValueType type) override {
    const std::uint64_t position = key.token.value >> cursor_shift;
    if (query_.count && ++examined_ > *query_.count && position > query_.cursor) {
      next_cursor_ = position;
      return false;
    }
    if ((query_.type && query_.type != name_of(type)) || !glob_matches(query_.pattern, key.key())) return true;
    const Bytes item = resp::bulk(key.key());
    items_ += item;
    ++found_;
    return hold(item.size());
  }

  Bytes reply() override {
    const Bytes head = query_.count ? resp::array(2) + resp::bulk(std::to_string(next_cursor_)) : Bytes();
    return head + resp::array(found_) + std::move(items_);
  }

  Query query_;
  std::int64_t examined_{};
  std::size_t found_{};
  Bytes items_;
  std::uint64_t next_cursor_{};
};

Result<Query> parse_scan(const Words& words) {
  const auto cursor = to_integer(words[1]);
  if (!cursor || *cursor < 0 || std::cmp_greater(*cursor, integer_max))
    return fail(ErrorCode::invalid, "invalid cursor");
  Query query{.cursor = static_cast<std::uint64_t>(*cursor), .count = protocol::limit.fallback};
  for (std::size_t at = 2; at < words.size(); at += 2) {
    if (at + 1 == words.size()) return resp::syntax_error();
    const Bytes option = lowercase(words[at]);
    if (option == "match") {
      query.pattern = words[at + 1];
    } else if (option == "type") {
      query.type = lowercase(words[at + 1]);
    } else if (option == "count") {
      const auto count = to_integer(words[at + 1]);
      if (!count || *count < 1) return count ? resp::syntax_error() : resp::not_an_integer();
      query.count = std::min(*count, scan_count_max);
    } else {
      return resp::syntax_error();
    }
  }
  return query;
}

}  // namespace

Result<std::unique_ptr<Job>> list_keys(Connection& connection, const Words& words) {
  auto query = words[0] == "scan" ? parse_scan(words) : Query{.pattern = words[1]};
  if (!query) return std::unexpected(std::move(query.error()));
  if (query->pattern.size() > pattern_bytes_max)
    return fail(ErrorCode::unsupported, fmt::format("a pattern has at most {} bytes", pattern_bytes_max));
  return std::make_unique<Search>(connection, *std::move(query));
}

Result<std::unique_ptr<Job>> pick_key(Connection& connection, const Words&) {
  return std::make_unique<Pick>(connection);
}

Result<std::unique_ptr<Job>> count_keys(Connection& connection, const Words&) {
  return std::make_unique<Count>(connection);
}

Result<> check_flush_mode(Operands options) {
  const Bytes mode = options.empty() ? "sync" : lowercase(options[0]);
  return options.size() <= 1 && (mode == "sync" || mode == "async") ? Result<>() : resp::syntax_error();
}

std::unique_ptr<Job> flush_bucket(Connection& connection, BytesView bucket, const Method& method) {
  op::Scan scan = scan_of(0);
  scan.bucket = bucket;
  return std::make_unique<Flush>(connection, std::vector{scan}, &method);
}

Result<std::unique_ptr<Job>> flush_keys(Connection& connection, const Words& words) {
  if (auto known = check_flush_mode(Operands(words).subspan(1)); !known) return std::unexpected(known.error());
  std::vector<op::Scan> scans;
  for (int database = 0; database < databases; ++database) {
    if (words[0] == "flushdb" && database != connection.database) continue;
    scans.push_back(scan_of(database));
    const auto allowed = connection.channel.guard().check({&protocol::method("atomic.delete"), {}, scans.back()});
    if (!allowed) return std::unexpected(allowed.error());
  }
  connection.channel.guard().audit(AuditEvent::Kind::flush, words[0],
                                   scans.size() == 1 ? BytesView(scans.front().bucket) : BytesView());
  return std::make_unique<Flush>(connection, std::move(scans));
}

}  // namespace starling::gateway::redis
