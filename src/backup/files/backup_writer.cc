#include "backup/files/backup_writer.h"

#include "backup/files/shared.h"
#include "posix/side_thread.h"

#include <fmt/format.h>

#include <set>
#include <utility>

namespace kontiki::backup {
namespace {

class PlainBackupWriter final : public BackupWriter {
 public:
  explicit PlainBackupWriter(std::string folder) : folder_(std::move(folder)) {}

  std::string address() const override { return folder_; }

  Outcome<void> turn_to(const std::string& file) override {
    if (file == name_) return {};
    if (auto closed = close(); !closed) return closed;
    const std::string path = folder_ + "/" + file;
    auto opened = begun_.insert(file).second ? NewFile::create(path) : NewFile::extend(path);
    if (!opened) return unexpected(opened.error());
    file_ = std::move(*opened);
    name_ = file;
    return {};
  }

  Outcome<void> write(std::string_view bytes) override { return file_.write(bytes); }

  Outcome<void> finish(const Manifest& manifest) override {
    if (auto closed = close(); !closed) return closed;
    return write_file(folder_ + "/" + kManifestFile, manifest_text(manifest, nullptr));
  }

  // The folder is the user's.
  void abandon(Failure&) override {}

 private:
  Outcome<void> close() { return std::exchange(name_, {}).empty() ? Outcome<void>{} : file_.finish(); }

  const std::string folder_;
  std::set<std::string> begun_;
  // Invariant: it is empty unless file_ has that file open.
  std::string name_;
  NewFile file_;
};

// A second thread compresses and stores one part while the next one fills.
class CompressedBackupWriter final : public BackupWriter {
 public:
  CompressedBackupWriter(BackupStore& store, std::string folder)
      : store_(store), folder_(std::move(folder)) {}

  std::string address() const override { return store_.address_of(folder_); }

  Outcome<void> turn_to(const std::string& file) override {
    if (file == name_) return {};
    auto sent = send_part();
    name_ = file;
    return sent;
  }

  Outcome<void> write(std::string_view bytes) override {
    while (!bytes.empty()) {
      const std::string_view piece = bytes.substr(0, kPartBytes - filling_.size());
      filling_.append(piece);
      bytes.remove_prefix(piece.size());
      if (filling_.size() < kPartBytes) break;
      if (auto sent = send_part(); !sent) return sent;
    }
    return {};
  }

  Outcome<void> finish(const Manifest& manifest) override {
    if (auto sent = send_part(); !sent) return sent;
    if (auto stored = await_part(); !stored) return stored;
    may_have_manifest_ = true;
    return store_.put(folder_ + "/" + kManifestFile, manifest_text(manifest, &parts_));
  }

  // A manifest whose request has failed may still arrive. It must find its parts then.
  void abandon(Failure& failure) override {
    if (sender_.joinable()) sender_.join();
    if (!has_stored_ || may_have_manifest_) return;
    if (!store_.remove_folder(folder_))
      failure.message += fmt::format("; the unfinished backup {} stays", address());
  }

 private:
  Outcome<void> await_part() {
    if (sender_.joinable()) sender_.join();
    return stored_;
  }

  Outcome<void> send_part() {
    if (filling_.empty()) return {};
    if (auto stored = await_part(); !stored) return stored;
    sending_.swap(filling_);
    filling_.clear();
    const std::string part = folder_ + "/" + part_name(name_, parts_[name_]++);
    sender_ = posix::start_side_thread("backup-part", [this, part](const std::stop_token&) {
      stored_ = store_.put(part, compress_part(sending_));
      has_stored_ |= stored_.has_value();
    });
    return {};
  }

  BackupStore& store_;
  const std::string folder_;
  PartCounts parts_;
  std::string name_;
  // Invariant: it is shorter than kPartBytes between calls.
  std::string filling_;
  bool may_have_manifest_ = false;

  // The sender has these, and the store, until it is joined.
  std::string sending_;
  Outcome<void> stored_;
  bool has_stored_ = false;
  std::jthread sender_;
};

}  // namespace

std::unique_ptr<BackupWriter> BackupWriter::plain(std::string folder) {
  return std::make_unique<PlainBackupWriter>(std::move(folder));
}

std::unique_ptr<BackupWriter> BackupWriter::compressed(BackupStore& store, std::string folder) {
  return std::make_unique<CompressedBackupWriter>(store, std::move(folder));
}

Outcome<void> BackupWriter::add_line(const std::string& file, RecordTally& tally, const std::string& line) {
  if (auto turned = turn_to(file); !turned) return turned;
  tally.add(line);
  return write(line + "\n");
}

}  // namespace kontiki::backup
