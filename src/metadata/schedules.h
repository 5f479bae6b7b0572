// Schedules: the cluster's schedules, each of which adds a job to a queue at its planned times. A value; part of the
// Cluster. The queue's partition knows which times have their job. See docs/design/jobs.md.
#pragma once

#include "base/bytes_io.h"
#include "metadata/types.h"
#include "model/priority.h"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace kontiki::metadata {

inline constexpr std::size_t kSchedulesMax = 100'000;
inline constexpr std::size_t kSchedulesBytesMax = 32u << 20;   // of their texts; each shard has a copy
inline constexpr std::size_t kScheduleValueBytesMax = 32'767;  // as for any text in a body of the HTTP API
inline constexpr std::size_t kScheduleKeyBytesMax = 1024;
inline constexpr std::int64_t kScheduleTimeMsMax = std::int64_t{1} << 45;  // in the year 3084

struct Schedule {
  std::string name = {};
  Index id = {};         // of the entry that created it, so a new schedule of the same name has another
  LogId partition = {};  // of its queue; it stays when the queue gets more
  // The proposer checks these three, since apply() must not depend on a machine's tzdata.
  std::string cron = {};  // empty: it has an interval
  std::string zone = {};
  std::int64_t every_ms = 0;
  std::string value = {};
  std::int64_t created_ms = 0;  // intervals count from here
  std::int64_t since_ms = 0;    // only later times get a job: the time of the creation, or of the last resume
  bool is_paused = false;
  bool skips_unfinished = false;  // a time gets no job while the last job is unfinished
  std::string key = {};           // of its jobs; empty: its name
  Priority priority = Priority::kNormal;
  std::string creator = {};  // a user; empty: it was created without a login, or by an older version

  const std::string& key_of_jobs() const { return key.empty() ? name : key; }
  bool has_details() const { return !key.empty() || priority != Priority::kNormal || !creator.empty(); }
  friend bool operator==(const Schedule&, const Schedule&) = default;
};

// The schedule `known` after its replacement. It keeps its id, its partition, its creator and a pause. It keeps its start unless its
// times change, because frequent replacements would otherwise starve a long interval.
Schedule replaced_schedule(const Schedule& known, Schedule wanted);

// The command. A creation changes nothing if the name has this queue, these times and this value already.
struct ChangeSchedule {
  // Never renumber. kReplace creates or replaces.
  enum class Action : std::uint8_t { kCreate = 0, kDelete = 1, kPause = 2, kResume = 3, kReplace = 4 };
  Action action = Action::kCreate;
  // kCreate and kReplace: all but `id`. The others: `name` and `id`, and kResume also `since_ms`.
  Schedule schedule = {};
  // kReplace: the proposer may not change the schedule of another creator, which may be newer than its metadata.
  bool spares_others = false;

  bool needs_level_13() const { return schedule.has_details() || spares_others; }
  bool needs_level_9() const { return action == Action::kReplace || schedule.skips_unfinished; }
  friend bool operator==(const ChangeSchedule&, const ChangeSchedule&) = default;
};

class Schedules {
 public:
  const std::map<std::string, Schedule, std::less<>>& all() const { return by_name_; }
  const Schedule* find(std::string_view name) const;
  const Schedule* find(LogId partition, Index id) const;
  bool has_any_in(LogId partition) const { return names_.contains(partition); }
  std::vector<Index> ids_in(LogId partition) const;   // rising
  bool has_room_for(const Schedule& schedule) const;  // in place of one with its name

  void add(Schedule schedule);  // requires a new name and id
  void remove(const std::string& name);
  void remove_all_in(LogId partition);
  void pause(const std::string& name) { by_name_.at(name).is_paused = true; }
  void resume(const std::string& name, std::int64_t now_ms);

  void write(ByteWriter& out) const;
  bool read(ByteReader& in);  // false, and an unspecified value, on bytes that write() does not make
  // `skips_unfinished` is saved apart from the rest, since older snapshots lack it.
  std::vector<std::string> skipping() const;
  void write_skipping(ByteWriter& out) const;
  bool read_skipping(ByteReader& in);
  // So are the key, the priority and the creator.
  bool has_details() const;
  void write_details(ByteWriter& out) const;
  bool read_details(ByteReader& in);
  friend bool operator==(const Schedules&, const Schedules&) = default;

 private:
  std::map<std::string, Schedule, std::less<>> by_name_;  // bounded by kSchedulesMax and kSchedulesBytesMax

  // Derived from it.
  std::map<LogId, std::map<Index, std::string>> names_;  // Invariant: none is empty.
  std::size_t bytes_ = 0;
};

}  // namespace kontiki::metadata
