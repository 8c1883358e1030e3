#pragma once

#include <cstdint>

#include "gateway/operation/operation.hpp"

namespace starling::gateway {

class Task;

/// Recognises the exports of kvcli before release 0.5.0 on one connection. They name no read level, and would inherit
/// one that misses acknowledged writes. They omit items, and before 0.4.0 also deadlines and atomic keys.
///
/// Their scans equal those of a listing. But only an export before 0.4.0 opens a connection with node.info and then
/// scans. It sends later pages to any node, so its cursors get a mark. An export of 0.4.0 ends by scanning the values
/// of all atomic keys in each bucket, which otherwise only `atomic list --values` does.
///
/// It also recognises their `bucket clear`, which would leave the items.
class OlderExport {
 public:
  /// Takes each request of the connection. Sets the level of an export's scans, and Options::legacy_backup on those of
  /// one before 0.4.0. Sets Options::omits_items on all that need a check.
  void on_request(Operation& operation);

 private:
  enum class Stage : std::uint8_t { greeted, informed, exporting, other };

  bool older_kvcli_{};  ///< later ones add their release to the name
  bool lacks_atomic_items_{};
  Stage stage_{Stage::other};
};

/// Scans a page with Options::omits_items. Fails if the export would lack items, deadlines or atomic keys.
void scan_for_older_export(Task& task, const op::Scan& scan);
/// Reads a page with Options::omits_items. Fails if the backup would lack items, atomic keys or bucket defaults.
void read_for_older_backup(Task& task, port::ClientRequest&& request);

}  // namespace starling::gateway
