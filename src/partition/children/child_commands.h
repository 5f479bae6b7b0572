// The commands of a partition's log for child jobs and for the calls of their parents. Values.
// Design: docs/design/steps.md. Encoding: docs/format/child-jobs.md.
#pragma once

#include "base/slice.h"
#include "model/child_jobs.h"
#include "model/job_step.h"
#include "share/change.h"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace kontiki::partition {

// ---- in the partition of the children ----

// These children of one call lie in this partition.
struct ChildRows {
  struct Row {
    std::uint16_t number = 0;
    Offset job{0};
    // The child's earlier steps have yet to come from its parent.
    bool awaits_steps = false;
    friend bool operator==(const Row&, const Row&) = default;
  };
  CallId call = {};
  CallOrigin origin = {};
  std::vector<Row> rows = {};
  friend bool operator==(const ChildRows&, const ChildRows&) = default;
};

// It announces the children among the next records. It counts only if they follow in the same term.
struct AnnounceChildren {
  // This is the queue's own group.
  std::string group = {};
  std::vector<ChildRows> calls = {};
  friend bool operator==(const AnnounceChildren&, const AnnounceChildren&) = default;
};

// It replaces the open children from `from` to before `to` by those of a backup or of a mirror's source.
struct ChildPage {
  std::string group = {};
  Offset from{0};
  Offset to{0};
  std::vector<ChildRows> calls = {};
  friend bool operator==(const ChildPage&, const ChildPage&) = default;
};

// It carries out the answer of a parent. Both times are in ms since 1970.
struct SettleChildren {
  // This time is never behind.
  std::int64_t at_ms = 0;
  // This time is never ahead. The calls that were settled long enough before it are forgotten.
  std::int64_t due_ms = 0;
  // These children have got their earlier steps.
  std::vector<Offset> resumed = {};
  // The queue of these calls' parents is gone. Their children are settled as soon as they end.
  std::vector<CallId> orphaned = {};
  // No parent needs these jobs any more. They are ordinary jobs from now on.
  std::vector<Offset> settled = {};
  // They finish those of them that get neither a dead letter nor a stored result.
  std::vector<share::Change> changes = {};
  friend bool operator==(const SettleChildren&, const SettleChildren&) = default;
};

// ---- in the partition of the parent ----

// A parent waits for these children.
struct Call {
  struct Child {
    // This is an index into `places`.
    std::uint16_t place = 0;
    ChildEnd end = ChildEnd::kUnfinished;
    // The call's open step has the child's earlier steps.
    bool resumes = false;
    // Only the call's open step has the child's text and steps.
    bool is_in_step = false;
    Offset offset = kNoOffset;
    friend bool operator==(const Child&, const Child&) = default;
  };
  struct Words {
    std::optional<Slice> text = {};
    Slice steps = {};
    bool starts_anew = false;

    std::size_t bytes() const { return (text ? text->size() : 0) + steps.size(); }
    friend bool operator==(const Words&, const Words&) = default;
  };

  CallId id = {};
  Offset parent{0};
  // This is the name of its step.
  std::string name = {};
  // Its timeout ends then, in ms since 1970. 0: it has none.
  std::int64_t ends_ms = 0;
  // These two go into the headers of the children.
  std::uint8_t depth = 1;
  bool holds_key = false;
  std::vector<QueuePlace> places = {};
  std::vector<Child> children = {};
  // These ended children have a text or steps that the open step does not have yet. The key is the child's number.
  std::map<std::uint16_t, Words> words = {};

  StepKey key() const { return key_of_step(StepKind::kCall, name); }
  friend bool operator==(const Call&, const Call&) = default;
};

// It opens the call, unless its parent has ended or has a call of that name.
struct OpenCall {
  // This is the queue's own group.
  std::string group = {};
  Call call = {};
  friend bool operator==(const OpenCall&, const OpenCall&) = default;
};

// It replaces the calls of the jobs from `from` to before `to` by those of a backup or of a mirror's source.
struct CallPage {
  std::string group = {};
  Offset from{0};
  Offset to{0};
  std::vector<Call> calls = {};
  friend bool operator==(const CallPage&, const CallPage&) = default;
};

struct ChildEnds {
  struct End {
    std::uint16_t number = 0;
    ChildEnd end = ChildEnd::kAccepted;
    Offset offset{0};
    Call::Words words = {};
    friend bool operator==(const End&, const End&) = default;
  };
  CallId call = {};
  std::vector<End> ends = {};
  friend bool operator==(const ChildEnds&, const ChildEnds&) = default;
};

// These children have ended. An end counts only for an open call, for a child without one, and from the child's partition.
struct EndChildren {
  QueuePlace from = {};
  std::vector<ChildEnds> calls = {};
  friend bool operator==(const EndChildren&, const EndChildren&) = default;
};

// It follows a save of the call's open step.
struct ShelveChildren {
  CallId call = {};
  // The step now has the texts and steps of these children.
  std::vector<std::uint16_t> shelved = {};
  // The step lacks the ends of these children, since a restore has cut it at another moment. They run again.
  std::vector<std::uint16_t> reopened = {};
  friend bool operator==(const ShelveChildren&, const ShelveChildren&) = default;
};

}  // namespace kontiki::partition
