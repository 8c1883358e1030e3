#include "storage/conversion/copy_engine.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "base/byte_stream.hpp"
#include "base/hash.hpp"

namespace starling::storage {

namespace {

/// The checkpoint in an unfinished copy: the source's fingerprint and the last key copied.
constexpr const char* copy_record = "storage.copy";

constexpr std::size_t copy_batch_rows = 10'000;
constexpr std::size_t copy_batch_bytes = 16 * 1024 * 1024;

/// Hashes an engine's records. Every boot changes them, so an equal fingerprint implies equal rows.
std::uint64_t fingerprint_of(const std::vector<Engine::Record>& records) {
  ByteWriter all(16 * records.size());
  for (const auto& [name, bytes] : records) {
    all.fixed64(hash64(name));
    all.fixed64(hash64(bytes));
  }
  return hash64(std::move(all).take());
}

struct CopyState {
  std::uint64_t fingerprint{};
  ring::Key after;
};

Bytes encode_copy_state(const CopyState& state) {
  ByteWriter out(16 + state.after.bytes.size());
  out.fixed64(state.fingerprint);
  out.fixed64(state.after.token.value);
  out.bytes(state.after.bytes);
  return std::move(out).take();
}

CopyState decode_copy_state(BytesView bytes) {
  ByteReader in(bytes);
  CopyState state{.fingerprint = in.fixed64(), .after = {.bytes = {}, .token = Token{in.fixed64()}}};
  state.after.bytes = in.rest();
  return state;
}

using KeyAndRow = std::pair<ring::Key, Bytes>;
struct RowBatch {
  std::vector<KeyAndRow> rows;
  bool is_last{};
};

Result<RowBatch> read_rows(Engine& engine, const ring::Key& after) {
  RowBatch page{.rows = {}, .is_last = true};
  std::size_t bytes = 0;
  auto scanned = engine.scan(after, Token{~std::uint64_t{0}}, [&](Token token, BytesView key, BytesView row) {
    page.rows.emplace_back(ring::Key{.bytes = Bytes(key), .token = token}, row);
    bytes += row.size();
    page.is_last = page.rows.size() < copy_batch_rows && bytes < copy_batch_bytes;
    return page.is_last ? Engine::Visit::go_on : Engine::Visit::stop;
  });
  return scanned ? Result<RowBatch>(std::move(page)) : std::unexpected(std::move(scanned.error()));
}

using HintAndPayload = std::pair<Engine::Hint, Bytes>;

Result<std::vector<HintAndPayload>> read_hints(Engine& engine, NodeId target, const ring::Key& after) {
  std::vector<HintAndPayload> hints;
  std::size_t bytes = 0;
  auto scanned = engine.scan_hints(target, after, [&](const Engine::Hint& hint, BytesView payload) {
    hints.emplace_back(hint, payload);
    bytes += payload.size();
    return hints.size() < copy_batch_rows && bytes < copy_batch_bytes ? Engine::Visit::go_on : Engine::Visit::stop;
  });
  return scanned ? Result<std::vector<HintAndPayload>>(std::move(hints)) : std::unexpected(std::move(scanned.error()));
}

class EngineCopier {
 public:
  EngineCopier(Engine& from, Engine& to, const CopyProgress& progress) : from_(from), to_(to), progress_(progress) {}

  Result<Copied> run() {
    auto records = from_.load_records();
    if (!records) return std::unexpected(std::move(records.error()));
    records_ = *std::move(records);
    const auto target_records = to_.load_records();
    if (!target_records) return std::unexpected(target_records.error());
    state_.fingerprint = fingerprint_of(records_);
    const auto checkpoint = std::ranges::find(*target_records, copy_record, &Engine::Record::first);
    if (checkpoint != target_records->end()) state_ = decode_copy_state(checkpoint->second);
    Result<> done;
    if (*target_records != records_) {
      done = copy_rows();
      if (done) done = copy_states();
      if (done) done = copy_hints();
    }
    if (done) done = compare();
    if (done && *target_records != records_) done = write([this] { return save_records(); });
    // Checkpoints SQLite's WAL, so that the file can be renamed without it.
    if (done) done = to_.maintain(Engine::Pace::idle);
    if (!done) return std::unexpected(std::move(done.error()));
    return copied_;
  }

 private:
  template <class Action>
  Result<> write(const Action& action) {
    Result<> done = to_.begin();
    if (done) done = action();
    if (done) done = to_.commit();
    if (!done) to_.rollback();
    if (done) done = to_.maintain(Engine::Pace::busy);
    return done;
  }

  // --- EngineCopier ----------------------------------------------------------------------------------

  Result<> copy_rows() {
    for (bool is_last = false; !is_last;) {
      auto page = read_rows(from_, state_.after);
      if (!page) return std::unexpected(std::move(page.error()));
      is_last = page->is_last;
      std::vector<Engine::NewRow> rows;
      rows.reserve(page->rows.size());
      for (auto& [key, row] : page->rows) rows.push_back({&key, std::move(row)});
      if (!rows.empty()) state_.after = *rows.back().key;
      // The checkpoint commits with its rows, so a resumed copy neither skips a row nor inserts one twice.
      auto done = write([&] {
        auto inserted = to_.insert_all(rows);
        return inserted ? to_.save_record(copy_record, encode_copy_state(state_)) : inserted;
      });
      if (!done) return done;
      report_progress(rows.size());
    }
    return {};
  }

  Result<> copy_states() {
    const auto states = read_states(from_);
    return states ? write([&] { return to_.save_states(*states); }) : std::unexpected(states.error());
  }

  /// Copies all hints, overwriting those of an interrupted attempt.
  Result<> copy_hints() {
    return for_each_hint_batch([this](const std::vector<HintAndPayload>& hints, const ring::Key&) {
      return write([&] {
        Result<> saved;
        for (const auto& [hint, payload] : hints)
          if (saved) saved = save_hint(hint, payload);
        return saved;
      });
    });
  }

  Result<> save_hint(const Engine::Hint& hint, BytesView payload) {
    if (!payload.empty()) return to_.save_payload(hint, payload);
    const auto saved = to_.save_hint(hint);
    return saved ? Result<>{} : std::unexpected(saved.error());
  }

  /// Replaces the checkpoint with the source's records. This gives the copy an identity, so it comes last.
  Result<> save_records() {
    Result<> saved = to_.save_record(copy_record, {});
    for (const auto& [name, bytes] : records_)
      if (saved) saved = to_.save_record(name, bytes);
    return saved;
  }

  // --- Comparing --------------------------------------------------------------------------------

  static std::unexpected<Error> mismatch(const char* what) {
    return fail(ErrorCode::storage_failed,
                fmt::format("the {} of the copy differ from the original; check the disk", what));
  }

  Result<> compare() {
    ring::Key after;
    for (bool is_last = false; !is_last;) {
      const auto original = read_rows(from_, after);
      if (!original) return std::unexpected(original.error());
      const auto copy = read_rows(to_, after);
      if (!copy) return std::unexpected(copy.error());
      if (original->rows != copy->rows) return mismatch("rows");
      is_last = original->is_last;
      if (!original->rows.empty()) after = original->rows.back().first;
      copied_.rows += original->rows.size();
      report_progress(original->rows.size());
    }
    const auto originals = read_states(from_);
    const auto copies = read_states(to_);
    if (!originals || !copies || *originals != *copies) return mismatch("partition states");
    return compare_hints();
  }

  Result<> compare_hints() {
    const auto counted = from_.count_hints();
    const auto copies = to_.count_hints();
    if (!counted || !copies || *counted != *copies) return mismatch("hints");
    return for_each_hint_batch([this](const std::vector<HintAndPayload>& hints, const ring::Key& after) -> Result<> {
      const auto copy = read_hints(to_, hints.front().first.target, after);
      if (!copy) return std::unexpected(copy.error());
      copied_.hints += hints.size();
      return *copy == hints ? Result<>{} : mismatch("hints");
    });
  }

  // --- Helpers ----------------------------------------------------------------------------------

  template <class Action>
  Result<> for_each_hint_batch(const Action& action) {
    const auto targets = from_.count_hints();
    if (!targets) return std::unexpected(targets.error());
    for (const auto& [target, count] : *targets) {
      for (ring::Key after;;) {
        const auto hints = read_hints(from_, target, after);
        if (!hints) return std::unexpected(hints.error());
        if (hints->empty()) break;
        if (auto done = action(*hints, after); !done) return done;
        after = hints->back().first.key;
      }
    }
    return {};
  }

  static Result<std::vector<Engine::StateRow>> read_states(Engine& engine) {
    auto states = engine.load_states();
    if (!states) return std::unexpected(std::move(states.error()));
    if (!states->complete) return fail(ErrorCode::storage_failed, "the state of a partition is damaged");
    return std::move(states->rows);
  }

  void report_progress(std::uint64_t rows) {
    rows_processed_ += rows;
    if (progress_) progress_(rows_processed_);
  }

  Engine& from_;
  Engine& to_;
  const CopyProgress& progress_;
  std::vector<Engine::Record> records_;
  CopyState state_;
  Copied copied_;
  std::uint64_t rows_processed_{};
};

}  // namespace

Result<bool> can_be_copied_to(Engine& from, Engine& to) {
  const auto records = from.load_records();
  if (!records) return std::unexpected(records.error());
  const auto target_records = to.load_records();
  if (!target_records) return std::unexpected(target_records.error());
  if (target_records->empty() || *target_records == *records) return true;
  const auto checkpoint = std::ranges::find(*target_records, copy_record, &Engine::Record::first);
  return checkpoint != target_records->end() &&
         decode_copy_state(checkpoint->second).fingerprint == fingerprint_of(*records);
}

Result<Copied> copy_engine(Engine& from, Engine& to, const CopyProgress& progress) {
  return EngineCopier(from, to, progress).run();
}

}  // namespace starling::storage
