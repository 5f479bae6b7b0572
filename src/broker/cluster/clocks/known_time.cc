#include "broker/cluster/clocks/known_time.h"

#include "base/bytes_io.h"
#include "base/crc32c.h"
#include "base/log.h"
#include "broker/cluster/small_file.h"

#include <utility>

namespace kontiki::broker {
namespace {

constexpr std::uint32_t kClockMagic = 0x4b43544b;  // "KTCK"
constexpr std::uint16_t kClockVersion = 1;
constexpr std::size_t kClockBytes = 4 + 2 + 8 + 4;

}  // namespace

std::int64_t read_known_time(env::Disk& disk, const std::string& dir, const char* name) {
  const auto read = read_small_file(disk, dir, name, kClockBytes);
  if (!read || read->size() != kClockBytes) return 0;
  ByteReader in(read->bytes());
  const bool is_known =
      in.fixed<std::uint32_t>() == kClockMagic && in.fixed<std::uint16_t>() == kClockVersion;
  const auto known_ms = in.fixed<std::int64_t>();
  const bool is_sound = in.fixed<std::uint32_t>() == crc32c(read->bytes().first(kClockBytes - 4));
  return is_known && is_sound ? known_ms : 0;
}

void write_known_time(env::Disk& disk, const std::string& dir, const char* name, std::int64_t known_ms,
                      env::Executor& executor, env::Task done) {
  ByteWriter out;
  out.fixed(kClockMagic);
  out.fixed(kClockVersion);
  out.fixed(known_ms);
  out.fixed(crc32c(out.bytes()));
  auto written = [dir, name, done = std::move(done)](const env::DiskResult<void>& result) mutable {
    if (!result)
      log(LogLevel::kWarning,
          "Cannot write {}/{}: {}. After the next start, records may expire or become due some minutes late.",
          dir, name, env::to_string(result.error()));
    done();
  };
  replace_small_file(disk, dir, name, out.take(), executor, std::move(written));
}

}  // namespace kontiki::broker
