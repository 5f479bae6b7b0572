// The commands of a partition's log (EntryKind::kCommand): changes of its state that are not records. Values;
// encoded by the leader, decoded by Partition::apply on every replica.
//
// Encoding, little-endian: u8 version (1), u8 kind, then the fields of the kind; nothing after them.
// A command of an unknown version or kind is not skipped, for a replica that skips what others apply is no
// replica any more: apply() ends the process with Reason::kDataMismatch and asks for the newer program. So a
// new command may be proposed only when every member is known to understand it.
#pragma once

#include "base/slice.h"
#include "model/ids.h"
#include "model/offset_gaps.h"
#include "model/transaction.h"
#include "partition/children/child_commands.h"
#include "partition/copy_state.h"
#include "partition/job_batches/job_batch_commands.h"
#include "partition/move_commands.h"
#include "partition/scheduled_jobs.h"
#include "partition/steps/step_commands.h"
#include "partition/tier.h"
#include "partition/uniqueness.h"
#include "share/change.h"
#include "share/job_notes.h"

#include <cstdint>
#include <optional>
#include <variant>

namespace kontiki::partition {

// Raises the log start to `offset`, but not past the high watermark; never lowers it. For the DeleteRecords
// API, and below level 12 for the retention of a tiered topic.
struct DeleteRecords {
  Offset offset;
  friend bool operator==(const DeleteRecords&, const DeleteRecords&) = default;
};

// Retention raises the log start to `offset`, but not past a record that has yet to be moved. The unique ids of the records
// stay.
struct ExpireRecords {
  Offset offset;
  // The start also passes no record that a share group has not finished.
  bool keeps_unfinished = false;
  friend bool operator==(const ExpireRecords&, const ExpireRecords&) = default;
};

// One expiry round of producers; see Partition::due_command.
struct ExpireProducers {
  friend bool operator==(const ExpireProducers&, const ExpireProducers&) = default;
};

// The producer may write in this transaction; its end is a control batch.
struct BeginTransaction {
  TransactionEvent event;
  friend bool operator==(const BeginTransaction&, const BeginTransaction&) = default;
};

// These offsets before it have no messages.
struct NoteGaps {
  OffsetGaps gaps;
  friend bool operator==(const NoteGaps&, const NoteGaps&) = default;
};

// share::Change and the commands after it are proposed only once all brokers know share groups.
using Command = std::variant<DeleteRecords, ExpireProducers, BeginTransaction, share::Change, ScheduleRecords,
                             MovePlan, EndMove, CancelRecords, UniqueJobs, KeepJobsInPlace, CancelJobs,
                             FollowSource, PromoteCopy, ForgetSchedules, share::NoteJobs, NoteGaps, IdPage,
                             SkipTime, share::AdoptNotes, JoinJobBatches, JobBatchPage, ForgetJobBatches,
                             AddObject, ReplaceObjects, ExpireRecords, SaveSteps, AnnounceChildren, ChildPage,
                             SettleChildren, OpenCall, CallPage, EndChildren, ShelveChildren>;

Slice encode(const Command& command);
std::optional<Command> decode(Bytes bytes);

}  // namespace kontiki::partition
