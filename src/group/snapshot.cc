// Groups::snapshot and restore. Format: docs/format/group-snapshot.md.
#include "group/fields.h"
#include "group/groups.h"

#include <algorithm>

namespace kontiki::group {
namespace {

constexpr std::uint32_t kMagic = 0x5347504B;  // "KPGS"
// Each adds something to the one before; a snapshot without that has the older version, so that older
// releases read it.
constexpr std::uint16_t kPlainVersion = 1;
constexpr std::uint16_t kTransactionsVersion = 2;
constexpr std::uint16_t kConsumersVersion = 3;  // consumers, and when staged offsets were sent
constexpr std::uint16_t kMigrationVersion = 4;  // groups that change their protocol
constexpr std::size_t kGroupBytesMin = 4 + 1 + 4 + 4 + 4 + 4 + 8 + 4 + 4;

void write_group(ByteWriter& out, const std::string& name, const Group& group, std::uint16_t version,
                 std::optional<Index> sent_after) {
  out.text(name);
  out.fixed(static_cast<std::uint8_t>(group.state));
  out.fixed(group.generation);
  out.text(group.protocol_type);
  out.text(group.protocol_name);
  out.text(group.leader);
  out.fixed(group.empty_ms);
  write_members(out, group.members);
  if (version >= kConsumersVersion) {
    write_consumers(out, group.consumers, version >= kMigrationVersion);
    out.fixed(group.topics_version);
  }
  write_offsets(out, group.offsets, sent_after);
}

bool is_sound(const Group& group) {
  switch (group.state) {
    case State::kEmpty:
      return group.members.empty() && group.consumers.empty();
    case State::kStable:
      if (!group.consumers.empty()) return group.members.empty();
      [[fallthrough]];
    case State::kPreparingRebalance:
    case State::kCompletingRebalance:
      return group.members.contains(group.leader) && group.consumers.empty();
    default:
      return false;
  }
}

bool is_migrating(const Group& group) {
  return group.state == State::kPreparingRebalance || has_classic(group.consumers);
}

bool read_group(ByteReader& in, std::string& name, Group& group, std::uint16_t version) {
  name = in.text();
  group.state = static_cast<State>(in.fixed<std::uint8_t>());
  group.generation = in.fixed<std::int32_t>();
  group.protocol_type = in.text();
  group.protocol_name = in.text();
  group.leader = in.text();
  group.empty_ms = in.fixed<std::int64_t>();
  if (!read_members(in, group.members)) return false;
  if (version >= kConsumersVersion) {
    if (!read_consumers(in, group.consumers, version >= kMigrationVersion)) return false;
    group.topics_version = in.fixed<std::uint64_t>();
  }
  if (version < kMigrationVersion && is_migrating(group)) return false;
  return read_offsets(in, group.offsets, version >= kConsumersVersion) && is_sound(group);
}

}  // namespace

Slice Groups::snapshot() const {
  std::uint16_t version = !staged_.empty()           ? kConsumersVersion
                          : transactions_.is_empty() ? kPlainVersion
                                                     : kTransactionsVersion;
  for (const auto& [name, group] : groups_) {
    if (!group.consumers.empty()) version = std::max(version, kConsumersVersion);
    if (is_migrating(group)) version = kMigrationVersion;
  }
  ByteWriter out = begin_saved_state(kMagic, version);
  out.fixed(applied_.value);
  out.fixed(started_term_.value);
  out.fixed(static_cast<std::uint32_t>(groups_.size()));
  // When an offset was sent matters to what was staged before.
  std::optional<Index> oldest_staged;
  if (version >= kConsumersVersion) oldest_staged = applied_;
  for (const auto& [producer, groups] : staged_)
    for (const auto& [name, offsets] : groups)
      for (const auto& [partition, committed] : offsets)
        oldest_staged = std::min(*oldest_staged, committed.sent);
  for (const auto& [name, group] : groups_) write_group(out, name, group, version, oldest_staged);
  if (version >= kTransactionsVersion) write_transactions(out, version);
  return end_saved_state(std::move(out));
}

Result<void, RestoreError> Groups::restore(Bytes snapshot) {
  auto saved = open_saved_state(snapshot, kMagic, kMigrationVersion);
  if (!saved) return unexpected(saved.error());
  Groups restored;
  if (!restored.read_state(saved->in, saved->version)) return unexpected(RestoreError::kDamaged);
  *this = std::move(restored);
  return {};
}

void Groups::write_transactions(ByteWriter& out, std::uint16_t version) const {
  transactions_.write(out);
  out.fixed(static_cast<std::uint32_t>(staged_.size()));
  for (const auto& [producer, staged] : staged_) {
    out.fixed(producer.value);
    out.fixed(static_cast<std::uint32_t>(staged.size()));
    for (const auto& [name, offsets] : staged) {
      out.text(name);
      write_offsets(out, offsets, version >= kConsumersVersion ? std::optional(Index(0)) : std::nullopt);
    }
  }
}

bool Groups::read_transactions(ByteReader& in, std::uint16_t version) {
  if (!transactions_.read(in)) return false;
  const std::size_t producers = in.count(8 + 4);
  for (std::size_t i = 0; i < producers && in.ok(); ++i) {
    const ProducerId producer(in.fixed<std::int64_t>());
    const auto* newest = transactions_.find(producer);
    if (newest == nullptr || !newest->is_open || staged_.contains(producer)) return false;
    const std::size_t groups = in.count(4 + 4);
    for (std::size_t g = 0; g < groups && in.ok(); ++g) {
      std::string group = in.text();
      Offsets offsets;
      if (!read_offsets(in, offsets, version >= kConsumersVersion)) return false;
      bytes_ += group.size() + sizeof(std::pair<std::string, Offsets>);
      for (const auto& [partition, committed] : offsets) bytes_ += bytes_of(partition, committed);
      if (!staged_[producer].emplace(std::move(group), std::move(offsets)).second) return false;
    }
  }
  return in.ok();
}

bool Groups::read_state(ByteReader& in, std::uint16_t version) {
  applied_ = Index(in.fixed<std::uint64_t>());
  started_term_ = Term(in.fixed<std::uint64_t>());
  const std::size_t count = in.count(kGroupBytesMin);
  for (std::size_t i = 0; i < count && in.ok(); ++i) {
    std::string name;
    Group group;
    if (!read_group(in, name, group, version)) return false;
    bytes_ += name.size() + group.bytes();
    for (const auto& [partition, committed] : group.offsets) has_one_more(partition.topic);
    if (!groups_.emplace(std::move(name), std::move(group)).second) return false;
  }
  if (version >= kTransactionsVersion && !read_transactions(in, version)) return false;
  return in.at_end();
}

}  // namespace kontiki::group
