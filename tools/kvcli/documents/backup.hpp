#pragma once

#include "backup/backup.hpp"
#include "backup/import.hpp"
#include "backup/redis_import.hpp"
#include "kvcli/documents/document.hpp"

/// The documents about restores and imports.
namespace starling::cli::documents {

/// The output of `restore`. Each field is a number of keys and items.
struct Restore : Document {
  static void fields(Fields& visit, const backup::RestoreCounts& counts) {
    JSON_FIELD("restored", Number, always, counts.restored(), "Created or changed");
    JSON_FIELD("created", Number, always, counts.created, "Absent before the restore");
    JSON_FIELD("changed", Number, always, counts.changed, "Present before the restore, and changed by it");
    JSON_FIELD("unchanged", Number, always, counts.unchanged, "Already as in the backup");
    JSON_FIELD("kept", Number, always, counts.kept + counts.atomic_kept + counts.atomic_outliving,
               "Different from the backup, and left as they are");
    JSON_FIELD("still_deleted", Number, always, counts.deleted, "Deleted since the backup, and not brought back");
    JSON_FIELD("removed", Number, always, counts.removed, "Deleted by the restore");
    JSON_FIELD("expired", Number, always, counts.expired, "Expired since the backup");
  }
};

/// The output of `import`. Each field is a number of keys and items.
struct Import : Document {
  static void fields(Fields& visit, const backup::ImportCounts& counts) {
    JSON_FIELD("written", Number, always, counts.written.count, "Written");
    JSON_FIELD("unchanged", Number, always, counts.unchanged.count, "Already there");
    JSON_FIELD("skipped", Number, always, counts.skipped.count, "Kept with other values");
    JSON_FIELD("failed", Number, always, counts.failed.count, "Failed; standard error says why");
    JSON_FIELD("expired", Number, unless_empty, counts.expired.count, "Expired since the export");
  }
};

/// The output of `import-redis`. Each field is a number of keys.
struct RedisImport : Document {
  static void fields(Fields& visit, const backup::RedisImportCounts& counts) {
    JSON_FIELD("written", Number, always, counts.written, "Written");
    JSON_FIELD("unchanged", Number, always, counts.unchanged, "Already there");
    JSON_FIELD("skipped", Number, always, counts.skipped, "Kept with another value or deadline");
    JSON_FIELD("expired", Number, always, counts.expired, "Expired or deleted during the copy");
    JSON_FIELD("failed", Number, always, counts.failed, "Failed; standard error says why");
  }
};

}  // namespace starling::cli::documents
