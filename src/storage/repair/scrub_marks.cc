#include "storage/repair/scrub_marks.h"

#include "base/bytes_io.h"
#include "base/crc32c.h"

#include <algorithm>

namespace kontiki::storage {
namespace {

constexpr std::uint64_t kScrubMagic = 0x52435349544E4F4BULL;  // "KONTISCR"
constexpr std::uint32_t kScrubVersion = 1;
constexpr std::size_t kDamagedMarkBytes = 16;

}  // namespace

Slice encode_scrub_marks(const ScrubMarks& marks) {
  ByteWriter out;
  out.fixed(kScrubMagic);
  out.fixed(kScrubVersion);
  out.fixed(marks.began_ms);
  out.fixed(marks.completed_ms);
  out.fixed(static_cast<std::uint8_t>(marks.is_under_way ? 1 : 0));
  out.fixed(marks.log_id.value);
  out.fixed(marks.next.value);
  const std::size_t count = std::min(marks.damaged.size(), ScrubMarks::kDamagedMax);
  out.fixed(static_cast<std::uint32_t>(count));
  for (std::size_t i = 0; i < count; ++i) {
    out.fixed(marks.damaged[i].first.value);
    out.fixed(marks.damaged[i].second.value);
  }
  out.fixed(crc32c(out.bytes()));
  return out.take();
}

std::optional<ScrubMarks> decode_scrub_marks(Bytes bytes) {
  ByteReader in(bytes);
  if (in.fixed<std::uint64_t>() != kScrubMagic || in.fixed<std::uint32_t>() != kScrubVersion)
    return std::nullopt;
  ScrubMarks marks;
  marks.began_ms = in.fixed<std::int64_t>();
  marks.completed_ms = in.fixed<std::int64_t>();
  marks.is_under_way = in.fixed<std::uint8_t>() != 0;
  marks.log_id = LogId(in.fixed<std::uint64_t>());
  marks.next = Index(in.fixed<std::uint64_t>());
  marks.damaged.resize(in.count(kDamagedMarkBytes));
  for (auto& [log_id, index] : marks.damaged) {
    log_id = LogId(in.fixed<std::uint64_t>());
    index = Index(in.fixed<std::uint64_t>());
  }
  const std::uint32_t crc = crc32c(bytes.first(bytes.size() - in.left()));
  const bool is_sound = in.fixed<std::uint32_t>() == crc && in.ok();
  if (!is_sound || marks.began_ms < 0 || marks.completed_ms < 0) return std::nullopt;
  return marks;
}

}  // namespace kontiki::storage
