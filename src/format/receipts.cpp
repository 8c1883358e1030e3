#include "format/receipts.hpp"

#include <algorithm>
#include <utility>

namespace starling::format {

namespace {

constexpr std::uint8_t receipts_format = 1;
constexpr std::uint64_t script_time_session = 1;
constexpr std::size_t receipt_bytes_min = 12;
constexpr std::size_t receipt_bytes_usual = 48;

}  // namespace

const Receipt* Receipts::List::marker() const {
  const auto found = std::ranges::find(entries, marker_id, &Receipt::fingerprint);
  return found == entries.end() ? nullptr : &*found;
}

const Receipt* Receipts::find(std::uint64_t fingerprint) const {
  for (const List* list : {&sessions, &others})
    for (const Receipt& receipt : list->entries)
      if (receipt.fingerprint == fingerprint) return &receipt;
  return nullptr;
}

std::uint64_t Receipts::last_sequence(std::uint64_t session) const {
  const auto found = std::ranges::find(sessions.entries, session, &Receipt::session);
  return found == sessions.entries.end() ? 0 : found->sequence;
}

std::uint64_t Receipts::last_write_ms() const {
  std::uint64_t last = std::max(sessions.forgotten_ms, others.forgotten_ms);
  for (const List* list : {&sessions, &others})
    for (const Receipt& receipt : list->entries) last = std::max(last, receipt.applied_ms);
  return last;
}

std::uint64_t Receipts::script_time_us() const { return last_sequence(script_time_session); }

void Receipts::set_script_time(std::uint64_t time_us) {
  std::erase_if(sessions.entries, [](const Receipt& receipt) { return receipt.session == script_time_session; });
  add({.session = script_time_session, .sequence = time_us});
}

void Receipts::add(Receipt receipt) {
  if (receipt.session == 0) return others.entries.push_back(std::move(receipt));
  const auto earlier = std::ranges::find(sessions.entries, receipt.session, &Receipt::session);
  if (earlier == sessions.entries.end()) return sessions.entries.push_back(std::move(receipt));
  if (earlier->sequence <= receipt.sequence) *earlier = std::move(receipt);
}

void Receipts::merge(Receipts saved) {
  for (const auto list : {&Receipts::sessions, &Receipts::others}) {
    (this->*list).forgotten_ms = std::max({(this->*list).forgotten_ms, (saved.*list).forgotten_ms, saved.since_ms});
    for (Receipt& receipt : (saved.*list).entries)
      if (receipt.fingerprint != marker_id && find(receipt.fingerprint) == nullptr) add(std::move(receipt));
  }
}

Bytes encode(const Receipts& receipts) {
  ByteWriter out(receipt_bytes_usual * (1 + receipts.sessions.entries.size() + receipts.others.entries.size()));
  out.byte(receipts_format);
  out.varint(receipts.since_ms);
  for (const Receipts::List* list : {&receipts.sessions, &receipts.others}) {
    out.varint(list->forgotten_ms);
    out.varint(list->entries.size());
    for (const Receipt& receipt : list->entries) {
      out.fixed64(receipt.fingerprint);
      out.varint(receipt.version);
      out.sized_bytes(receipt.reply);
      if (list == &receipts.sessions) out.fixed64(receipt.session);
      out.varint(receipt.sequence);
      out.varint(receipt.applied_ms);
    }
  }
  return std::move(out).take();
}

Receipts read_receipts(ByteReader& in) {
  Receipts receipts;
  in.require(in.byte() == receipts_format);
  receipts.since_ms = in.varint();
  for (Receipts::List* list : {&receipts.sessions, &receipts.others}) {
    list->forgotten_ms = in.varint();
    const std::size_t count = in.count(receipt_bytes_min);
    in.require(count <= 2 * receipt_sessions_max);
    if (count > 0 && !in.failed()) list->entries.reserve(count + 1);
    while (list->entries.size() < count && !in.failed())
      list->entries.push_back({in.fixed64(), in.varint(), Bytes(in.sized_bytes()),
                               list == &receipts.sessions ? in.fixed64() : 0, in.varint(), in.varint()});
  }
  return receipts;
}

std::optional<Receipts> decode_receipts(BytesView bytes) {
  ByteReader in(bytes);
  Receipts receipts = read_receipts(in);
  return in.finished() ? std::optional(std::move(receipts)) : std::nullopt;
}

}  // namespace starling::format
