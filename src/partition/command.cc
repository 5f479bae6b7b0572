#include "partition/command.h"

#include "base/command_kinds.h"
#include "base/fields.h"
#include "partition/children/child_fields.h"
#include "partition/job_batches/job_batch_fields.h"

namespace kontiki::partition {
namespace {

constexpr std::uint8_t kCommandVersion = 1;

// The second forms of four commands.
constexpr std::uint8_t kPlanRedrive = 8;
constexpr std::uint8_t kChangeWithTaker = 13;
constexpr std::uint8_t kMoreUniqueJobs = 21;
constexpr std::uint8_t kPromoteCopyWithCut = 49;

// Never renumber.
using Kinds = CommandKinds<Command,                                    //
                           KindRow<1, DeleteRecords>,                  //
                           KindRow<2, ExpireProducers>,                //
                           KindRow<3, BeginTransaction>,               //
                           KindRow<4, share::Change>,                  //
                           KindRow<5, ScheduleRecords>,                //
                           KindRow<6, MovePlan>,                       //
                           KindRow<7, EndMove>,                        //
                           KindRow<kPlanRedrive, MovePlan>,            //
                           KindRow<9, CancelRecords>,                  //
                           KindRow<10, KeepJobsInPlace>,               //
                           KindRow<11, CancelJobs>,                    //
                           KindRow<12, ExpireRecords>,                 //
                           KindRow<kChangeWithTaker, share::Change>,   //
                           KindRow<20, UniqueJobs>,                    //
                           KindRow<kMoreUniqueJobs, UniqueJobs>,       //
                           KindRow<22, IdPage>,                        //
                           KindRow<30, ForgetSchedules>,               //
                           KindRow<31, SkipTime>,                      //
                           KindRow<40, FollowSource>,                  //
                           KindRow<41, PromoteCopy>,                   //
                           KindRow<42, share::NoteJobs>,               //
                           KindRow<kPromoteCopyWithCut, PromoteCopy>,  //
                           KindRow<50, NoteGaps>,                      //
                           KindRow<60, share::AdoptNotes>,             //
                           KindRow<70, JoinJobBatches>,                //
                           KindRow<71, JobBatchPage>,                  //
                           KindRow<72, ForgetJobBatches>,              //
                           KindRow<80, AddObject>,                     //
                           KindRow<81, ReplaceObjects>,                //
                           KindRow<90, SaveSteps>,                     //
                           KindRow<100, AnnounceChildren>,             //
                           KindRow<101, ChildPage>,                    //
                           KindRow<102, SettleChildren>,               //
                           KindRow<103, OpenCall>,                     //
                           KindRow<104, CallPage>,                     //
                           KindRow<105, EndChildren>,                  //
                           KindRow<106, ShelveChildren>>;

std::uint8_t kind_of_command(const Command& command) {
  if (const auto* change = std::get_if<share::Change>(&command); change && change->lock.stated_taker)
    return kChangeWithTaker;
  if (const auto* plan = std::get_if<MovePlan>(&command); plan && plan->is_redrive()) return kPlanRedrive;
  if (const auto* jobs = std::get_if<UniqueJobs>(&command); jobs && jobs->has_more()) return kMoreUniqueJobs;
  if (const auto* copy = std::get_if<PromoteCopy>(&command); copy && copy->notes_cut)
    return kPromoteCopyWithCut;
  return Kinds::number_of(command);
}

template <PlanForm kForm>
void plan_fields(auto& io, auto& self) {
  io.by(
      self, [](ByteWriter& out, const MovePlan& plan) { write(out, plan, kForm); },
      [](ByteReader& in, MovePlan& plan) { return read(in, plan, kForm); });
}

template <bool kHasMore>
bool read_unique_jobs(ByteReader& in, UniqueJobs& jobs) {
  return read(in, jobs, kHasMore);
}

template <class Format, class Value>
void write_in_format(ByteWriter& out, const Value& command) {
  write_fields(out, Format{}, command);
}

template <class Format, class Value>
bool read_in_format(ByteReader& in, Value& command) {
  return read_fields(in, Format{}, command);
}

struct CommandFields {
  void fields(auto& io, Is<DeleteRecords> auto& self) const { io(self.offset); }
  void fields(auto& io, Is<ExpireRecords> auto& self) const { io(self.offset, self.keeps_unfinished); }
  void fields(auto& io, Is<AddObject> auto& self) const { io(self.row); }
  void fields(auto& io, Is<ReplaceObjects> auto& self) const { io(self.end, self.rows); }
  void fields(auto&, Is<ExpireProducers> auto&) const {}
  void fields(auto& io, Is<BeginTransaction> auto& self) const {
    io.by(self.event, write_event, read_event);
    io.require(self.event.is_begin());
  }
  void fields(auto& io, Is<share::Change> auto& self) const {
    io.by(self, share::write, share::read);
    if (kind == kChangeWithTaker) io.present(self.lock.stated_taker);
  }
  void fields(auto& io, Is<Taker> auto& self) const { io.by(self, share::write, share::read); }
  void fields(auto& io, Is<ScheduleRecords> auto& self) const { io.by(self, write, read); }
  void fields(auto& io, Is<MovePlan> auto& self) const {
    if (kind != kPlanRedrive) return plan_fields<PlanForm::kShort>(io, self);
    plan_fields<PlanForm::kLong>(io, self);
    io.require(self.is_redrive());
  }
  void fields(auto& io, Is<EndMove> auto& self) const { io(self.number); }
  void fields(auto& io, Is<CancelRecords> auto& self) const { io.by(self, write, read); }
  void fields(auto&, Is<KeepJobsInPlace> auto&) const {}
  void fields(auto& io, Is<CancelJobs> auto& self) const { io.by(self, write, read); }
  void fields(auto& io, Is<UniqueJobs> auto& self) const {
    io.by(self, write, kind == kMoreUniqueJobs ? &read_unique_jobs<true> : &read_unique_jobs<false>);
  }
  void fields(auto& io, Is<ForgetSchedules> auto& self) const { io.by(self, write, read); }
  void fields(auto& io, Is<SkipTime> auto& self) const { io.by(self, write, read); }
  void fields(auto& io, Is<FollowSource> auto& self) const { io(self.start, self.epoch); }
  void fields(auto&, Is<PromoteCopy> auto& self) const {
    if constexpr (kIsRead<decltype(self)>) self.notes_cut = kind == kPromoteCopyWithCut;
  }
  void fields(auto& io, Is<share::NoteJobs> auto& self) const { io.by(self, share::write, share::read); }
  void fields(auto& io, Is<SaveSteps> auto& self) const { io.by(self, write, read); }
  void fields(auto& io, Is<NoteGaps> auto& self) const { io(self.gaps); }
  void fields(auto& io, Is<share::AdoptNotes> auto& self) const { io.by(self, share::write, share::read); }
  template <class Self>
    requires Is<Self, JoinJobBatches> || Is<Self, JobBatchPage> || Is<Self, ForgetJobBatches>
  void fields(auto& io, Self& self) const {
    io.by(self, write_in_format<StoredJobBatchFields>, read_in_format<StoredJobBatchFields>);
  }
  template <class Self>
    requires Is<Self, AnnounceChildren> || Is<Self, ChildPage> || Is<Self, SettleChildren> ||
             Is<Self, OpenCall> || Is<Self, CallPage> || Is<Self, EndChildren> || Is<Self, ShelveChildren>
  void fields(auto& io, Self& self) const {
    io.by(self, write_in_format<StoredChildFields>, read_in_format<StoredChildFields>);
  }

  std::uint8_t kind = 0;
};

}  // namespace

Slice encode(const Command& command) {
  ByteWriter out;
  const std::uint8_t kind = kind_of_command(command);
  write_fields(out, CommandFields{kind}, kCommandVersion, kind, command);
  return out.take();
}

std::optional<Command> decode(Bytes bytes) {
  ByteReader in(bytes);
  if (in.fixed<std::uint8_t>() != kCommandVersion) return std::nullopt;
  const auto kind = in.fixed<std::uint8_t>();
  std::optional<Command> command = Kinds::blank(kind);
  if (!command || !read_fields(in, CommandFields{kind}, *command) || !in.at_end()) return std::nullopt;
  return command;
}

}  // namespace kontiki::partition
