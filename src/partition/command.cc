#include "partition/command.h"

#include "base/bytes_io.h"

namespace kontiki::partition {
namespace {

constexpr std::uint8_t kCommandVersion = 1;
enum class Kind : std::uint8_t {  // never renumber
  kDeleteRecords = 1,
  kExpireProducers = 2,
  kBeginTransaction = 3,
  kChangeShareGroup = 4,
  kScheduleRecords = 5,
  kPlanMove = 6,
  kEndMove = 7,
  kPlanRedrive = 8,
  kCancelRecords = 9,
  kKeepJobsInPlace = 10,
  kCancelJobs = 11,
  kUniqueJobs = 20,
  kMoreUniqueJobs = 21,
  kIdPage = 22,
  kForgetSchedules = 30,
  kSkipTime = 31,
  kFollowSource = 40,
  kPromoteCopy = 41,
  kNoteJobs = 42,
  kPromoteCopyWithCut = 49,
  kNoteGaps = 50,
  kAdoptNotes = 60,
};

void begin(ByteWriter& out, Kind kind) {
  out.fixed(kCommandVersion);
  out.fixed(static_cast<std::uint8_t>(kind));
}

}  // namespace

Slice encode(const Command& command) {
  ByteWriter out;
  if (const auto* remove = std::get_if<DeleteRecords>(&command)) {
    begin(out, Kind::kDeleteRecords);
    out.fixed(remove->offset.value);
  } else if (const auto* opened = std::get_if<BeginTransaction>(&command)) {
    begin(out, Kind::kBeginTransaction);
    write_event(out, opened->event);
  } else if (const auto* change = std::get_if<share::Change>(&command)) {
    begin(out, Kind::kChangeShareGroup);
    share::write(out, *change);
  } else if (const auto* schedule = std::get_if<ScheduleRecords>(&command)) {
    begin(out, Kind::kScheduleRecords);
    write(out, *schedule);
  } else if (const auto* plan = std::get_if<MovePlan>(&command)) {
    begin(out, plan->is_redrive() ? Kind::kPlanRedrive : Kind::kPlanMove);
    write(out, *plan, plan->is_redrive() ? PlanForm::kLong : PlanForm::kShort);
  } else if (const auto* cancel = std::get_if<CancelRecords>(&command)) {
    begin(out, Kind::kCancelRecords);
    write(out, *cancel);
  } else if (std::holds_alternative<KeepJobsInPlace>(command)) {
    begin(out, Kind::kKeepJobsInPlace);
  } else if (const auto* cancelled = std::get_if<CancelJobs>(&command)) {
    begin(out, Kind::kCancelJobs);
    write(out, *cancelled);
  } else if (const auto* note = std::get_if<share::NoteJobs>(&command)) {
    begin(out, Kind::kNoteJobs);
    share::write(out, *note);
  } else if (const auto* adopted = std::get_if<share::AdoptNotes>(&command)) {
    begin(out, Kind::kAdoptNotes);
    share::write(out, *adopted);
  } else if (const auto* jobs = std::get_if<UniqueJobs>(&command)) {
    begin(out, jobs->has_more() ? Kind::kMoreUniqueJobs : Kind::kUniqueJobs);
    write(out, *jobs);
  } else if (const auto* ids = std::get_if<IdPage>(&command)) {
    begin(out, Kind::kIdPage);
    ids->write(out);
  } else if (const auto* forget = std::get_if<ForgetSchedules>(&command)) {
    begin(out, Kind::kForgetSchedules);
    write(out, *forget);
  } else if (const auto* skip = std::get_if<SkipTime>(&command)) {
    begin(out, Kind::kSkipTime);
    write(out, *skip);
  } else if (const auto* follow = std::get_if<FollowSource>(&command)) {
    begin(out, Kind::kFollowSource);
    out.fixed(follow->start.value);
    out.fixed(follow->epoch);
  } else if (const auto* promotion = std::get_if<PromoteCopy>(&command)) {
    begin(out, promotion->notes_cut ? Kind::kPromoteCopyWithCut : Kind::kPromoteCopy);
  } else if (const auto* noted = std::get_if<NoteGaps>(&command)) {
    begin(out, Kind::kNoteGaps);
    noted->gaps.write(out);
  } else if (const auto* end = std::get_if<EndMove>(&command)) {
    begin(out, Kind::kEndMove);
    out.fixed(end->number);
  } else {
    begin(out, Kind::kExpireProducers);
  }
  return out.take();
}

std::optional<Command> decode(Bytes bytes) {
  ByteReader in(bytes);
  if (in.fixed<std::uint8_t>() != kCommandVersion) return std::nullopt;
  std::optional<Command> command;
  switch (static_cast<Kind>(in.fixed<std::uint8_t>())) {
    case Kind::kDeleteRecords:
      command = DeleteRecords{Offset(in.fixed<std::int64_t>())};
      break;
    case Kind::kExpireProducers:
      command = ExpireProducers{};
      break;
    case Kind::kBeginTransaction: {
      BeginTransaction opened;
      if (!read_event(in, opened.event) || !opened.event.is_begin()) return std::nullopt;
      command = opened;
      break;
    }
    case Kind::kChangeShareGroup: {
      share::Change change;
      if (!share::read(in, change)) return std::nullopt;
      command = std::move(change);
      break;
    }
    case Kind::kScheduleRecords:
      if (ScheduleRecords schedule; read(in, schedule)) command = std::move(schedule);
      break;
    case Kind::kPlanMove:
      if (MovePlan plan; read(in, plan, PlanForm::kShort)) command = std::move(plan);
      break;
    case Kind::kPlanRedrive:
      if (MovePlan plan; read(in, plan, PlanForm::kLong) && plan.is_redrive()) command = std::move(plan);
      break;
    case Kind::kCancelRecords:
      if (CancelRecords cancel; read(in, cancel)) command = std::move(cancel);
      break;
    case Kind::kKeepJobsInPlace:
      command = KeepJobsInPlace{};
      break;
    case Kind::kCancelJobs:
      if (CancelJobs jobs; read(in, jobs)) command = std::move(jobs);
      break;
    case Kind::kAdoptNotes:
      if (share::AdoptNotes adopted; share::read(in, adopted)) command = std::move(adopted);
      break;
    case Kind::kNoteJobs:
      if (share::NoteJobs note; share::read(in, note)) command = std::move(note);
      break;
    case Kind::kUniqueJobs:
      if (UniqueJobs jobs; read(in, jobs, false)) command = std::move(jobs);
      break;
    case Kind::kMoreUniqueJobs:
      if (UniqueJobs jobs; read(in, jobs, true)) command = std::move(jobs);
      break;
    case Kind::kIdPage:
      if (IdPage ids; ids.read(in)) command = std::move(ids);
      break;
    case Kind::kForgetSchedules:
      if (ForgetSchedules forget; read(in, forget)) command = std::move(forget);
      break;
    case Kind::kSkipTime:
      if (SkipTime skip; read(in, skip)) command = skip;
      break;
    case Kind::kFollowSource:
      command = FollowSource{Offset(in.fixed<std::int64_t>()), in.fixed<std::int32_t>()};
      break;
    case Kind::kPromoteCopyWithCut:
      command = PromoteCopy{.notes_cut = true};
      break;
    case Kind::kPromoteCopy:
      command = PromoteCopy{};
      break;
    case Kind::kNoteGaps:
      if (NoteGaps noted; noted.gaps.read(in)) command = std::move(noted);
      break;
    case Kind::kEndMove:
      command = EndMove{in.fixed<std::uint64_t>()};
      break;
  }
  return in.at_end() ? command : std::nullopt;
}

}  // namespace kontiki::partition
