#pragma once

#include <algorithm>
#include <cstdlib>
#include <functional>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "base/random.hpp"
#include "port/client.hpp"

namespace starling::gateway {

/// Bytes that no shorter text stands for.
inline Bytes noise(std::size_t size) {
  Random random(size);
  Bytes bytes(size, '\0');
  for (char& byte : bytes) byte = static_cast<char>(random.next());
  return bytes;
}

/// A node that keeps what it is given, siblings too, and fails where a test wants it to. A context is the list of what
/// was there.
struct StoreNode {
  struct Sibling {
    Bytes value;
    std::uint64_t number{};
    std::uint64_t request{};
  };
  std::map<Bytes, std::vector<Sibling>> keys;
  std::uint64_t writes = 0;
  std::size_t requests = 0;
  /// What a request is answered in place of its due.
  std::function<std::optional<Error>(const port::ClientRequest&)> trouble;

  port::ClientReply answer(port::ClientRequest request) {
    ++requests;
    if (trouble)
      if (auto error = trouble(request)) return port::Failure{*std::move(error), {}};
    if (auto* get = std::get_if<port::GetRequest>(&request)) return read(get->key);
    if (auto* put = std::get_if<port::PutRequest>(&request)) return write(std::move(*put));
    if (auto* query = std::get_if<port::QueryRequest>(&request)) return read_range(std::move(*query));
    return std::visit([](const auto& other) -> port::ClientReply { return canned(other); }, request);
  }

  bool unanimous = true;

  port::GetReply read(const ring::Key& key) {
    port::GetReply reply{.values = {}, .context = std::to_string(writes), .unanimous = unanimous};
    for (const Sibling& sibling : keys[key.bytes]) reply.values.push_back(sibling.value);
    return reply;
  }

 private:
  static port::ScanReply canned(const port::ScanRequest&) { return {{{"k", {"v"}, "c"}}, ""}; }
  static port::ScanReply canned(const port::ItemWatchRequest&) { return {{}, "position"}; }
  static port::FeedReply canned(const port::FeedRequest&) { return {{}, "position"}; }
  static port::StatusReply canned(const port::StatusRequest&) { return {.ready = true}; }
  static port::MembersReply canned(const port::MembersRequest&) { return {}; }
  static port::RingReply canned(const port::RingRequest&) { return {}; }
  static port::InfoReply canned(const port::InfoRequest&) { return {}; }
  static port::StatsReply canned(const port::StatsRequest&) { return {}; }
  static port::InitReply canned(const port::InitRequest&) { return {}; }
  static port::RepairStatusReply canned(const port::RepairStatusRequest&) { return {}; }
  static port::RepairNowReply canned(const port::RepairNowRequest&) { return {}; }
  static port::CanStopReply canned(const port::CanStopRequest&) { return {}; }
  static port::ChangeReply canned(const port::ChangeRequest&) { return {}; }
  static port::BackupReply canned(const port::BackupScanRequest&) { return {}; }
  static port::BackupReply canned(const port::BackupGetRequest&) { return {}; }
  static port::BackupReply canned(const port::CloseHistoryRequest&) { return {}; }
  static port::PolicyReply canned(const port::PolicyRequest&) { return {}; }
  static port::SiteReply canned(const port::SiteRequest&) { return {}; }
  static port::PolicyReply canned(const port::LinkResumeRequest&) { return {}; }
  static port::LinkAddReply canned(const port::LinkAddRequest&) { return {}; }
  static port::LinkWaitReply canned(const port::LinkWaitRequest&) { return {}; }
  static port::LinkVerifyReply canned(const port::LinkVerifyRequest&) { return {}; }
  static port::PromoteReply canned(const port::PromoteRequest&) { return {}; }
  static port::UsersReply canned(const port::UsersRequest&) { return {}; }
  static port::BucketsReply canned(const port::BucketsRequest&) {
    return {{{"other", {.replace = true}}}, std::vector<wire::BucketSize>{{"other", 7, 90}}};
  }
  static port::PutReply canned(const port::TouchRequest&) { return {.siblings = 1}; }
  /// Every atomic key is the counter 1, at version 7.
  static port::AtomicReply canned(const port::AtomicRequest& request) {
    const wire::AtomicOperation& operation = request.operation;
    return {operation.kind != wire::AtomicOperation::Kind::get && operation.if_version.value_or(7) == 7, 7, "1"};
  }
  static port::PutReply canned(const port::ClientRequest&) { return {}; }

  /// Always reads forwards. A cursor is a sort key.
  port::ScanReply read_range(port::QueryRequest query) {
    if (!query.cursor.empty()) query.range.keep_after(query.cursor);
    port::ScanReply page;
    for (const auto& [bytes, siblings] : keys) {
      const auto names = ring::split_item(bytes);
      if (siblings.empty() || !names || names->prefix != query.range.collection ||
          !query.range.contains(names->sort_key))
        continue;
      page.items.push_back({Bytes(names->sort_key), {siblings.front().value}, std::to_string(writes)});
      if (++page.count < query.limit) continue;
      page.cursor = names->sort_key;
      break;
    }
    return page;
  }

  port::PutReply write(port::PutRequest put) {
    auto& siblings = keys[put.key.bytes];
    const bool repeated = std::ranges::any_of(
        siblings, [&](const Sibling& one) { return put.request_id != 0 && one.request == put.request_id; });
    if (!repeated) {
      if (put.context)
        std::erase_if(siblings, [&](const Sibling& one) {
          return one.number <= std::strtoull(put.context->c_str(), nullptr, 10);
        });
      if (put.tombstone) siblings.clear();
      if (!put.tombstone) siblings.push_back({std::move(put.value), ++writes, put.request_id});
    }
    return {
        .siblings = static_cast<std::uint32_t>(siblings.size()), .context = std::to_string(writes), .stand_ins = {}};
  }
};

}  // namespace starling::gateway
