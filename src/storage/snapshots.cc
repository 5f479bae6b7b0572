#include "storage/snapshots.h"

#include "base/bytes_io.h"
#include "base/crc32c.h"
#include "storage/codec.h"
#include "storage/wal/wal_scan.h"

namespace kontiki::storage {
namespace {

constexpr std::int64_t kSnapshotRetryUs = 1'000'000;
constexpr std::uint64_t kSnapshotMagic = 0x504E5349544E4F4Bull;  // "KONTISNP"

}  // namespace

Slice encode_snapshot_header(const SnapshotHeader& header) {
  ByteWriter out;
  out.fixed(kSnapshotMagic);
  out.fixed(kFormatVersion);
  out.fixed(header.crc);
  out.fixed(header.log_id.value);
  out.fixed(header.applied.value);
  out.fixed(header.bytes);
  out.fixed(std::uint64_t{0});
  out.fixed(std::uint64_t{0});
  out.fixed(std::uint32_t{0});
  out.fixed(crc32c(out.bytes()));
  return out.take();
}

std::optional<SnapshotHeader> decode_snapshot_header(Bytes bytes) {
  if (bytes.size() < kSnapshotHeaderBytes) return std::nullopt;
  ByteReader in(bytes.first(kSnapshotHeaderBytes));
  const auto magic = in.fixed<std::uint64_t>();
  SnapshotHeader header;
  header.version = in.fixed<std::uint32_t>();
  header.crc = in.fixed<std::uint32_t>();
  header.log_id = LogId(in.fixed<std::uint64_t>());
  header.applied = Index(in.fixed<std::uint64_t>());
  header.bytes = in.fixed<std::uint64_t>();
  in.raw(20);
  const auto crc = in.fixed<std::uint32_t>();
  if (magic != kSnapshotMagic || crc != crc32c(bytes.first(kSnapshotHeaderBytes - 4))) return std::nullopt;
  return header;
}

void Snapshots::save(LogId log_id, Index applied, const Slice& state, env::Task done) {
  auto& requests = requests_[log_id];
  const bool idle = requests.empty();
  if (requests.size() < 2) requests.emplace_back();
  Request& request = requests.back();
  request.number = ++last_number_;
  request.applied = applied;
  request.state = state;
  request.done.push_back(std::move(done));
  if (idle) write(log_id);
}

bool Snapshots::write_beside(Log& owner, const Request& request, const std::string& path,
                             std::shared_ptr<env::File>& file) {
  const std::string folder = folder_of(owner.id);
  if (!owner.folder && !finds_room(disk_.make_dirs(folder), "create", folder)) return false;
  auto opened = disk_.open(path, env::OpenMode::kCreate);
  if (!finds_room(opened, "create", path)) return false;
  file = std::move(*opened);
  const std::vector<Slice> pieces = {encode_snapshot_header({.version = kFormatVersion,
                                                             .log_id = owner.id,
                                                             .applied = request.applied,
                                                             .bytes = request.state.size(),
                                                             .crc = crc32c(request.state.bytes())}),
                                     request.state};
  require(file->truncate(0), "empty", path);
  if (finds_room(file->write(0, pieces), "write", path)) return true;
  require(file->truncate(0), "empty", path);  // others need what is left
  return false;
}

void Snapshots::write(LogId log_id) {
  const Request& request = requests_[log_id].front();
  Log& owner = *logs_.at(log_id);
  const std::string path = folder_of(log_id) + "/snapshot.tmp";
  std::shared_ptr<env::File> file;
  if (!write_beside(owner, request, path, file)) {
    executor_.schedule(kSnapshotRetryUs,
                       [this, alive = std::weak_ptr(alive_), log_id, number = request.number] {
                         if (alive.expired()) return;
                         const auto found = requests_.find(log_id);
                         if (found != requests_.end() && found->second.front().number == number)
                           write(log_id);
                       });
    return;
  }
  const bool new_folder = !std::exchange(owner.folder, true);
  auto done = [this, alive = std::weak_ptr(alive_), log_id, number = request.number, new_folder, path,
               file](const env::DiskResult<void>& result) {
    if (alive.expired()) return;
    require(result, "sync", path);
    written(log_id, number, new_folder);
  };
  file->sync_async(executor_, std::move(done));
}

void Snapshots::written(LogId log_id, std::uint64_t number, bool new_folder) {
  const auto found = requests_.find(log_id);
  if (found == requests_.end() || found->second.front().number != number) return;  // forgotten meanwhile
  auto& requests = found->second;
  const std::string folder = folder_of(log_id);
  const std::string path = folder + "/snapshot";
  require(disk_.rename(path + ".tmp", path), "rename", path + ".tmp");
  if (new_folder) require(disk_.sync_dir(dir_), "sync the folder", dir_);
  require(disk_.sync_dir(folder), "sync the folder", folder);
  Log& owner = *logs_.at(log_id);
  ++owner.snapshots_saved;
  owner.snapshot_bytes = kSnapshotHeaderBytes + requests.front().state.size();
  auto done = std::move(requests.front().done);
  requests.erase(requests.begin());
  if (requests.empty()) {
    requests_.erase(log_id);
  } else {
    write(log_id);
  }
  for (auto& task : done) task();
}

Result<std::optional<Store::Snapshot>, Error> Snapshots::load(LogId log_id) {
  if (!logs_.at(log_id)->folder) return std::nullopt;
  auto read = read_snapshot_file(disk_, folder_of(log_id) + "/snapshot", log_id);
  // The scrub has a damaged one written anew.
  if (read ? read->has_value() : read.error().is_damage())
    logs_.at(log_id)->snapshot_bytes = kSnapshotHeaderBytes + (read ? (*read)->state.size() : 0);
  return read;
}

Result<std::optional<Store::Snapshot>, Error> read_snapshot_file(env::Disk& disk, const std::string& path,
                                                                 LogId log_id) {
  if (const auto probe = disk.open(path, env::OpenMode::kRead); !probe) {
    if (probe.error() == env::DiskError::kNotFound) return std::nullopt;
    return unexpected(io_error("open", path, probe.error()));
  }
  const auto bytes = read_whole_file(disk, path);
  if (!bytes) return unexpected(bytes.error());
  const auto header = decode_snapshot_header(bytes->bytes());
  if (!header) return unexpected(damaged(path, 0, "the file header does not match its checksum"));
  if (header->version != kFormatVersion) return unexpected(other_format(path, header->version));
  if (header->log_id != log_id) return unexpected(damaged(path, 16, "the snapshot belongs to another group"));
  const Slice state = bytes->sub(kSnapshotHeaderBytes);
  if (header->bytes != state.size())
    return unexpected(damaged(path, bytes->size(), "the file has a wrong length"));
  if (crc32c(state.bytes()) != header->crc) {
    return unexpected(damaged(path, kSnapshotHeaderBytes, "the state does not match its checksum"));
  }
  return Store::Snapshot{header->applied, state};
}

void Snapshots::sync_name(LogId log_id) {
  require(disk_.sync_dir(dir_), "sync the folder", dir_);
  require(disk_.sync_dir(folder_of(log_id)), "sync the folder", folder_of(log_id));
}

void Snapshots::remove_leftover(LogId log_id) {
  const std::string path = folder_of(log_id) + "/snapshot.tmp";
  const auto removed = disk_.remove(path);
  if (!removed && removed.error() != env::DiskError::kNotFound) disk_fatal("remove", path, removed.error());
}

}  // namespace kontiki::storage
