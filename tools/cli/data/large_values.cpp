#include "cli/data/large_values.hpp"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <optional>
#include <vector>

#include "base/words.hpp"
#include "cli/backup/patience.hpp"
#include "cli/data/download_file.hpp"
#include "cli/data/transfer_progress.hpp"
#include "cli/data/upload_checkpoint.hpp"
#include "cli/output.hpp"
#include "interrupt.hpp"

namespace starling::cli {
namespace {

constexpr std::size_t room_bytes = 1024 * 1024;

ExitCode refuse_file(std::string_view path, std::string_view what) {
  say(fmt::format("kvcli: {} cannot be {}: {}", path == "-" ? "standard input" : path, what, std::strerror(errno)));
  return ExitCode::error;
}

/// How long a transfer may stand still.
std::chrono::milliseconds patience_of(const Session& session) {
  return std::max<std::chrono::milliseconds>(session.settings.timeout, patience);
}

struct Input {
  explicit Input(const std::string& path)
      : file(path == "-" ? dup(STDIN_FILENO) : open(path.c_str(), O_RDONLY | O_CLOEXEC)) {
    if (file >= 0 && fstat(file, &about) != 0) about = {};
    if (S_ISDIR(about.st_mode)) {
      close(std::exchange(file, -1));
      errno = EISDIR;
    }
  }
  Input(const Input&) = delete;
  Input& operator=(const Input&) = delete;
  ~Input() {
    if (file >= 0) close(file);
  }
  bool is_regular() const { return S_ISREG(about.st_mode); }

  int file;
  struct stat about {};
};

/// All that has to be the same for an upload to go on.
std::string name_of_upload(const Input& input, api::Client& client, std::string_view bucket, std::string_view key) {
  const api::Result<api::NodeInfo> info = client.info();
  const struct stat& about = input.about;
  return fmt::format("{}\n{}:{}{}\n{} {} {} {}.{}", info ? info->cluster_id : "", bucket.size(), bucket, key,
                     about.st_dev, about.st_ino, about.st_size, about.st_mtim.tv_sec, about.st_mtim.tv_nsec);
}

/// Sends a file, or what is left of it.
class Sending {
 public:
  Sending(api::Client& client, const std::string& key, const std::string& path, const Input& input,
          api::WriteOptions options)
      : path_(path), input_(input), upload_(client, key, options) {
    // What a request can hold is sent as one, and nothing of it is left to go on with.
    if (!input.is_regular() || input.about.st_size <= small_value_max) return;
    place_.emplace(name_of_upload(input, client, options.bucket, key));
    const std::string token = place_->token();
    if (token.empty()) return;
    api::Result<api::Upload> before = api::Upload::go_on(client, token, options);
    if (before && lseek(input.file, static_cast<off_t>(before->stored()), SEEK_SET) >= 0) upload_ = *std::move(before);
  }

  Moved<api::Written> run() {
    TransferProgress progress(size(), upload_.stored());
    std::vector<char> room(room_bytes);
    for (ssize_t got; (got = read(input_.file, room.data(), room.size())) != 0;) {
      if (interrupt_.came()) return stop(progress, [] { return ExitCode::error; });
      if (got < 0) return stop(progress, [this] { return refuse_file(path_, "read"); });
      const auto written = upload_.write({room.data(), static_cast<std::size_t>(got)});
      if (kept_.empty() || upload_.stored() >= kept_bytes_ + keep_every) keep();
      if (!written) return stop(progress, [&] { return report(written.error()); });
      if (!upload_.token().empty()) progress.show(upload_.stored());
    }
    api::Result<api::Written> written = upload_.commit();
    keep();
    if (!written && written.error().outcome == api::Outcome::in_doubt) {
      progress.clear();
      return std::unexpected(report(written.error()));
    }
    if (!written) return stop(progress, [&] { return report(written.error()); });
    progress.clear();
    if (place_) place_->forget();
    return *std::move(written);
  }

 private:
  static constexpr off_t small_value_max = 8 * 1024 * 1024;
  /// To keep a token costs the disk a write and a discard. From an older one the nodes find the end themselves.
  static constexpr std::uint64_t keep_every = 64 * 1024 * 1024;

  std::uint64_t size() const { return input_.is_regular() ? static_cast<std::uint64_t>(input_.about.st_size) : 0; }

  void keep() {
    if (!place_ || upload_.token() == kept_) return;
    kept_ = upload_.token();
    kept_bytes_ = upload_.stored();
    place_->keep(kept_);
  }

  template <class Tell>
  Moved<api::Written> stop(TransferProgress& progress, Tell tell) {
    progress.clear();
    const ExitCode code = tell();
    keep();
    if (!kept_.empty())
      say(fmt::format("{} of {} bytes are stored, and no value yet: repeat the command to resume", upload_.stored(),
                      size()));
    return std::unexpected(code);
  }

  const std::string& path_;
  const Input& input_;
  tools::Interrupt interrupt_;
  api::Upload upload_;
  std::optional<UploadPlace> place_;
  std::string kept_;  ///< the token
  std::uint64_t kept_bytes_{};
};

}  // namespace

Moved<api::Written> write_file(Session& session, api::Client& client, const std::string& key, const std::string& file,
                               api::WriteOptions options) {
  const Input input(file);
  if (input.file < 0) return std::unexpected(refuse_file(file, "read"));
  options.timeout = patience_of(session);
  return Sending(client, key, file, input, std::move(options)).run();
}

ExitCode save_value(Session& session, api::Client& client, const api::AnyValue& value, const std::string& file) {
  Done<ArrivingFile> arriving = ArrivingFile::open(file, value.handle);
  if (!arriving) {
    say(fmt::format("kvcli: {}", arriving.error()));
    return ExitCode::error;
  }
  const tools::Interrupt interrupt;
  TransferProgress progress(value.size, arriving->bytes());
  std::string failed;
  auto write = [&](std::string_view piece) -> api::Result<void> {
    Done<void> written = arriving->write(piece);
    if (!written) failed = "kvcli: " + written.error();
    if (interrupt.came()) failed = "kvcli: interrupted";
    if (!failed.empty()) return api::Error{};
    progress.show(arriving->bytes());
    return {};
  };
  const api::Result<void> read = client.read(value, write, {.from = arriving->bytes()}, patience_of(session));
  progress.clear();
  if (read)
    if (Done<void> whole = arriving->finish(); !whole) failed = "kvcli: " + whole.error();
  if (read && failed.empty()) return ExitCode::ok;
  ExitCode code = ExitCode::error;
  if (failed.empty())
    code = report(read.error());
  else
    say(failed);
  if (!value.is_large()) arriving->discard();
  if (arriving->can_go_on())
    say(fmt::format("{} of {} bytes are here: repeat the command to resume", arriving->bytes(), value.size));
  return code;
}

ExitCode print_value(Session& session, api::Client& client, const api::AnyValue& value) {
  auto write = [raw = session.settings.format == Format::raw](std::string_view piece) -> api::Result<void> {
    const std::string text = raw ? std::string(piece) : escape_for(stdout, piece, "\n\t");
    if (std::fwrite(text.data(), 1, text.size(), stdout) == text.size()) return {};
    return api::Error{
        api::ErrorCode::invalid, {}, fmt::format("standard output cannot be written: {}", std::strerror(errno)), {}};
  };
  const api::Result<void> printed = client.read(value, write, {}, patience_of(session));
  return printed ? ExitCode::ok : report(printed.error());
}

void tell_large(std::string_view key, const std::vector<api::AnyValue>& values) {
  for (const api::AnyValue& value : values)
    if (value.is_large())
      say(fmt::format("{}: a value of {}, which 'kvcli get KEY -o FILE' saves", escape_for(stderr, key),
                      bytes_in_words(value.size)));
}

api::Result<api::Written> write_again(Session& session, api::Client& client, const std::string& key,
                                      const api::AnyValue& value, api::WriteOptions options) {
  options.timeout = patience_of(session);
  api::Upload upload(client, key, std::move(options));
  TransferProgress progress(value.size, 0);
  std::uint64_t done = 0;
  auto write = [&](std::string_view piece) {
    done += piece.size();
    if (value.is_large()) progress.show(done);
    return upload.write(piece);
  };
  const api::Result<void> copied = client.read(value, write, {}, patience_of(session));
  progress.clear();
  if (!copied) return copied.error();
  return upload.commit();
}

}  // namespace starling::cli
