#pragma once

#include <doctest/doctest.h>

#include "base/byte_stream.hpp"
#include "format/large/chunks.hpp"
#include "format/large/content.hpp"
#include "sites_scene.hpp"

namespace starling::sim {

/// Sites with 160 ms between them, whose data is written without a history.
struct PullScene : SitesScene {
  explicit PullScene(std::uint32_t partitions = 16, std::size_t count = 2, std::size_t hosts = 3)
      : SitesScene(count, site_with(partitions, hosts)) {
    wan().round_trip = 160ms;
  }

  static WorldConfig site_with(std::uint32_t partitions, std::size_t hosts = 3) {
    WorldConfig config{.hosts = hosts};
    config.node.partitions = partitions;
    return config;
  }
  static ring::Key named(std::size_t number) { return ring::Key::make("b", "key " + std::to_string(number)).value(); }

  Bytes noise(std::size_t size) {
    Bytes bytes(size + 8, '\0');
    for (std::size_t i = 0; i < size; i += 8) store_fixed64(&bytes[i], random.nonzero());
    bytes.resize(size);
    return bytes;
  }

  void write(SiteIndex at, const ring::Key& key, Bytes value) {
    const bool is_clients = key.kind == ring::KeyKind::client;
    REQUIRE(
        request<port::PutReply>(at, port::PutRequest{.key = key, .value = std::move(value), .replace = is_clients}));
  }
  /// Writes the keys from `first` on, twenty at a time.
  void fill(SiteIndex at, std::size_t count, std::size_t size, std::size_t first = 0) {
    std::size_t done = 0;
    for (std::size_t i = 0; i < count; ++i) {
      ask(at, port::PutRequest{.key = named(first + i), .value = noise(size)},
          [&](const auto& reply) { done += reply ? 1 : 0; });
      REQUIRE(run_until([&] { return done + 20 > i; }, 10s));
    }
    REQUIRE(run_until([&] { return done == count; }, 10s));
  }
  void delete_and_reap(SiteIndex at, const ring::Key& key) {
    const Bytes context = request<port::GetReply>(at, port::GetRequest{key}).value().context;
    REQUIRE(ask(at, port::PutRequest{.key = key, .tombstone = true, .context = context}));
    for (HostIndex turn = 0; turn < 9; ++turn) {
      world(at).ask(turn % 3, port::RepairNowRequest{});
      run_for(4s);
    }
  }
  /// Overwrites or deletes one of the first keys at a random site in each period, until the scene ends.
  void keep_changing(std::size_t keys, Duration period) {
    port::PutRequest put{.key = named(random.below(keys)), .tombstone = random.chance(1, 2)};
    put.replace = !put.tombstone;
    if (put.replace) put.value = noise(8);
    ask(random.below(sites()), put, [](const auto&) {});
    agenda().after(period, [=, this] { keep_changing(keys, period); });
  }
  /// Writes the chunks and the manifest of a large value.
  format::large::Manifest write_large(SiteIndex at, const ring::Key& key, std::uint64_t chunks) {
    const format::large::Manifest value{{{1}, random.nonzero()}, chunks * ring::chunk_bytes, ring::chunk_bytes};
    for (std::uint64_t i = 0; i < chunks; ++i)
      write(at, format::large::key_of_chunk(value.upload, i), noise(ring::chunk_bytes));
    write(at, key, format::large::wrap({value}));
    return value;
  }

  std::vector<Bytes> values(SiteIndex at, const ring::Key& key) {
    return request<port::GetReply>(at, port::GetRequest{key}).value().values;
  }
  /// Copies a key with its dots, as a restore does.
  void restore(Route route, const ring::Key& from, const ring::Key& to) {
    const auto saved = request<port::BackupReply>(route.from, port::BackupGetRequest{from}).value();
    REQUIRE(request<port::PutReply>(route.to, port::RestoreRequest{to, saved.items.at(0).states.at(0)}));
  }

  /// Runs `link verify` at site 1, and adds up its parts.
  port::LinkVerifyReply verify(bool repair = false) {
    port::LinkVerifyReply all;
    do {
      const auto part = request<port::LinkVerifyReply>(1, port::LinkVerifyRequest{"site0", all.cursor, repair});
      REQUIRE_MESSAGE(part, part.error().message);
      all.keys += part->keys;
      all.in_flight += part->in_flight;
      all.differing += part->differing;
      all.differences.insert(all.differences.end(), part->differences.begin(), part->differences.end());
      all.cursor = part->cursor;
    } while (!all.cursor.empty());
    return all;
  }

  /// Returns a replica's `seen` of the first partition.
  causal::Seen seen(SiteIndex at, HostIndex host) {
    const storage::Answer survey = world(at).host(host).disk().look(storage::Survey{{PartitionId{0}}}).value();
    return std::get<storage::SurveyAnswer>(survey).partitions.at(0).seen;
  }
  std::uint64_t rows_pulled(SiteIndex at) { return noticed(at, port::NoticeKind::link_rows); }
  std::uint64_t bytes_both_ways() { return wan().bytes_sent({0, 1}) + wan().bytes_sent({1, 0}); }

  Random random{1};
};

}  // namespace starling::sim
