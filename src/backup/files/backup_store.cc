#include "backup/files/backup_store.h"

#include "bucket/bucket.h"

#include <fmt/format.h>

#include <array>
#include <cerrno>
#include <filesystem>
#include <utility>

namespace kontiki::backup {
namespace {

class FolderStore final : public BackupStore {
 public:
  explicit FolderStore(std::string folder) : folder_(std::move(folder)) {}

  std::string address_of(const std::string& name) const override { return folder_ + "/" + name; }
  std::string key_source() const override { return {}; }

  Outcome<void> put(const std::string& name, std::string_view bytes) override {
    return write_file(address_of(name), bytes);
  }

  Outcome<std::string> get(const std::string& name) override {
    const auto file = open_input(address_of(name));
    if (!file) return unexpected(file.error());
    std::string bytes;
    std::array<char, 1 << 16> piece{};
    for (std::size_t got = piece.size(); got == piece.size();) {
      got = std::fread(piece.data(), 1, piece.size(), file->get());
      bytes.append(piece.data(), got);
      if (bytes.size() > kFileBytesMax)
        return cannot("read", name, std::make_error_code(std::errc::file_too_large));
    }
    if (std::ferror(file->get()) != 0) return cannot("read", name, {errno, std::generic_category()});
    return bytes;
  }

  Outcome<std::vector<std::string>> folders() override {
    std::vector<std::string> names;
    std::error_code error;
    for (std::filesystem::directory_iterator at(folder_, error), end; !error && at != end;
         at.increment(error))
      if (std::error_code gone; at->is_directory(gone)) names.push_back(at->path().filename().string());
    if (error && error != std::errc::no_such_file_or_directory) return cannot("list", "", error);
    return names;
  }

  Outcome<std::vector<std::string>> files(const std::string& folder) override {
    std::vector<std::string> names;
    std::error_code error;
    const std::string path = address_of(folder);
    for (std::filesystem::recursive_directory_iterator at(path, error), end; !error && at != end;
         at.increment(error))
      if (std::error_code gone; at->is_regular_file(gone))
        names.push_back(folder + at->path().string().substr(path.size()));
    if (error && error != std::errc::no_such_file_or_directory) return cannot("list", folder, error);
    return names;
  }

  Outcome<void> remove_folder(const std::string& name) override {
    std::error_code error;
    std::filesystem::remove(address_of(name + "/" + kManifestFile), error);
    if (!error) std::filesystem::remove_all(address_of(name), error);
    if (error) return cannot("delete", name, error);
    return {};
  }

 private:
  static constexpr std::size_t kFileBytesMax = 1u << 30;

  unexpected<Failure> cannot(std::string_view verb, const std::string& name, std::error_code error) const {
    return failed(ExitCode::kInputOutput,
                  fmt::format("cannot {} {}: {}", verb, address_of(name), error.message()));
  }

  const std::string folder_;
};

class BucketStore final : public BackupStore {
 public:
  explicit BucketStore(bucket::Bucket bucket) : bucket_(std::move(bucket)) {}

  std::string address_of(const std::string& name) const override { return bucket_.address_of(name); }
  std::string key_source() const override { return bucket_.key_source(); }

  Outcome<void> put(const std::string& name, std::string_view bytes) override {
    if (bytes.size() <= posix::kLargeAnswerBytesMax) return bucket_.put(name, bytes);
    return failed(
        ExitCode::kRefused,
        fmt::format(
            "cannot write {}: it has more than {} MiB; back up to a folder, or choose topics with --topic",
            address_of(name), posix::kLargeAnswerBytesMax >> 20));
  }
  Outcome<std::string> get(const std::string& name) override { return bucket_.get(name); }
  Outcome<std::vector<std::string>> folders() override { return bucket_.folders(); }
  Outcome<std::vector<std::string>> files(const std::string& folder) override {
    return bucket_.objects(folder + "/");
  }

  Outcome<void> remove_folder(const std::string& name) override {
    if (auto removed = bucket_.remove(name + "/" + kManifestFile); !removed) return removed;
    const auto objects = files(name);
    if (!objects) return unexpected(objects.error());
    for (const std::string& object : *objects) {
      // No backup writes another name, and a URL might give it another meaning.
      if (!bucket::is_plain_name(object)) continue;
      if (auto removed = bucket_.remove(object); !removed) return removed;
    }
    return {};
  }

 private:
  bucket::Bucket bucket_;
};

}  // namespace

Outcome<std::unique_ptr<BackupStore>> BackupStore::open(const std::string& place,
                                                        const bucket::Access& access) {
  if (const auto checked = bucket::check_place(place, access); !checked)
    return failed(ExitCode::kUsage, checked.error());
  const auto address = bucket::Address::parse(place);
  if (!address) return std::make_unique<FolderStore>(place);
  auto opened = bucket::Bucket::open(*address, access);
  if (!opened) return unexpected(opened.error());
  return std::make_unique<BucketStore>(std::move(*opened));
}

}  // namespace kontiki::backup
