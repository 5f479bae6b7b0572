#include "share/change.h"

namespace kontiki::share {
namespace {

constexpr std::size_t kPartBytesMin = 8 + 8 + 1;

bool read_part(ByteReader& in, Part& part) {
  part.first = Offset(in.fixed<std::int64_t>());
  part.last = Offset(in.fixed<std::int64_t>());
  const auto state = in.fixed<std::uint8_t>();
  if (state > static_cast<std::uint8_t>(State::kBackingOff)) return false;
  part.state = static_cast<State>(state);
  if (part.state != State::kFinished) part.deliveries = in.fixed<std::int16_t>();
  if (part.state == State::kArchiving && !read_cause(in, part.cause, part.reason)) return false;
  if (part.state == State::kBackingOff) part.wait_ms = in.fixed<std::int32_t>();
  return in.ok() && part.first >= Offset(0) && part.last >= part.first && part.last <= kOffsetMax &&
         part.deliveries >= 0 && part.wait_ms >= 0;
}

}  // namespace

void write(ByteWriter& out, const Change& change) {
  out.text(change.group);
  out.fixed(static_cast<std::uint8_t>(change.kind));
  if (change.kind == Change::Kind::kBegin) out.fixed(change.start.value);
  out.text(change.lock.member);
  out.fixed(change.lock.ms);
  write(out, change.parts);
}

void write(ByteWriter& out, const std::vector<Part>& parts) {
  out.fixed(static_cast<std::uint32_t>(parts.size()));
  for (const Part& part : parts) {
    out.fixed(part.first.value);
    out.fixed(part.last.value);
    out.fixed(static_cast<std::uint8_t>(part.state));
    if (part.state != State::kFinished) out.fixed(part.deliveries);
    if (part.state == State::kArchiving) write_cause(out, part.cause, part.reason);
    if (part.state == State::kBackingOff) out.fixed(part.wait_ms);
  }
}

bool read(ByteReader& in, Change& change) {
  change.group = in.text();
  const auto kind = in.fixed<std::uint8_t>();
  if (kind < 1 || kind > static_cast<std::uint8_t>(Change::Kind::kForget)) return false;
  change.kind = static_cast<Change::Kind>(kind);
  if (change.kind == Change::Kind::kBegin) change.start = Offset(in.fixed<std::int64_t>());
  change.lock.member = in.text();
  change.lock.ms = in.fixed<std::int32_t>();
  if (change.start < Offset(0) || change.start > kOffsetMax || change.lock.ms < 0) return false;
  return read(in, change.parts);
}

bool read(ByteReader& in, std::vector<Part>& parts) {
  const std::size_t count = in.count(kPartBytesMin);
  for (std::size_t i = 0; i < count && in.ok(); ++i)
    if (!read_part(in, parts.emplace_back())) return false;
  return in.ok();
}

}  // namespace kontiki::share
