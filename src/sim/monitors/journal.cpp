#include "sim/monitors/journal.hpp"

#include <fmt/format.h>

#include "causal/compressed.hpp"
#include "causal/retry_record.hpp"
#include "causal/visibility.hpp"
#include "sim/world/keys.hpp"

namespace starling::sim {

namespace {

std::string label_of(const causal::Sibling& sibling) {
  if (causal::is_retry_record(sibling)) return "retry";
  if (sibling.tombstone) return "tombstone";
  const BytesView value = sibling.value;
  return causal::is_touch(sibling) ? "touch" : "#" + std::string(value.substr(0, value.find(':')));
}

}  // namespace

std::string text_of(const causal::Object& row) {
  std::string text;
  for (const causal::Sibling& sibling : row.siblings)
    text += fmt::format("{:.4}:{}={} ", to_string(sibling.dot.actor), sibling.dot.n, label_of(sibling));
  text += "over";
  for (const auto& [actor, n] : row.context.entries()) text += fmt::format(" {:.4}:{}", to_string(actor), n);
  return text;
}

void Journal::on_notice(HostIndex host, const port::Notice& notice) {
  if (notice.severity != port::Severity::count) add(host, port::name_of(notice.kind), notice.detail);
}

void Journal::on_committed(HostIndex host, const ring::Ring* ring) {
  if (!followed_key_ || ring == nullptr) return;
  const ring::Key key = plain_key(*followed_key_);
  const storage::Get get{ring->partition_of(key.token), key};
  world_.agenda().after(0s, [this, host, get] {
    if (!world_.host(host).up()) return;
    auto answer = world_.host(host).disk().look(get);
    if (!answer) return;
    causal::Object& row = std::get<storage::GetAnswer>(*answer).object;
    if (!causal::decompress_values(row) || std::ranges::equal(row.siblings, siblings_[host])) return;
    siblings_[host].assign(row.siblings.begin(), row.siblings.end());
    add(host, fmt::format("row in partition {}", get.partition.value), text_of(row));
  });
}

void Journal::add(HostIndex host, std::string_view subject, std::string_view detail) {
  log_ += fmt::format("{:12.4f} s  {} {}: {}\n", std::chrono::duration<double>(world_.now().since_start).count(),
                      host_label(world_.config().site, host), subject, detail);
}

}  // namespace starling::sim
