#include "storage/file_swap.h"

#include "base/saved_state.h"
#include "storage/codec.h"
#include "storage/wal/wal_scan.h"

#include <fmt/format.h>

#include <set>

namespace kontiki::storage {
namespace {

constexpr std::uint32_t kJournalMagic = 0x4a53544b;  // "KTSJ"
constexpr std::uint16_t kJournalVersion = 1;
constexpr std::uint64_t kNewFileWriteBytes = 1U << 20;
constexpr std::size_t kNewFilePiecesMax = 512;
constexpr const char* kFinishedSwapName = "/swap";

// With its slash; empty for a name without a folder.
std::string folder_prefix(const std::string& path) {
  return path.substr(0, path.rfind('/') + 1);
}

std::string folder_around(const std::string& path) {
  const std::string prefix = folder_prefix(path);
  return prefix.size() > 1 ? prefix.substr(0, prefix.size() - 1) : prefix + ".";
}

void sync_if_there(env::Disk& disk, const std::string& folder) {
  const auto synced = disk.sync_dir(folder);
  if (!synced && synced.error() != env::DiskError::kNotFound) require(synced, "sync the folder", folder);
}

bool is_file_there(env::Disk& disk, const std::string& path) {
  const auto file = disk.open(path, env::OpenMode::kRead);
  if (!file && file.error() != env::DiskError::kNotFound) disk_fatal("open", path, file.error());
  return file.has_value();
}

// A process may have died after a rename, so the folders are synced also if nothing is left to do.
void rename_all(env::Disk& disk, const std::string& root, const FileSwap::Renames& renames) {
  std::set<std::string> folders;
  for (const auto& [from, to] : renames) {
    const std::string target_folder = folder_around(root + to);
    if (folders.insert(target_folder).second) require(disk.make_dirs(target_folder), "create", target_folder);
  }
  for (const auto& [from, to] : renames) {
    const auto renamed = disk.rename(root + from, root + to);
    if (!renamed && renamed.error() != env::DiskError::kNotFound) require(renamed, "rename", root + from);
    folders.insert(folder_around(root + from));
  }
  for (const std::string& folder : folders) sync_if_there(disk, folder);
}

}  // namespace

void StagedWrites::note(const env::DiskResult<void>& result, const char* action, const std::string& path) {
  if (!result && !failure) failure = Failure{action, path, result.error()};
}

NewFile::NewFile(env::Disk& disk, std::string path, StagedWrites* writes)
    : writes_(writes), path_(std::move(path)) {
  if (has_failed()) return;
  if (auto file = disk.open(path_, env::OpenMode::kCreate)) {
    file_ = std::move(*file);
    note(file_->truncate(0), "empty");
  } else {
    note(unexpected(file.error()), "create");
  }
}

void NewFile::note(const env::DiskResult<void>& result, const char* action) {
  writes_ == nullptr ? require(result, action, path_) : writes_->note(result, action, path_);
}

void NewFile::add(const Slice& bytes) {
  if (bytes.empty()) return;
  waiting_.push_back(bytes);
  waiting_bytes_ += bytes.size();
  if (waiting_bytes_ >= kNewFileWriteBytes || waiting_.size() >= kNewFilePiecesMax) write_waiting();
}

void NewFile::write_waiting() {
  if (!waiting_.empty() && !has_failed()) note(file_->write(written_, waiting_), "write");
  if (writes_ != nullptr) writes_->bytes += waiting_bytes_;
  waiting_.clear();
  written_ += std::exchange(waiting_bytes_, 0);
}

void NewFile::finish() {
  write_waiting();
  if (!has_failed()) note(file_->sync(), "sync");
}

FileSwap::FileSwap(env::Disk& disk, std::string staging, std::string aside)
    : disk_(disk), staging_(std::move(staging)), aside_(std::move(aside)) {
  require(disk_.remove_all(staging_), "remove", staging_);
  sync_if_there(disk_, folder_around(staging_));
  writes_.note(disk_.make_dirs(staging_), "create", staging_);
}

std::string FileSwap::relative(const std::string& path) const {
  const std::string root = folder_prefix(staging_);
  CHECK(path.starts_with(root), "a swap stays inside its folder");
  return path.substr(root.size());
}

void FileSwap::set_aside(const std::string& path) {
  steps_[0].emplace_back(relative(path), relative(aside_) + "/" + relative(path));
}

void FileSwap::move(const std::string& from, const std::string& to) {
  steps_[1].emplace_back(relative(from), relative(to));
}

NewFile FileSwap::add(const std::string& path) {
  const std::string staged = fmt::format("{}/new-{}", staging_, steps_[2].size());
  steps_[2].emplace_back(relative(staged), relative(path));
  return {disk_, staged, &writes_};
}

NewFile FileSwap::add_note(const std::string& name) {
  return {disk_, staging_ + "/" + name, &writes_};
}

std::uint64_t FileSwap::rename_bytes() const {
  constexpr std::uint64_t kBytesOfRename = 8192;  // two blocks of a folder
  std::uint64_t renames = 0;
  for (const Renames& step : steps_) renames += step.size() + 1;
  return renames * kBytesOfRename;
}

const StagedWrites& FileSwap::seal() {
  if (std::exchange(is_sealed_, true)) return writes_;
  ByteWriter out = begin_saved_state(kJournalMagic, kJournalVersion);
  out.text(relative(aside_));
  for (const Renames& renames : steps_) {
    out.fixed(static_cast<std::uint32_t>(renames.size()));
    for (const auto& [from, to] : renames) {
      out.text(from);
      out.text(to);
    }
  }
  NewFile journal = add_note("journal.new");
  journal.add(end_saved_state(std::move(out)));
  journal.finish();
  if (!writes_.failure) writes_.note(disk_.sync_dir(staging_), "sync the folder", staging_);
  return writes_;
}

Result<void, Error> FileSwap::commit() {
  if (const auto& failure = seal().failure) disk_fatal(failure->action, failure->path, failure->error);
  const std::string path = staging_ + "/journal";
  require(disk_.rename(path + ".new", path), "rename", path + ".new");
  return finish(disk_, staging_);
}

bool FileSwap::is_pending(env::Disk& disk, const std::string& staging) {
  return disk.list(staging).has_value() && is_file_there(disk, staging + "/journal");
}

bool FileSwap::is_complete(env::Disk& disk, const std::string& aside) {
  return is_pending(disk, aside + kFinishedSwapName);
}

Result<void, Error> FileSwap::finish(env::Disk& disk, const std::string& staging) {
  if (!is_pending(disk, staging)) {
    if (disk.list(staging)) require(disk.remove_all(staging), "remove", staging);
    return {};
  }
  const std::string path = staging + "/journal";
  const auto bytes = read_whole_file(disk, path);
  if (!bytes) return unexpected(bytes.error());
  auto journal = open_saved_state(bytes->bytes(), kJournalMagic, kJournalVersion);
  if (!journal) return unexpected(damaged(path, 0, "the journal does not match its checksum, or is newer"));
  const std::string aside = journal->in.text();
  Steps steps;
  for (Renames& renames : steps) {
    renames.resize(journal->in.count(4 + 4));
    for (auto& [from, to] : renames) {
      from = journal->in.text();
      to = journal->in.text();
    }
  }
  if (!journal->in.at_end()) return unexpected(damaged(path, 0, "the journal does not parse"));

  // A later step fills paths that an earlier one has emptied, so a finished step must never run again.
  const std::string root = folder_prefix(staging);
  for (std::size_t step = 0; step < steps.size(); ++step) {
    require(disk.sync_dir(staging), "sync the folder", staging);
    const std::string done = fmt::format("{}/done-{}", staging, step);
    if (is_file_there(disk, done)) continue;
    rename_all(disk, root, steps[step]);
    NewFile(disk, done).finish();
  }
  require(disk.sync_dir(staging), "sync the folder", staging);
  rename_all(disk, root, {{staging.substr(root.size()), aside + kFinishedSwapName}});
  return {};
}

}  // namespace kontiki::storage
