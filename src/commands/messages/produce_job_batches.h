// The flags --batch, --after and --when of `kontiki produce`, and its checks of members and followers.
#pragma once

#include "commands/messages/produce_options.h"
#include "commands/terminal/shared.h"

#include <optional>
#include <set>
#include <string>

namespace kontiki::commands {

void add_batch_flags(const cli::Syntax& command, ProduceOptions& options);

// Returns true if the input may have members or followers, and the topic is a queue with batches. It fails if the flags
// are wrong, or if the topic would not obey them.
Outcome<bool> goes_to_batches(Io& io, const ProduceOptions& options);

// These two return a sentence about a wrong line. The first takes the record without the headers of the flags.
std::optional<std::string> conflict_with_batch_flags(const RecordView& line, const ProduceOptions& options);
std::optional<std::string> mistake_in_batch_fields(const RecordView& record);
std::string lacks_batches_text(const std::string& topic);

// The batches that the jobs of the input follow.
class FollowedJobBatches {
 public:
  void note(const RecordView& record);
  // Call it once all jobs are stored.
  void warn_of_empty_ones(Io& io, Session& session, const std::string& queue) const;

 private:
  // A queue has no more batches. Further names get no warning.
  static constexpr std::size_t kNamesMax = 100'000;
  std::set<std::string> names_;
};

}  // namespace kontiki::commands
