// The peer calls between the partition of a parent and the partition of its children. Each is safe to repeat.
// They need feature level 13, as calls do. See docs/design/steps.md.
#pragma once

#include "broker/cluster/peer_call.h"
#include "metadata/cluster.h"
#include "partition/children/child_commands.h"

#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

namespace kontiki::broker {

class PartitionHost;

void write_child_ends(ByteWriter& out, const partition::EndChildren& ends);
bool read_child_ends(ByteReader& in, partition::EndChildren& ends);

// It goes to the parents' leader, who commits the ends before it answers.
struct ReportChildrenCall {
  static constexpr PeerCall kKind = PeerCall::kReportChildren;
  struct Answer {
    // These calls of the report are not open.
    std::vector<CallId> closed = {};
    static void fields(auto& io, auto& self) { io(self.closed); }
  };
  LogId partition = {};
  partition::EndChildren ends = {};
  // These calls have unfinished children.
  std::vector<CallId> asked = {};
  static void fields(auto& io, auto& self) {
    io(self.partition);
    io.by(self.ends, write_child_ends, read_child_ends);
    io(self.asked);
  }
};
void serve(ShardContext& at, ReportChildrenCall call, CallDone<ReportChildrenCall> done);

// It goes to the children's leader.
struct CheckChildrenCall {
  static constexpr PeerCall kKind = PeerCall::kCheckChildren;
  struct Answer {
    // The partition lacks an awaited child of each of these calls.
    std::vector<CallId> incomplete = {};
    static void fields(auto& io, auto& self) { io(self.incomplete); }
  };
  LogId partition = {};
  // The leader reports these calls at once, and so learns that they are closed.
  std::vector<CallId> closed = {};
  // These are the numbers of the unfinished children of each call.
  std::vector<std::pair<CallId, std::vector<std::uint16_t>>> awaited = {};
  static void fields(auto& io, auto& self) { io(self.partition, self.closed, self.awaited); }
};
void serve(ShardContext& at, CheckChildrenCall call, CallDone<CheckChildrenCall> done);

// It goes to the parent's leader, for the steps with which children have failed before a redrive.
struct ResumeChildrenCall {
  static constexpr PeerCall kKind = PeerCall::kResumeChildren;
  struct Answer {
    bool is_closed = false;
    // An open call has these for each number. They are empty where the parent lacks them, or awaits no such child from there.
    std::vector<Slice> steps = {};
    static void fields(auto& io, auto& self) { io(self.is_closed, self.steps); }
  };
  LogId partition = {};
  QueuePlace from = {};
  CallId call = {};
  // They rise.
  std::vector<std::uint16_t> numbers = {};
  static void fields(auto& io, auto& self) {
    io(self.partition, self.from.queue, self.from.partition, self.call, self.numbers);
  }
  bool is_valid() const;
};
void serve(ShardContext& at, ResumeChildrenCall call, CallDone<ResumeChildrenCall> done);

// None: the topic or its partition is missing, or the topic is no queue or is a mirror's copy.
std::optional<LogId> log_of_queue(const metadata::Cluster& cluster, const QueuePlace& place);

// It is false in a mirror's copy and during a restore, whose state is not complete yet.
bool tends_child_jobs(const PartitionHost& host);

}  // namespace kontiki::broker
