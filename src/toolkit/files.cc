#include "toolkit/files.h"

#include <fmt/format.h>

#include <cerrno>
#include <cstring>
#include <fcntl.h>
#include <filesystem>
#include <unistd.h>
#include <vector>

namespace kontiki::toolkit {
namespace {

unexpected<Failure> write_failed(const std::string& path) {
  return failed(ExitCode::kInputOutput, fmt::format("cannot write {}: {}", path, std::strerror(errno)));
}

std::filesystem::path folder_above(const std::string& path) {
  return ("." / std::filesystem::path(path)).parent_path();
}

Outcome<void> sync_folder_above(const std::string& path) {
  const auto folder = open_input(folder_above(path));
  if (!folder) return unexpected(folder.error());
  // EINVAL: this file system cannot sync a folder.
  if (::fsync(fileno(folder->get())) != 0 && errno != EINVAL) return write_failed(path);
  return {};
}

// A power cut must not take a new folder away from below a durable file.
Outcome<void> make_folders_above(const std::string& path) {
  std::error_code error;
  std::vector<std::filesystem::path> missing;
  for (auto at = folder_above(path); !at.empty() && !std::filesystem::exists(at, error);
       at = at.parent_path())
    missing.push_back(at);
  std::filesystem::create_directories(folder_above(path), error);
  if (error) return failed(ExitCode::kInputOutput, fmt::format("cannot write {}: {}", path, error.message()));
  for (const std::filesystem::path& made : missing) {
    // A user may have only the right to write there.
    if (::access(folder_above(made).c_str(), R_OK) != 0) continue;
    if (auto synced = sync_folder_above(made); !synced) return synced;
  }
  return {};
}

}  // namespace

Outcome<OpenFile> open_input(const std::string& path) {
  if (std::FILE* file = std::fopen(path.c_str(), "re")) return OpenFile(file);
  const int error = errno;
  return failed(error == ENOENT ? ExitCode::kNotFound : ExitCode::kInputOutput,
                fmt::format("cannot open {}: {}", path, std::strerror(error)));
}

void NewFile::Remover::operator()(std::string* path) const {
  const std::unique_ptr<std::string> owned(path);
  if (!path->empty()) ::unlink(path->c_str());
}

Outcome<NewFile> NewFile::create(const std::string& path) {
  if (const auto folders = make_folders_above(path); !folders) return unexpected(folders.error());
  std::string partial = folder_above(path) / "partial-XXXXXX";
  const int fd = ::mkostemp(partial.data(), O_CLOEXEC);
  if (fd < 0) return write_failed(path);
  NewFile made;
  made.path_ = path;
  made.partial_path_.reset(new std::string(partial));
  made.file_.reset(::fdopen(fd, "w"));
  if (!made.file_) return write_failed(path);
  return made;
}

Outcome<NewFile> NewFile::extend(const std::string& path) {
  NewFile opened;
  opened.path_ = path;
  opened.file_.reset(std::fopen(path.c_str(), "r+e"));
  if (!opened.file_ || std::fseek(opened.file_.get(), 0, SEEK_END) != 0) return write_failed(path);
  return opened;
}

Outcome<void> NewFile::write(std::string_view bytes) {
  if (std::fwrite(bytes.data(), 1, bytes.size(), file_.get()) != bytes.size()) return write_failed(path_);
  return {};
}

Outcome<void> NewFile::finish() {
  if (std::fflush(file_.get()) != 0 || ::fsync(fileno(file_.get())) != 0 ||
      (partial_path_ && std::rename(partial_path_->c_str(), path_.c_str()) != 0))
    return write_failed(path_);
  if (partial_path_) partial_path_->clear();
  return sync_folder_above(path_);
}

Outcome<void> write_file(const std::string& path, std::string_view bytes) {
  auto file = NewFile::create(path);
  if (!file) return unexpected(file.error());
  if (auto written = file->write(bytes); !written) return written;
  return file->finish();
}

}  // namespace kontiki::toolkit
