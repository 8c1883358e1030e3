#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "sites/homes/page_writer.hpp"
#include "sites/homes/saved_position.hpp"
#include "sites/homes/source.hpp"
#include "sites/runner/runner.hpp"
#include "wire/home_messages.hpp"

namespace starling::sites::homes {

/// Copies the atomic keys of this node's partitions from one site, as far as that is their home.
///
/// It works in rounds: it reads the home's change feed for all partitions, writes the changes, and only then advances
/// its positions. Another node may copy the same partition meanwhile (atomic::may_be_overtaken()).
class Copier : public std::enable_shared_from_this<Copier> {
 public:
  /// `session` must be unique.
  Copier(Runner& runner, std::uint64_t session) : runner_(runner), session_(session) {}

  /// Takes the present assignment, and starts all work that is due.
  void poll(Assignment assignment);
  /// Starts no further work.
  void stop() { poll({}); }
  /// Returns how far each partition has come under the present homes.
  std::vector<wire::Copied> progress();

  // See Service.
  Progress copied(PartitionId partition) const;
  std::optional<Error> problem() const;
  Contact contact(Instant now) const {
    return {assignment_.running ? now - answered_at_ : Duration(), skew_ms_, pending_resume_};
  }
  void resync(PartitionId id);

 private:
  static constexpr std::uint32_t reply_bytes_min = 16 * 1024;

  /// What a pass of the feed proves once it has ended.
  struct Pass {
    Progress progress;
    Epoch epoch;                       ///< as in wire::Copied
    std::uint64_t running_since_ms{};  ///< of the home, at the first page
  };

  /// A partition that starts over gets a new object, so that work under way cannot advance it.
  struct Partition {
    PartitionId id;
    std::optional<CopyPosition> position{};  ///< unset until it is loaded
    ring::Key row{};                         ///< set by row_of()
    Pass last_pass{};                        ///< zero until this node has made a whole pass
    bool uses_row{};                         ///< its position is being loaded or saved
    bool is_unsaved{};
    std::uint64_t saved_ms{};  ///< CopyPosition::time_ms of the row
    bool follows_move{};       ///< this node has seen the homes change, so the row is expected to be outdated
    /// Copies that were written from this time of the home on may be newer than the position. Unset by the next pass.
    std::optional<std::uint64_t> behind_since_ms{};
    std::optional<Pass> pass = Pass();  ///< zero if another node began it, and unset between passes
    Error error{};                      ///< of the last failure
    std::uint32_t failures{};           ///< in a row
    Instant read_at{};
    Instant save_at{};
    Instant compare_at{};  ///< if the last comparison has missed a replica
    Duration compare_pause = 5s;
  };
  using PartitionPtr = std::shared_ptr<Partition>;

  void follow_ring();
  void exchange();
  const ring::Key& row_of(Partition& partition) const;
  void load_positions();
  void save_position(const PartitionPtr& partition);
  bool needs_comparison(const Partition& partition) const;

  void read();
  void on_reply(const std::vector<PartitionPtr>& asked, PageContext context, Result<wire::SiteChangesReply> reply);
  void apply(const PartitionPtr& partition, wire::PartitionChanges page, const wire::SiteChangesReply& reply,
             const std::shared_ptr<const PageContext>& context);
  void on_failure(Partition& partition, Error error);
  /// Ends one part of the round, and with the last one the round.
  void end_part();

  std::uint64_t scope() const { return hash_words(history_, selection_.hash()); }

  Runner& runner_;
  std::uint64_t session_;
  Assignment assignment_;
  Selection selection_;
  std::uint64_t history_{};  ///< changes when this cluster may have lost copies
  std::map<PartitionId, PartitionPtr> partitions_;
  std::size_t loads_{};

  bool is_exchanging_{};
  Progress exchanged_;  ///< when the source had no later homes than `selection_` reflects
  std::optional<Error> exchange_error_;
  Instant answered_at_ = runner_.now();
  std::int64_t skew_ms_{};
  std::uint64_t pending_resume_{};

  std::uint64_t rounds_{};
  std::size_t open_parts_{};  ///< of the round: its request, and the pages that are being written
  Instant round_began_;
  bool is_behind_{};  ///< the round has left changes at the source
  std::uint32_t reply_bytes_ = 4 * reply_bytes_min;
};

}  // namespace starling::sites::homes
