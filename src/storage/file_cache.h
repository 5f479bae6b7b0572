// FileCache: the open descriptors of segment, index and snapshot files, least recently used closed first.
// Owned by the Store. Closing loses nothing: written bytes stay in the system's cache, and code that still
// has to sync a file holds it itself.
#pragma once

#include "env/disk.h"
#include "storage/pins.h"

#include <cstdint>
#include <list>
#include <memory>
#include <string>
#include <unordered_map>

namespace kontiki::storage {

class FileCache {
 public:
  FileCache(env::Disk& disk, std::size_t files_max)
      : disk_(disk), files_max_(files_max < 2 ? 2 : files_max) {}

  // The file, opened now if it is not open. A file once opened for reading is opened anew to be written.
  env::DiskResult<std::shared_ptr<env::File>> get(const std::string& path, env::OpenMode mode) {
    if (const auto it = open_.find(path); it != open_.end()) {
      if (mode == env::OpenMode::kRead || it->second->writable) {
        order_.splice(order_.begin(), order_, it->second);
        return it->second->file;
      }
      close(path);
    }
    auto opened = disk_.open(path, mode);
    if (!opened) return unexpected(opened.error());
    while (order_.size() >= files_max_) close(std::string(order_.back().path));
    order_.push_front({path, std::move(*opened), mode != env::OpenMode::kRead});
    open_[path] = order_.begin();
    return order_.front().file;
  }
  // The file is removed or replaced.
  void forget(const std::string& path) {
    close(path);
    pins_.forget(path);
  }
  void forget_all(const std::string& folder) {  // files below `folder`
    for (auto it = order_.begin(); it != order_.end();) {
      const auto next = std::next(it);
      if (it->path.starts_with(folder + "/")) close(std::string(it->path));
      it = next;
    }
    pins_.forget(folder + "/");
  }
  std::size_t size() const { return order_.size(); }
  PinTable& pins() { return pins_; }

 private:
  void close(const std::string& path) {
    const auto it = open_.find(path);
    if (it == open_.end()) return;
    order_.erase(it->second);
    open_.erase(it);
  }

  struct Open {
    std::string path;
    std::shared_ptr<env::File> file;
    bool writable = false;
  };
  env::Disk& disk_;
  const std::size_t files_max_;
  std::list<Open> order_;  // most recently used first
  std::unordered_map<std::string, std::list<Open>::iterator> open_;
  PinTable pins_;
};

}  // namespace kontiki::storage
