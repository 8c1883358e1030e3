#include "sim/archivist.hpp"

namespace starling::sim {

namespace {

constexpr Duration rest_max = 300ms;
constexpr std::size_t copies_max = 500;

}  // namespace

void Archivist::start(Instant until) {
  if (works_) act(until);
}

void Archivist::act(Instant until) {
  const Duration rest(1 + random_.below(static_cast<std::uint64_t>(rest_max.count())));
  world_.agenda().after(rest, [this, until] {
    if (world_.now() >= until) return;
    if (copies_.empty() || random_.chance(1, 3))
      copy({static_cast<std::uint16_t>(random_.below(partitions_))}, {});
    else
      restore(copies_[random_.below(copies_.size())]);
    act(until);
  });
}

Host* Archivist::draw_host() {
  const HostIndex host = random_.below(world_.hosts());
  return world_.in_service(host) && world_.host(host).up() ? &world_.host(host) : nullptr;
}

void Archivist::copy(PartitionId partition, Bytes cursor) {
  Host* host = draw_host();
  if (host == nullptr) return;
  port::BackupScanRequest page{partition, std::move(cursor)};
  host->ask(std::move(page), [this, partition](const std::optional<port::ClientReply>& reply) {
    const auto* copied = reply ? std::get_if<port::BackupReply>(&*reply) : nullptr;
    if (copied == nullptr) return;
    for (const auto& item : copied->items)
      for (const Bytes& state : item.states) {
        Copy one{*ring::Key::from_bytes(item.key), state};
        if (copies_.size() < copies_max)
          copies_.push_back(std::move(one));
        else
          copies_[random_.below(copies_max)] = std::move(one);
      }
    if (!copied->cursor.empty()) copy(partition, copied->cursor);
  });
}

void Archivist::restore(const Copy& copy) {
  Host* host = draw_host();
  if (host == nullptr) return;
  port::RestoreRequest put{copy.key, copy.state};
  host->ask(std::move(put), [this](const std::optional<port::ClientReply>& reply) {
    restored_ += reply && std::holds_alternative<port::PutReply>(*reply) ? 1 : 0;
  });
}

}  // namespace starling::sim
