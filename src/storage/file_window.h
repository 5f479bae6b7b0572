// FileWindow: the pieces of files that another thread has read for one background reader. A read that misses returns
// kNotCached; the reader calls load() and repeats it. So the shard never waits for the device, even for a lost sector.
//
// Owned by its reader, and used on the shard. The reader clears it when a file may have changed.
#pragma once

#include "base/slice.h"
#include "env/disk.h"
#include "env/executor.h"
#include "storage/store_types.h"

#include <cstdint>
#include <list>
#include <memory>
#include <string>

namespace kontiki::storage {

class FileWindow {
 public:
  enum class Source : bool { kPageCache, kDevice };
  FileWindow(env::Disk& disk, env::Executor& executor, Source source)
      : disk_(disk), executor_(executor), source_(source) {}

  // At least `bytes_min` and at most `bytes`. kUnreadable only if the device refuses the first `bytes_min`.
  Result<Slice, Error> read(const std::string& path, std::uint64_t at, std::size_t bytes,
                            std::size_t bytes_min);
  // `piece` is that of a kNotCached from read(). `done` runs on the executor, even if the window is gone by then.
  void load(const Piece& piece, env::Task done);
  // Keeps only the pieces that were used last. Call it after progress, because a read may need many pieces at once.
  void trim();
  void clear() { parts_.clear(); }
  // The device has refused a piece of this file, perhaps between the bytes that the reader needed.
  bool was_refused(const std::string& path) const;

 private:
  struct Part {
    std::string path;
    env::ByteRange asked;
    env::DiskResult<Slice> bytes = Slice();  // short where the file ends
    bool is_loaded = false;

    std::uint64_t end() const { return asked.at + asked.bytes; }
  };

  env::Disk& disk_;
  env::Executor& executor_;
  const Source source_;
  std::list<std::shared_ptr<Part>> parts_;  // used last first
};

}  // namespace kontiki::storage
