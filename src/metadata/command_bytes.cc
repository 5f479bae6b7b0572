// The bytes of the commands of command.h.
#include "base/command_kinds.h"
#include "metadata/command.h"
#include "metadata/fields.h"
#include "metadata/levels.h"

#include <optional>

namespace kontiki::metadata {
namespace {

constexpr std::uint8_t kVersion = 1;

// The kinds of the later forms of commands. Never renumber these, or the rows below.
constexpr std::uint8_t kRegisterNodeAmongSeeds = 10;
constexpr std::uint8_t kRegisterNodeWithExternal = 12;
constexpr std::uint8_t kSetExpectedTopicConfigs = 50;
constexpr std::uint8_t kPlacedByHand = 51;  // the kind of a command that creates partitions follows
constexpr std::uint8_t kSpreadPartition = 53;
constexpr std::uint8_t kChangeScheduleWithSkip = 57;
constexpr std::uint8_t kChangeScheduleWithDetails = 59;
constexpr std::uint8_t kMakeSpreadQueue = 80;
constexpr std::uint8_t kSelectiveMirrorChange = 62;
constexpr std::uint8_t kStopCopiedPartition = 64;

// clang-format off
using Kinds = CommandKinds<CommandBody,
    KindRow<1, SetClusterId>,
    KindRow<2, RegisterNode>,
    KindRow<3, CreateTopic>,
    KindRow<4, DeleteTopic>,
    KindRow<5, CreatePartitions>,
    KindRow<6, SetTopicConfigs>,
    KindRow<7, AllocateProducerIds>,
    KindRow<8, ReassignPartition>,
    KindRow<9, FinishReassignment>,
    KindRow<kRegisterNodeAmongSeeds, RegisterNode>,
    KindRow<11, SetUserCredentials>,
    KindRow<kRegisterNodeWithExternal, RegisterNode>,
    KindRow<13, RemoveNode>,
    KindRow<14, ChangeAcls>,
    KindRow<15, RaiseLevel>,
    KindRow<16, SetGroupConfigs>,
    KindRow<17, SetBrokerConfigs>,
    KindRow<18, HoldTopic>,
    KindRow<19, ReleaseTopics>,
    KindRow<20, MakeQueue>,
    KindRow<kMakeSpreadQueue, MakeQueue>,
    KindRow<30, SetAccessKey>,
    KindRow<45, SetQuotas>,
    KindRow<kSetExpectedTopicConfigs, SetTopicConfigs>,
    KindRow<52, MoveReplicas>,
    KindRow<kSpreadPartition, ReassignPartition>,
    KindRow<54, MarkBroker>,
    KindRow<55, KeepSeeds>,
    KindRow<56, ChangeSchedule>,
    KindRow<kChangeScheduleWithSkip, ChangeSchedule>,
    KindRow<58, ChangeSchemas>,
    KindRow<kChangeScheduleWithDetails, ChangeSchedule>,
    KindRow<60, ChangeMirror>,
    KindRow<61, ChangeCopy>,
    KindRow<kSelectiveMirrorChange, ChangeMirror>,
    KindRow<63, NoteLineage>,
    KindRow<85, NameBucket>,
    KindRow<86, ForgetTombstone>,
    KindRow<kStopCopiedPartition, ChangeCopy>>;
// clang-format on

std::uint8_t kind_of(const CommandBody& body) {
  if (const auto* joining = std::get_if<RegisterNode>(&body)) {
    if (joining->node.external) return kRegisterNodeWithExternal;
    if (!joining->seeds.empty()) return kRegisterNodeAmongSeeds;
  }
  if (const auto* queue = std::get_if<MakeQueue>(&body); queue != nullptr && queue->shards > 0)
    return kMakeSpreadQueue;
  const auto* configs = std::get_if<SetTopicConfigs>(&body);
  if (configs != nullptr && !configs->expected.empty()) return kSetExpectedTopicConfigs;
  const auto* mirror = std::get_if<ChangeMirror>(&body);
  if (mirror != nullptr && mirror->is_selective()) return kSelectiveMirrorChange;
  const auto* copy = std::get_if<ChangeCopy>(&body);
  if (copy != nullptr && copy->stop_partition >= 0) return kStopCopiedPartition;
  const auto* moved = std::get_if<ReassignPartition>(&body);
  if (moved != nullptr && !moved->is_by_hand) return kSpreadPartition;
  const auto* scheduled = std::get_if<ChangeSchedule>(&body);
  if (scheduled != nullptr && scheduled->needs_level_13()) return kChangeScheduleWithDetails;
  if (scheduled != nullptr && scheduled->needs_level_9()) return kChangeScheduleWithSkip;
  return Kinds::number_of(body);
}

struct CommandFields : MetadataFields {
  explicit CommandFields(std::uint8_t its_kind) : kind(its_kind) {}

  using MetadataFields::fields;
  void fields(auto& io, Is<SetClusterId> auto& self) const { io(self.id); }
  void fields(auto& io, Is<RaiseLevel> auto& self) const {
    io(self.level);
    io.require_known(self.level <= kLevelMax);
  }
  void fields(auto& io, Is<RegisterNode> auto& self) const {
    io(self.node);
    if (kind == kRegisterNodeWithExternal) io.present(self.node.external);
    if (kind == kRegisterNodeWithExternal || kind == kRegisterNodeAmongSeeds) io(self.seeds);
  }
  void fields(auto& io, Is<KeepSeeds> auto& self) const { io(self.addresses); }
  void fields(auto& io, Is<RemoveNode> auto& self) const { io(self.node); }
  void fields(auto& io, Is<MarkBroker> auto& self) const {
    io(self.node, self.mark);
    io.require_known(self.mark <= MarkBroker::Mark::kGone);
    io(self.is_set);
  }
  void fields(auto& io, Is<SetBrokerConfigs> auto& self) const { io(self.node, self.set, self.remove); }
  void fields(auto& io, Is<AllocateProducerIds> auto& self) const { io(self.node, self.count); }

  void fields(auto& io, Is<CreateTopic> auto& self) const {
    io(self.name, self.id, self.configs, self.partitions);
  }
  void fields(auto& io, Is<DeleteTopic> auto& self) const { io(self.id); }
  void fields(auto& io, Is<CreatePartitions> auto& self) const { io(self.id, self.existing, self.added); }
  void fields(auto& io, Is<SetTopicConfigs> auto& self) const {
    io(self.id, self.set, self.remove);
    if (kind != kSetExpectedTopicConfigs) return;
    io(self.expected);
    io.require_known(!self.expected.empty());
  }
  void fields(auto& io, Is<ReassignPartition> auto& self) const {
    io(self.id, self.partition, self.target);
    if constexpr (kIsRead<decltype(self)>) self.is_by_hand = kind != kSpreadPartition;
  }
  void fields(auto& io, Is<MoveReplicas> auto& self) const {
    io(self.id, self.partition, self.reassignments, self.expected, self.target, self.mover);
    io.require_known(self.mover <= Mover::kBalancing);
  }
  void fields(auto& io, Is<FinishReassignment> auto& self) const {
    io(self.id, self.partition, self.number, self.term);
  }

  void fields(auto& io, Is<SetUserCredentials> auto& self) const { io(self.user, self.set, self.remove); }
  void fields(auto& io, Is<SetAccessKey> auto& self) const { io(self.id, self.key); }
  void fields(auto& io, Is<ChangeAcls> auto& self) const { io(self.add, self.remove); }
  void fields(auto& io, Is<SetQuotas> auto& self) const { io(self.changes); }

  void fields(auto& io, Is<SetGroupConfigs> auto& self) const { io(self.group, self.set, self.remove); }
  void fields(auto& io, Is<HoldTopic> auto& self) const { io(self.group, self.id, self.now_ms); }
  void fields(auto& io, Is<ReleaseTopics> auto& self) const { io(self.group, self.ids); }
  void fields(auto& io, Is<MakeQueue> auto& self) const {
    io(self.created, self.changed, self.holds);
    if (kind != kMakeSpreadQueue) return;
    io(self.shards);
    io.require(self.shards > 0);
  }
  void fields(auto& io, Is<MakeQueue::Hold> auto& self) const { io(self.group, self.id); }
  void fields(auto& io, Is<ChangeSchedule> auto& self) const {
    io(self.action);
    io.require_known(self.action <= ChangeSchedule::Action::kReplace);
    io(self.schedule);
    const bool has_details = kind == kChangeScheduleWithDetails;
    if (kind == kChangeScheduleWithSkip || has_details) io(self.schedule.skips_unfinished);
    if (has_details) io(self.schedule.key, self.schedule.priority, self.schedule.creator, self.spares_others);
    io.require_known(has_details ? self.needs_level_13()
                                 : self.needs_level_9() == (kind == kChangeScheduleWithSkip));
  }

  void fields(auto& io, Is<ChangeMirror> auto& self) const {
    io(self.step, self.name, self.id, self.from, self.topics, self.secret, self.source_cluster_id,
       self.bytes_per_second, self.now_ms, self.attempt, self.refusal);
    io.require_known(self.step >= ChangeMirror::Step::kCreate &&
                     self.step <= ChangeMirror::Step::kRefusePromotion);
    if (kind != kSelectiveMirrorChange) return;
    io(self.exclude, self.only, self.promoted, self.copies_schemas);
    io.require(self.is_selective());
  }
  void fields(auto& io, Is<NameBucket> auto& self) const { io(self.address); }
  void fields(auto& io, Is<ForgetTombstone> auto& self) const { io(self.id); }
  void fields(auto& io, Is<NoteLineage> auto& self) const { io(self.id, self.earlier_ids); }
  void fields(auto& io, Is<ChangeCopy> auto& self) const {
    io(self.mirror, self.id, self.name, self.source_id, self.existing, self.added, self.set, self.remove,
       self.stop, self.stop_reason);
    if (kind != kStopCopiedPartition) return;
    io(self.stop_partition);
    io.require(self.stop_partition >= 0);
  }

  std::uint8_t kind;
};

// Null for a command that creates no partitions.
template <class Body>
auto* by_hand_flag(Body& body) {
  auto* topic = std::get_if<CreateTopic>(&body);
  if (auto* queue = std::get_if<MakeQueue>(&body); queue != nullptr && !queue->created.empty())
    topic = &queue->created.front();
  auto* grown = std::get_if<CreatePartitions>(&body);
  if (grown != nullptr) return &grown->is_by_hand;
  return topic == nullptr ? nullptr : &topic->is_by_hand;
}

Result<CommandBody, DecodeError> read_body(ByteReader& in, std::uint8_t kind, bool is_by_hand) {
  std::optional<CommandBody> body = Kinds::blank(kind);
  if (!body) return unexpected(DecodeError::kNewer);
  FieldReader reader(in, CommandFields(kind));
  if (is_by_hand)
    reader.require_known(by_hand_flag(*body) != nullptr || std::holds_alternative<MakeQueue>(*body));
  reader(*body);
  if (is_by_hand) {
    bool* flag = by_hand_flag(*body);
    reader.require_known(flag != nullptr);
    if (flag != nullptr) *flag = true;
  }
  if (!in.at_end()) return unexpected(reader.is_newer() ? DecodeError::kNewer : DecodeError::kDamaged);
  return std::move(*body);
}

}  // namespace

Slice encode(const Command& command) {
  const std::uint8_t kind = kind_of(command.body);
  ByteWriter out;
  if (const bool* is_by_hand = by_hand_flag(command.body); is_by_hand != nullptr && *is_by_hand)
    write_fields(out, CommandFields(kind), kVersion, kPlacedByHand, command.token, kind, command.body);
  else
    write_fields(out, CommandFields(kind), kVersion, kind, command.token, command.body);
  return out.take();
}

Result<Command, DecodeError> decode(Bytes bytes) {
  ByteReader in(bytes);
  const auto version = in.fixed<std::uint8_t>();
  if (version == 0) return unexpected(DecodeError::kDamaged);
  if (version > kVersion) return unexpected(DecodeError::kNewer);
  const auto kind = in.fixed<std::uint8_t>();
  const Uuid token = in.uuid();
  const bool is_by_hand = kind == kPlacedByHand;
  const std::uint8_t body_kind = is_by_hand ? in.fixed<std::uint8_t>() : kind;
  if (!in.ok() || kind == 0) return unexpected(DecodeError::kDamaged);
  auto body = read_body(in, body_kind, is_by_hand);
  if (!body) return unexpected(body.error());
  return Command{token, std::move(*body)};
}

}  // namespace kontiki::metadata
