// WalImage: writes a whole file in the format of the write-ahead log, for a store that is not open. Blocking.
#pragma once

#include "storage/file_swap.h"
#include "storage/wal/wal_format.h"

#include <vector>

namespace kontiki::storage {

class WalImage {
 public:
  WalImage(NewFile file, const WalFileHeader& header);
  // Takes the next record.
  BatchBuilder& batch();
  // Seals the file and syncs it. It must get its name only after that: each batch says that those before are synced.
  void finish();
  std::uint64_t last_sequence() const { return last_.sequence; }

 private:
  void write_batch();

  NewFile file_;
  const WalFileHeader header_;
  BatchBuilder batch_;
  WalBatchHeader last_;
  std::vector<TouchedLog> touched_;  // by the last batch
};

}  // namespace kontiki::storage
