#include "multiraft/peers/roster.h"

#include "base/limits.h"

#include <algorithm>
#include <cctype>
#include <set>
#include <utility>

namespace kontiki::multiraft {
namespace {

constexpr std::size_t kRosterMemberBytesMin = 4 + 4 + 4 + 2 + 16;
constexpr std::size_t kRetiredFolderBytes = 16 + 1;

bool is_same_address(const env::Address& one, const env::Address& other) {
  return one.port == other.port && std::ranges::equal(one.host, other.host, [](char a, char b) {
           return std::tolower(static_cast<unsigned char>(a)) == std::tolower(static_cast<unsigned char>(b));
         });
}

bool is_sound_roster(const Roster& roster) {
  if (roster.cluster_id.is_zero() || roster.seeds == 0 || roster.seeds > limits::kSeedsMax) return false;
  if (roster.members.size() > limits::kNodesMax + limits::kSeedsMax) return false;
  if (roster.retired.size() > limits::kRetiredFoldersMax) return false;
  std::set<NodeId> names;
  return std::ranges::all_of(roster.members, [&](const Roster::Member& one) {
    if (one.broker < kNoNode || (one.broker != kNoNode && !names.insert(one.broker).second)) return false;
    if (one.slot == one.broker) return one.broker != kNoNode;
    return one.slot < kNoNode && one.slot.value >= -1 - roster.seeds && names.insert(one.slot).second;
  });
}

}  // namespace

const Roster::Member* Roster::member(NodeId broker) const {
  const auto found = std::ranges::find(members, broker, &Member::broker);
  return found == members.end() || broker == kNoNode ? nullptr : &*found;
}

bool Roster::lists(NodeId broker, const Uuid& folder) const {
  const Member* known = member(broker);
  return known != nullptr && known->folder == folder;
}

const Roster::Retired* Roster::retirement(const Uuid& folder) const {
  const auto found = std::ranges::find(retired, folder, &Retired::folder);
  return found == retired.end() ? nullptr : &*found;
}

NodeId Roster::slot_for(NodeId broker, const env::Address& address) const {
  if (const Member* known = member(broker)) return known->slot;
  for (const Member& one : members)
    if (one.broker == kNoNode && is_same_address(one.address, address)) return one.slot;
  return broker;
}

void write_roster(ByteWriter& out, const Roster& roster) {
  out.uuid(roster.cluster_id);
  out.fixed(roster.index.value);
  out.fixed(roster.seeds_hash);
  out.fixed(roster.seeds);
  out.fixed(static_cast<std::uint32_t>(roster.members.size()));
  for (const Roster::Member& one : roster.members) {
    out.fixed(one.slot.value);
    out.fixed(one.broker.value);
    out.text(one.address.host);
    out.fixed(one.address.port);
    out.uuid(one.folder);
  }
  out.fixed(static_cast<std::uint32_t>(roster.retired.size()));
  for (const Roster::Retired& one : roster.retired) {
    out.uuid(one.folder);
    out.fixed(static_cast<std::uint8_t>(one.is_removed));
  }
}

SharedRoster read_roster(ByteReader& in) {
  Roster roster;
  roster.cluster_id = in.uuid();
  roster.index = Index(in.fixed<std::uint64_t>());
  roster.seeds_hash = in.fixed<std::uint64_t>();
  roster.seeds = in.fixed<std::uint16_t>();
  roster.members.resize(in.count(kRosterMemberBytesMin));
  for (Roster::Member& one : roster.members) {
    one.slot = NodeId(in.fixed<std::int32_t>());
    one.broker = NodeId(in.fixed<std::int32_t>());
    one.address.host = in.text();
    one.address.port = in.fixed<std::uint16_t>();
    one.folder = in.uuid();
  }
  roster.retired.resize(in.count(kRetiredFolderBytes));
  for (Roster::Retired& one : roster.retired) {
    one.folder = in.uuid();
    one.is_removed = in.fixed<std::uint8_t>() != 0;
  }
  if (!in.ok() || !is_sound_roster(roster)) return nullptr;
  return std::make_shared<const Roster>(std::move(roster));
}

}  // namespace kontiki::multiraft
