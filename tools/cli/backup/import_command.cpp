#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <iterator>

#include "base/words.hpp"
#include "cli/backup/export.hpp"
#include "cli/backup/key_writer.hpp"
#include "cli/backup/large_writer.hpp"
#include "cli/output.hpp"
#include "cli/progress.hpp"
#include "cli/text/line_reader.hpp"
#include "interrupt.hpp"

namespace starling::cli {
namespace {

using namespace std::chrono_literals;

constexpr std::size_t told_max = 20;  ///< lines that failed, one by one
constexpr std::size_t shown_bytes_max = 60;

std::string count_of(std::uint64_t count, std::string_view one, std::string_view many) {
  return fmt::format("{} {}", count, count == 1 ? one : many);
}

std::string shown(std::string key) {
  if (key.size() > shown_bytes_max) key = key.substr(0, shown_bytes_max) + "...";
  return json_bytes(key).dump();
}

/// Reads the lines of an export, has their keys written, and tells which lines failed.
class Import {
 public:
  Import(const Session& session, api::Client& client, SavedLines lines, const ImportArguments& arguments)
      : arguments_(arguments),
        lines_(std::move(lines)),
        writer_(session, client, arguments.existing, interrupt_),
        large_(session, client, arguments.existing) {
    lines_.while_waiting([this] {
      writer_.go_on();
      return !writer_.has_given_up();
    });
  }

  ExitCode run() {
    while (!writer_.has_given_up() && take_line()) {
      tell_failures();
      show_progress();
    }
    writer_.finish();
    large_.give_up();
    tell_failures();
    if (writer_.has_given_up())
      tell_stopped();
    else if (!whole_)
      tell_cut_off(number_);
    if (left_out_ > 0)
      say(fmt::format("{} of other buckets left out: --bucket chooses among those of the file",
                      count_of(left_out_, "key", "keys")));
    if (untold_ > 0) say(fmt::format("and {} more", count_of(untold_, "failure", "failures")));
    return code_;
  }

  KeyWriter::Counts counts() const {
    KeyWriter::Counts all = writer_.counts();
    const KeyWriter::Counts& large = large_.counts();
    for (const auto lines : {&KeyWriter::Counts::written, &KeyWriter::Counts::unchanged, &KeyWriter::Counts::skipped,
                             &KeyWriter::Counts::failed}) {
      if ((large.*lines).count == 0) continue;
      const std::size_t first = (large.*lines).first;
      (all.*lines).first = (all.*lines).count == 0 ? first : std::min((all.*lines).first, first);
      (all.*lines).count += (large.*lines).count;
    }
    return all;
  }
  bool understood() const { return understood_; }

 private:
  /// False behind the last one, and where it makes no sense to read on.
  bool take_line() {
    const auto line = lines_.next();
    if (!line && !writer_.has_given_up()) tell(line.error(), ExitCode::error);
    if (!line) return false;
    if (!*line && number_ == 0) tell("there is nothing to import: the text is empty", ExitCode::usage);
    if (!*line) return false;
    const std::string& text = (*line)->text;
    number_ = (*line)->number;
    if (text.find_first_not_of(" \t") == text.npos) return true;
    if (number_ < arguments_.from_line && !marks_place(text)) {
      if (!is_piece(text)) ++keys_;
      return true;
    }
    auto read = read_export_line(text);
    if (read) {
      std::visit([this](auto& found) { take(found); }, *read);
      return understood_ = true;
    }
    // All lines of a file that is no export would say so.
    tell(fmt::format("line {} {}", number_, read.error()), understood_ ? ExitCode::error : ExitCode::usage);
    return understood_;
  }

  void take(const ExportBegins&) {
    if (!whole_) tell_cut_off(number_ - 1);
    whole_ = false;
    keys_ = 0;
  }
  void take(ExportedKey& item) {
    ++keys_;
    large_.give_up();  // Behind the pieces that it has come to, there should have been more.
    const auto& buckets = arguments_.buckets;
    if (buckets && std::ranges::find(*buckets, item.bucket) == buckets->end()) {
      ++left_out_;
    } else if (item.large.empty()) {
      writer_.write(number_, std::move(item));
    } else {
      writer_.finish();  // the key may be among those
      large_.begin(number_, std::move(item));
    }
  }
  void take(ExportedPiece& piece) {
    if (piece.bytes) return large_.take(*piece.bytes);
    --keys_;  // It comes again, or is deleted.
    large_.drop();
  }
  void take(const ExportReached&) {}
  void take(const ExportEnds& ends) {
    whole_ = true;
    if (ends.keys != keys_)
      say(fmt::format("line {}: the export had {}, and this file has {}", number_, count_of(ends.keys, "key", "keys"),
                      keys_));
  }

  /// What went wrong, with the line.
  void tell(std::string_view words, ExitCode code) {
    if (code_ == ExitCode::ok) code_ = code;
    if (told_ == told_max) {
      ++untold_;
      return;
    }
    ++told_;
    progress_.clear();
    say(fmt::format("kvcli: {}", words));
  }
  void tell_failures() {
    std::vector<KeyWriter::Failure> failures = writer_.take_failures();
    std::ranges::move(large_.take_failures(), std::back_inserter(failures));
    for (const KeyWriter::Failure& failure : failures)
      tell(fmt::format("line {}, key {}: {} ({})", failure.line, shown(failure.key), failure.error.message,
                       api::name_of(failure.error.code)),
           exit_code_of(failure.error));
  }
  void tell_cut_off(std::size_t last_line) {
    tell(
        fmt::format("behind line {} the end of the export is missing: it was interrupted ('kvcli export --resume FILE' "
                    "goes on with it), or the file was cut off",
                    last_line),
        ExitCode::error);
  }
  void tell_stopped() {
    const KeyWriter::Lines failed = counts().failed;
    const std::size_t next = failed.count > 0 ? std::min(failed.first, number_ + 1) : number_ + 1;
    tell(fmt::format("stopped: the same command with --from-line {} goes on", next), ExitCode::error);
  }

  void show_progress() {
    const std::uint64_t read = lines_.bytes_read();
    std::optional<double> share;
    if (lines_.bytes() > 0) share = static_cast<double>(read) / static_cast<double>(lines_.bytes());
    progress_.show_share(share, fmt::format("{}, {}", count_of(keys_, "key", "keys"), bytes_in_words(read)));
  }

  const ImportArguments& arguments_;
  SavedLines lines_;
  tools::Interrupt interrupt_;
  KeyWriter writer_;
  LargeWriter large_;
  Progress progress_{"keys", 1s};

  std::size_t number_{};  ///< of the line that was read last
  bool understood_{};     ///< some line was an export's
  bool whole_{true};      ///< no export has begun and not ended
  std::uint64_t keys_{};  ///< of this export
  std::uint64_t left_out_{};
  ExitCode code_{};
  std::size_t told_{};
  std::size_t untold_{};
};

void tell(const KeyWriter::Counts& counts) {
  say(fmt::format("{} written", count_of(counts.written.count, "key", "keys")));
  if (counts.unchanged.count > 0)
    say(fmt::format("{} there already with the same values", count_of(counts.unchanged.count, "key was", "keys were")));
  if (counts.skipped.count > 0)
    say(fmt::format(
        "{} there already with other values and stayed as they are, the first in line {}. --existing replace "
        "writes over them, --existing merge adds siblings",
        count_of(counts.skipped.count, "key was", "keys were"), counts.skipped.first));
  if (counts.incomplete.count > 0)
    say(fmt::format("{} of these {} only some of the siblings, the first in line {}: --existing merge adds the others",
                    counts.incomplete.count, counts.incomplete.count == 1 ? "has" : "have", counts.incomplete.first));
  if (counts.failed.count > 0) say(fmt::format("{} failed", count_of(counts.failed.count, "key", "keys")));
}

}  // namespace

ExitCode import_keys(Session& session, const ImportArguments& arguments) {
  if (arguments.file.empty() && isatty(STDIN_FILENO) == 1) {
    say("kvcli: import reads a file that 'kvcli export' has written: name it, or send it to standard input");
    return ExitCode::usage;
  }
  auto lines = SavedLines::open(arguments.file.empty() ? "-" : arguments.file);
  if (!lines) {
    say(fmt::format("kvcli: {}", lines.error()));
    return ExitCode::usage;
  }
  api::Result<api::Client*> client = session.client();
  if (!client) return report(client.error());
  // Later, nodes are waited for; there has to be one.
  if (const auto info = (*client)->info(); !info) return report(info.error());
  Import import(session, **client, *std::move(lines), arguments);
  const ExitCode code = import.run();
  if (!import.understood()) return code;
  const KeyWriter::Counts counts = import.counts();
  if (session.settings.format == Format::json)
    print_json({{"written", counts.written.count},
                {"unchanged", counts.unchanged.count},
                {"skipped", counts.skipped.count},
                {"failed", counts.failed.count}});
  else
    tell(counts);
  return code;
}

}  // namespace starling::cli
