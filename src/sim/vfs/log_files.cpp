#include "sim/vfs/log_files.hpp"

#include <algorithm>
#include <utility>

#include "storage/deleted_file.hpp"

namespace starling::sim::vfs {

namespace {

std::unexpected<Error> failed() { return fail(ErrorCode::storage_failed, "an I/O error of the simulation"); }
std::unexpected<Error> full() { return fail(ErrorCode::disk_full, "the simulated disk is full"); }

class OpenLogFile final : public storage::log::File {
 public:
  OpenLogFile(Mount& mount, FileId id) : mount_(mount), id_(id), life_(mount.life()) {}

  Result<std::uint64_t> size() override {
    if (is_dead() || mount_.begin(Call::size)) return failed();
    return file().bytes().size();
  }

  /// Treats a short read as an error, since the log only reads bytes that exist.
  Result<> read(std::uint64_t at, std::span<char> to) override {
    if (is_dead() || !mount_.files().has(id_)) return failed();  // a background read may outlive its segment
    if (mount_.begin(Call::read) || at + to.size() > file().bytes().size()) return failed();
    if (!file().is_readable(at, to.size())) return failed();
    mount_.bytes_read += to.size();
    file().bytes().copy(to.data(), to.size(), at);
    return {};
  }

  Result<bool> try_read(std::uint64_t at, std::span<char> to) override {
    if (mount_.is_cached && !mount_.is_cached()) return false;
    return read(at, to) ? Result<bool>(true) : failed();
  }

  bool fetch(std::uint64_t, std::uint64_t) override { return false; }
  void evict(std::uint64_t, std::uint64_t) override {}
  std::uint64_t quick_bytes() const override { return mount_.quick_bytes; }

  Result<> write(std::uint64_t at, BytesView bytes) override {
    if (is_dead()) return failed();
    const auto mishap = mount_.begin(Call::write);
    if (mishap) bytes = bytes.substr(0, bytes.size() / 2);
    if (mount_.copy_on_write && mount_.files().bytes() + bytes.size() > mount_.capacity) return full();
    const bool fits = mount_.cut_to_what_fits(bytes, at, file());
    if (!bytes.empty()) file().write(at, bytes);
    if (!mishap) return fits ? Result<>{} : full();
    return *mishap == Mishap::no_space || *mishap == Mishap::no_quota ? full() : failed();
  }

  Result<> grow(std::uint64_t size) override {
    const std::uint64_t from = file().bytes().size();
    return size <= from ? Result<>{} : write(from, Bytes(size - from, '\0'));
  }

  Result<> truncate(std::uint64_t size) override {
    if (is_dead() || mount_.begin(Call::truncate)) return failed();
    file().truncate(size);
    return {};
  }

  Result<> sync() override {
    if (is_dead()) return failed();
    const auto mishap = mount_.begin(Call::sync);
    if (!mishap) file().sync();
    if (mishap == Mishap::lost_sync) file().fail_sync(mount_.troubles().written());
    return mishap ? failed() : Result<>{};
  }

  FileId id() const { return id_; }

 private:
  bool is_dead() const { return life_ != mount_.life(); }
  vfs::File& file() const { return mount_.files().file(id_); }

  Mount& mount_;
  FileId id_;
  std::uint64_t life_;
};

}  // namespace

Result<> LogFiles::begin(Call call) { return life_ != mount_.life() || mount_.begin(call) ? failed() : Result<>{}; }

Result<std::vector<std::string>> LogFiles::names() {
  if (auto begun = begin(Call::look); !begun) return std::unexpected(std::move(begun.error()));
  std::vector<std::string> names;
  for (const auto& [name, id] : mount_.files().names()) names.push_back(name);
  return names;
}

Result<std::unique_ptr<storage::log::File>> LogFiles::open(const std::string& name) {
  if (auto begun = begin(Call::open); !begun) return std::unexpected(std::move(begun.error()));
  const auto there = mount_.files().find(name);
  if (!there && space().out_of_inodes) return full();
  return std::make_unique<OpenLogFile>(mount_, there ? *there : mount_.files().create(name));
}

Result<> LogFiles::remove(const std::string& name) {
  auto begun = begin(Call::remove);
  if (begun) mount_.files().remove(name);
  return begun;
}

Result<> LogFiles::rename(const std::string& from, const std::string& to) {
  auto begun = begin(Call::remove);
  if (begun) mount_.files().rename(from, to);
  return begun;
}

Result<> LogFiles::sync_names() {
  auto begun = begin(Call::sync);
  if (!begun) return begun;
  mount_.files().sync_names();
  mount_.files().forget_nameless();
  return {};
}

Result<> LogFiles::check(const std::string& name, const storage::log::File* opened, std::uint64_t bytes) {
  if (life_ != mount_.life()) return failed();
  const auto named = mount_.files().find(name);
  if (!named || mount_.files().file(*named).bytes().size() < bytes) return storage::file_deleted(name);
  if (opened != nullptr && static_cast<const OpenLogFile*>(opened)->id() != *named) return storage::file_deleted(name);
  return {};
}

storage::DiskSpace LogFiles::space() {
  const std::uint64_t capacity = std::min(mount_.capacity, storage::unlimited_space.free_bytes);
  return {.free_bytes = capacity - std::min(capacity, mount_.files().bytes()),
          .out_of_inodes = mount_.files().names().size() >= mount_.inodes};
}

}  // namespace starling::sim::vfs
