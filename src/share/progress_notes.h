// ProgressNotes: the newest progress that workers have sent for their jobs. Only a leader has it, in memory. Pure; owned by
// the Queues of a shard. Design: docs/design/jobs.md.
#pragma once

#include "model/ids.h"
#include "share/window.h"

#include <cstddef>
#include <cstdint>
#include <list>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace kontiki::share {

class ProgressNotes {
 public:
  static constexpr std::size_t kBrokerBytesMax = 16u << 20;

  struct Note {
    LogId partition;
    Offset job;
    std::string member = {};  // this and the next name the try
    std::int16_t deliveries = 0;
    std::string text = {};
  };

  // Beyond `bytes_max`, the note that was set longest ago is forgotten.
  explicit ProgressNotes(std::size_t bytes_max) : bytes_max_(bytes_max) {}

  void set(Note note);
  void forget(LogId partition, Offset first, Offset last);
  // None unless the try that has sent the note still holds the job.
  std::optional<std::string_view> find(LogId partition, const Window& window, Offset job) const;
  std::size_t bytes() const { return bytes_; }

 private:
  const std::size_t bytes_max_;
  std::list<Note> notes_;                                                 // the oldest first
  std::map<std::pair<LogId, Offset>, std::list<Note>::iterator> places_;  // Invariant: one for each note.
  std::size_t bytes_ = 0;  // Invariant: the sum of the notes, and at most bytes_max_.
};

}  // namespace kontiki::share
