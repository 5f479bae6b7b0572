#include "storage/wal/wal_image.h"

#include <utility>

namespace kontiki::storage {

WalImage::WalImage(NewFile file, const WalFileHeader& header)
    : file_(std::move(file)),
      header_(header),
      last_{.sequence = header.first_sequence - 1, .header_crc = header.previous_crc} {
  file_.add(encode_file_header(header_));
}

BatchBuilder& WalImage::batch() {
  constexpr std::size_t kImageBatchBytes = 256U << 10;  // damage costs a whole batch
  if (batch_.body_bytes() >= kImageBatchBytes) write_batch();
  return batch_;
}

void WalImage::write_batch() {
  const std::vector<TouchedLog> before = std::exchange(touched_, batch_.take_touched());
  if (header_.version >= kWalVersionOfNotes) batch_.list(before);
  last_ = {.sequence = last_.sequence + 1,
           .synced_below = last_.sequence + 1,
           .first_file = header_.first_file,
           .previous_crc = last_.header_crc};
  for (const Slice& piece : batch_.finish(last_, header_.store)) file_.add(piece);
}

void WalImage::finish() {
  if (!batch_.empty()) write_batch();
  batch_.plain(RecordType::kSeal, LogId(0));
  write_batch();
  file_.finish();
}

}  // namespace kontiki::storage
