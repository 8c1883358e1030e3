#include "sim/workloads/pipeline_clients.hpp"

#include <algorithm>

#include <fmt/format.h>

namespace starling::sim {

namespace {

constexpr std::size_t chain_rounds = 12;
constexpr std::size_t chain_links = 5;
constexpr std::size_t transaction_link = 2;  ///< is written with MULTI
constexpr int readers_per_chain = 5;
constexpr int increments = 4;
constexpr int pushes_per_rename = 5;

}  // namespace

void PipelineClients::start(Instant until) {
  for (std::size_t round = 0; round < chain_rounds; ++round) {
    const Duration begins = 1ms * static_cast<int>(random_.below((until - world_.now()) / 1ms));
    world_.agenda().after(begins, [=, this] {
      write_chain(round);
      count(round);
      if (round % 2 == 0) push_to_source(round, 0);
    });
    for (int reader = 0; reader < readers_per_chain; ++reader)
      world_.agenda().after(begins + 1us * static_cast<int>(random_.below(2000U << (2 * random_.below(4)))),
                            [=, this] { read_chain(round); });
  }
}

void PipelineClients::send(std::vector<Bytes> commands, gateway::redis::Settings settings,
                           const std::function<void(std::span<const RedisReply>)>& done) {
  HostIndex host = 0;
  do host = random_.below(world_.hosts());
  while (!world_.in_service(host));
  commands.insert(commands.begin(), "SELECT 1");
  if (world_.host(host).up())
    send_pipeline(world_.host(host), commands, settings, [done](const std::vector<RedisReply>& replies) {
      if (!replies.empty()) done(std::span(replies).subspan(1));
    });
}

void PipelineClients::write_chain(std::size_t round) {
  std::vector<Bytes> commands;
  for (std::size_t link = 0; link < chain_links; ++link) {
    if (link == transaction_link) commands.emplace_back("MULTI");
    commands.push_back(fmt::format("SET chain{}.{} v", round, link));
    if (link == transaction_link) commands.emplace_back("EXEC");
  }
  send(std::move(commands), used_, [](auto) {});
}

bool PipelineClients::is_ordered(std::size_t earlier, std::size_t later) const {
  return earlier < later && (!promised_.pipeline_per_key || later == transaction_link || later == chain_links - 1);
}

/// Always with the default settings, under which the reads are ordered too.
void PipelineClients::read_chain(std::size_t round) {
  std::vector<Bytes> commands;
  for (std::size_t link = chain_links; link-- > 0;) commands.push_back(fmt::format("EXISTS chain{}.{}", round, link));
  send(std::move(commands), {}, [this, round](std::span<const RedisReply> replies) {
    const auto shows = [&](std::size_t link, BytesView count) {
      const std::size_t place = chain_links - 1 - link;
      return place < replies.size() && !replies[place].error && replies[place].items.at(0) == count;
    };
    for (std::size_t later = 0; later < chain_links; ++later)
      for (std::size_t earlier = 0; is_ordered(earlier, later) && shows(later, "1"); ++earlier) {
        verdict_.coverage.judge("pipelines");
        if (shows(earlier, "0"))
          verdict_.report("pipelines", 0,
                          fmt::format("at {} ms, link {} of chain {} exists before link {}",
                                      world_.now().since_start / 1ms, later, round, earlier));
      }
  });
}

/// Each increment that succeeds follows all earlier ones, which have applied exactly once.
void PipelineClients::count(std::size_t round) {
  std::vector<Bytes> commands;
  for (int number = 0; number < increments; ++number) {
    commands.push_back(fmt::format("RPUSH list{} v", round));
    commands.push_back(fmt::format("LLEN {}{}", random_.chance(1, 2) ? "list" : "other", round));
  }
  send(std::move(commands), used_, [this, round](std::span<const RedisReply> replies) {
    for (std::size_t place = 0; place < replies.size(); place += 2) {
      if (replies[place].error) continue;
      verdict_.coverage.judge("pipelines");
      if (const Bytes length = replies[place].items.at(0).value(); length != std::to_string(place / 2 + 1))
        verdict_.report("pipelines", 0,
                        fmt::format("push {} to list {} gave the length {}", place / 2 + 1, round, length));
    }
  });
}

/// Pushes this item and then the later ones, each through any node. The RENAME starts after the first.
void PipelineClients::push_to_source(std::size_t round, int item) {
  send({fmt::format("RPUSH source{} {}", round, item)}, used_, [=, this](std::span<const RedisReply> replies) {
    if (replies.empty() || replies[0].error) return check_renamed(round);
    acknowledged_[round].push_back(std::to_string(item));
    if (item == 0) rename(round);
    item + 1 < pushes_per_rename ? push_to_source(round, item + 1) : check_renamed(round);
  });
}

void PipelineClients::rename(std::size_t round) {
  std::vector<Bytes> commands{
      fmt::format("{0} source{1} target{1}", renames_unconditionally ? "COPY" : "RENAME", round)};
  if (renames_unconditionally) commands.push_back(fmt::format("DEL source{}", round));
  send(std::move(commands), {}, [this, round](auto) { check_renamed(round); });
}

/// Reads the source first: an item leaves it only after it has reached the target.
void PipelineClients::check_renamed(std::size_t round) {
  send({fmt::format("LRANGE source{} 0 -1", round), fmt::format("LRANGE target{} 0 -1", round)}, {},
       [this, round, items = acknowledged_[round]](std::span<const RedisReply> lists) {
         if (lists.size() < 2 || lists[0].error || lists[1].error) return;
         for (const Bytes& item : items) {
           verdict_.coverage.judge("renames");
           if (std::ranges::count(lists[0].items, item) + std::ranges::count(lists[1].items, item) == 0)
             verdict_.report("renames", 0,
                             fmt::format("at {} ms, item {} of list {} is under neither name",
                                         world_.now().since_start / 1ms, item, round));
         }
       });
}

}  // namespace starling::sim
