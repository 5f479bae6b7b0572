// LetterOrigins: the topic and the group from which each letter in one partition of a dead-letter topic has come. Several
// queues or subscriptions may share such a topic, and each counts only its own letters. The leader reads each open
// letter once, when somebody asks for a count.
//
// Queues owns it while this broker leads, and a reading keeps it alive. Used only on the partition's shard.
// Bounded: it reads no further letter while it has kRunsMax runs or kOriginsMax origins.
#pragma once

#include "model/ids.h"
#include "model/record_batch.h"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <string>

namespace kontiki::share {
class Window;
}

namespace kontiki::broker {

class PartitionHost;

// A part is empty if the letter's headers do not name it.
struct LetterOrigin {
  std::string topic = {};
  std::string group = {};
  friend auto operator<=>(const LetterOrigin&, const LetterOrigin&) = default;
};

class LetterOrigins {
 public:
  static constexpr std::size_t kRunsMax = 250'000;
  static constexpr std::size_t kOriginsMax = 10'000;

  explicit LetterOrigins(Offset start) : start_(start), end_(start) {}

  Offset start() const { return start_; }
  Offset end() const { return end_; }  // the letters from here on are not read yet
  bool is_full() const { return run_count_ >= kRunsMax || runs_.size() >= kOriginsMax; }

  void add(Offset offset, LetterOrigin origin);  // requires: offset >= end()
  void pass(Offset end);                         // there is no further letter below it
  void forget_below(Offset start);
  // The letters of one origin that the window has not finished. An empty group stands for all groups of the topic. The
  // window is null if no letter is done.
  std::int64_t count(const LetterOrigin& wanted, const share::Window* window) const;

 private:
  // Letters in a row that have one origin.
  struct Run {
    Offset first;
    Offset end;
    std::int64_t before = 0;  // letters in the origin's earlier runs, also in the forgotten ones
  };
  using Runs = std::deque<Run>;

  Offset start_;
  Offset end_;
  std::map<LetterOrigin, Runs> runs_;  // Invariant: none is empty, and all rise from start_ to end_.
  std::size_t run_count_ = 0;
};

// `group` records which letters of the partition are done. Both functions require that the host serves.
// It reads the letters that have arrived. `done` runs once, perhaps at once, and also after a failure.
void read_letter_origins(PartitionHost& host, const std::string& group, std::int64_t deadline_us,
                         std::move_only_function<void()> done);

struct OwnLetters {
  std::int64_t open = 0;
  std::int64_t unread = 0;  // further open letters, whose origin is not known yet
};
// A letter that names no origin belongs to the queue or group after which the topic is named.
OwnLetters count_own_letters(PartitionHost& host, const std::string& group, const LetterOrigin& wanted);

}  // namespace kontiki::broker
