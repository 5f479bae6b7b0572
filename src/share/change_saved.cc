// The bytes of a Change. Format: docs/format/partition-snapshot.md.
#include "share/change.h"
#include "share/fields.h"

#include <algorithm>
#include <utility>

namespace kontiki::share {
namespace {

// Added to the kind, for each field of levels 7 and 8 that follows the parts.
constexpr unsigned kChangeHasSpent = 4;
constexpr unsigned kChangeHasTime = 8;
constexpr unsigned kChangeHasEdit = 16;
constexpr unsigned kChangeHasRanks = 32;
constexpr unsigned kChangeHasPage = 64;
constexpr unsigned kChangeHasPlainRun = 128;
// This is added to the state of a snoozed part that has a reason.
constexpr unsigned kPartHasReason = 64;
constexpr unsigned kPartIsAccepted = 32;

unsigned later_fields_of(const Change& change) {
  return (change.decided_ms != 0 ? kChangeHasTime : 0) | (change.edit ? kChangeHasEdit : 0) |
         (change.ranks.empty() ? 0 : kChangeHasRanks) | (change.page ? kChangeHasPage : 0) |
         (change.plain ? kChangeHasPlainRun : 0) | (change.spent.empty() ? 0 : kChangeHasSpent);
}

bool may_be_snoozed(const Part& part) {
  return part.state == State::kAvailable || part.state == State::kBackingOff;
}

struct ChangeFields {
  static void fields(auto& io, Is<Part> auto& self) {
    const bool has_reason = may_be_snoozed(self) && !self.reason.empty();
    auto bits = static_cast<std::uint8_t>(std::to_underlying(self.state) | (has_reason ? kPartHasReason : 0) |
                                          (self.is_accepted ? kPartIsAccepted : 0));
    io(self.first, self.last, bits);
    if constexpr (kIsRead<decltype(self)>) {
      self.state = static_cast<State>(bits & ~(kPartHasReason | kPartIsAccepted));
      self.is_accepted = (bits & kPartIsAccepted) != 0;
    }
    io.require(!self.is_accepted || self.state == State::kFinished);
    if (self.state != State::kFinished) io(self.deliveries);
    if (self.state == State::kArchiving)
      io.by(
          self, [](ByteWriter& out, const Part& part) { write_cause(out, part.cause, part.reason); },
          [](ByteReader& in, Part& part) { return read_cause(in, part.cause, part.reason); });
    if (self.state == State::kBackingOff)
      io.by(self.wait_ms, write_wait,
            [](ByteReader& in, std::int64_t& ms) { return (ms = read_wait(in)) >= 0; });
    if ((bits & kPartHasReason) != 0) {
      io(self.reason);
      io.require(may_be_snoozed(self) && !self.reason.empty() && self.reason.size() <= kReasonBytesMax);
    }
    io.require(is_stored_range(self.first, self.last) && self.state <= State::kBackingOff);
    io.require(self.deliveries >= 0 && self.wait_ms >= 0);
  }
  static void fields(auto& io, Is<Change::Ranked> auto& self) {
    io(self.offset);
    io.by(self.rank, write, read);
    io.require(is_stored_offset(self.offset));
  }
  static void fields(auto& io, Is<PlainRun> auto& self) {
    io(self.first, self.last, self.is_keyless);
    io.require(is_stored_range(self.first, self.last));
  }
  static void fields(auto& io, Is<PageEdit> auto& self) { io.by(self, write, read); }
  static void fields(auto& io, Is<NewPage> auto& self) { io.by(self, write, read); }
  static void fields(auto& io, Is<std::vector<SpentUntil>> auto& self) {
    io.by(self, [](ByteWriter& out, const std::vector<SpentUntil>& times) { write(out, times); }, read);
    io.require(!self.empty());
  }
  static void fields(auto& io, Is<Change> auto& self) {
    auto bits = static_cast<std::uint8_t>(std::to_underlying(self.kind) | later_fields_of(self));
    io(self.group, bits);
    if constexpr (kIsRead<decltype(self)>) self.kind = static_cast<Change::Kind>(bits % kChangeHasSpent);
    if (self.kind == Change::Kind::kBegin) io(self.start);
    io(self.lock.member, self.lock.ms, self.parts);
    io.require(self.kind >= Change::Kind::kParts && is_stored_offset(self.start) && self.lock.ms >= 0);

    if ((bits & kChangeHasTime) != 0) io(self.decided_ms);
    if constexpr (kIsRead<decltype(self)>)
      self.decided_ms = std::clamp<std::int64_t>(self.decided_ms, 0, kTimeMaxMs);
    if ((bits & kChangeHasSpent) != 0) io(self.spent);
    if ((bits & kChangeHasEdit) != 0) io.present(self.edit);
    if ((bits & kChangeHasRanks) != 0) io(self.ranks);
    if ((bits & kChangeHasPage) != 0) io.present(self.page);
    if ((bits & kChangeHasPlainRun) != 0) io.present(self.plain);
  }
};

}  // namespace

void write(ByteWriter& out, const Change& change) {
  write_fields(out, ChangeFields{}, change);
}
bool read(ByteReader& in, Change& change) {
  return read_fields(in, ChangeFields{}, change);
}

void write(ByteWriter& out, const std::vector<Part>& parts) {
  write_fields(out, ChangeFields{}, parts);
}
bool read(ByteReader& in, std::vector<Part>& parts) {
  return read_fields(in, ChangeFields{}, parts);
}

}  // namespace kontiki::share
