#include "storage/wal/flush_mark.h"

#include "base/saved_state.h"
#include "storage/codec.h"

#include <array>
#include <filesystem>
#include <utility>

namespace kontiki::storage {
namespace {

constexpr std::uint32_t kFlushMarkMagic = 0x4c46544b;  // "KTFL"
constexpr std::uint16_t kFlushMarkVersion = 1;
constexpr std::size_t kFlushMarkBytes = 34;

env::DiskResult<std::uint64_t> flushed_below_in(env::File& file, const Uuid& store) {
  std::array<std::byte, kFlushMarkBytes> bytes{};
  const auto size = file.read(0, bytes);
  if (!size && size.error() != env::DiskError::kUnreadable) return unexpected(size.error());
  auto mark = open_saved_state(std::span(bytes).first(size.value_or(0)), kFlushMarkMagic, kFlushMarkVersion);
  if (!mark || mark->in.uuid() != store) return 0;
  return mark->in.fixed<std::uint64_t>();
}

}  // namespace

std::string flush_mark_path(const std::string& wal_dir) {
  std::filesystem::path path = std::filesystem::path(wal_dir).parent_path();
  return path.replace_filename("flushed-" + path.filename().string());
}

bool has_flush_mark(env::Disk& disk, const std::string& wal_dir) {
  return disk.open(flush_mark_path(wal_dir), env::OpenMode::kRead).has_value();
}

Slice encode_flush_mark(const Uuid& store, std::uint64_t flushed_below) {
  ByteWriter out = begin_saved_state(kFlushMarkMagic, kFlushMarkVersion);
  out.uuid(store);
  out.fixed(flushed_below);
  return end_saved_state(std::move(out));
}

Result<std::uint64_t, Error> read_flush_mark(env::Disk& disk, const std::string& wal_dir, const Uuid& store) {
  const std::string path = flush_mark_path(wal_dir);
  const auto file = disk.open(path, env::OpenMode::kRead);
  if (!file && file.error() == env::DiskError::kNotFound) return 0;
  const auto flushed_below = file ? flushed_below_in(**file, store) : unexpected(file.error());
  if (!flushed_below) return unexpected(io_error("read", path, flushed_below.error()));
  return *flushed_below;
}

FlushMark::FlushMark(env::Disk& disk, const std::string& wal_dir, const Uuid& store)
    : disk_(disk), path_(flush_mark_path(wal_dir)), store_(store) {}

bool FlushMark::open() {
  auto file = disk_.open(path_, env::OpenMode::kCreate);
  if (!finds_room(file, "create", path_)) return false;
  // A write into a page that the device has lost would fail at every start.
  const bool is_useless = flushed_below_in(**file, store_) == std::uint64_t{0};
  if (is_useless && !finds_room((*file)->truncate(0), "empty", path_)) return false;
  file_ = std::move(*file);
  return true;
}

void FlushMark::raise(std::uint64_t flushed_below) {
  if (flushed_below <= written_ || (file_ == nullptr && !open())) return;
  const Slice bytes = encode_flush_mark(store_, flushed_below);
  if (finds_room(file_->write(0, std::span(&bytes, 1)), "write", path_)) written_ = flushed_below;
}

void FlushMark::sync() {
  if (written_ == 0) return;
  require(file_->sync(), "sync", path_);
  const std::string folder = std::filesystem::path(path_).parent_path();
  require(disk_.sync_dir(folder), "sync the folder", folder);
}

}  // namespace kontiki::storage
