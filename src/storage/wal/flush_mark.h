// FlushMark: a small file beside a store that says how far its write-ahead log was flushed. With it a start tells a
// log that has lost its end from a write that was never finished. Format and reasoning: docs/format/flushed.md.
//
// The mark is written after each flush, and no flush waits for it to be durable. So it may say too little after a
// power loss, and it never says too much. Owned by the Wal, used on its shard only.
#pragma once

#include "base/uuid.h"
#include "env/disk.h"
#include "storage/store_types.h"

#include <cstdint>
#include <memory>
#include <string>

namespace kontiki::storage {

// The file lies outside of the store's folder, so it also shows that the whole folder is an older one.
std::string flush_mark_path(const std::string& wal_dir);
bool has_flush_mark(env::Disk& disk, const std::string& wal_dir);
Slice encode_flush_mark(const Uuid& store, std::uint64_t flushed_below);
// Every batch with a smaller sequence was durable. 0 if the mark is missing, damaged or of another store. Error: kIo.
Result<std::uint64_t, Error> read_flush_mark(env::Disk& disk, const std::string& wal_dir, const Uuid& store);

class FlushMark {
 public:
  FlushMark(env::Disk& disk, const std::string& wal_dir, const Uuid& store);

  // Requires that all batches below this sequence are durable. Without room for a new file, the next call tries again.
  // Any other failure is fatal.
  void raise(std::uint64_t flushed_below);
  // For a clean stop. Blocks.
  void sync();

 private:
  bool open();

  env::Disk& disk_;
  const std::string path_;
  const Uuid store_;

  std::unique_ptr<env::File> file_;
  std::uint64_t written_ = 0;  // Invariant: it never falls; 0 until this process has written the file
};

}  // namespace kontiki::storage
