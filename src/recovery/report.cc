#include "recovery/report.h"

#include "base/fields.h"
#include "base/fnv.h"
#include "base/prng.h"
#include "base/saved_state.h"
#include "multiraft/configuration_codec.h"
#include "storage/codec.h"

#include <utility>

namespace kontiki::recovery {
namespace {

constexpr std::uint32_t kCaseMagic = 0x5052544b;  // "KTRP"
constexpr std::uint16_t kCaseVersionWithoutAdoption = 1;
constexpr std::uint16_t kCaseVersion = 2;

bool read_members(ByteReader& in, Configuration& members) {
  members = multiraft::read_configuration(in);
  return in.ok();
}

struct CaseFields {
  void fields(auto& io, Is<Configuration> auto& self) const {
    io.by(self, multiraft::write_configuration, read_members);
  }
  void fields(auto& io, Is<TransactionEvent> auto& self) const { io.by(self, write_event, read_event); }
  void fields(auto& io, Is<Lost> auto& self) const { io(self.first, self.last, self.from, self.to); }
  void fields(auto& io, Is<Copy> auto& self) const {
    io(self.term, self.start, self.last.index, self.last.term, self.last.next_offset, self.in_doubt,
       self.is_broken, self.lacks_state, self.members, self.lost, self.known_end, self.unsure_from, self.open,
       self.state);
    io.require(storage::is_plausible(self.last));
  }
  void fields(auto& io, Is<Report> auto& self) const {
    io(self.broker, self.folder, self.cluster, self.copies);
  }
  void fields(auto& io, Is<Entry> auto& self) const {
    auto& header = self.header;
    io(header.index, header.term, header.base_offset, header.offset_count, header.max_timestamp, header.kind,
       self.payload);
    io.require(header.kind <= EntryKind::kConfiguration);
  }
  void fields(auto& io, Is<Filled> auto& self) const { io(self.keeper, self.copy, self.entries); }
  void fields(auto& io, Is<Case> auto& self) const {
    io(self.abandons, self.skipped_offsets, self.reports);
    io.rest(self.filled);
  }
};

}  // namespace

Uuid id_of(const Case& the_case) {
  Prng prng(fnv1a(encode(the_case).bytes()));
  return Uuid::random(prng);
}

Slice encode(const Case& the_case) {
  ByteWriter out =
      begin_saved_state(kCaseMagic, the_case.adopts ? kCaseVersion : kCaseVersionWithoutAdoption);
  write_fields(out, CaseFields{}, the_case);
  return end_saved_state(std::move(out));
}

std::optional<Case> decode_case(Bytes bytes) {
  auto saved = open_saved_state(bytes, kCaseMagic, kCaseVersion);
  if (!saved) return std::nullopt;
  Case the_case{.adopts = saved->version > kCaseVersionWithoutAdoption};
  if (!read_fields(saved->in, CaseFields{}, the_case)) return std::nullopt;
  return the_case;
}

}  // namespace kontiki::recovery
