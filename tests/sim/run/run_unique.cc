// Run: a queue that stores one job for each id, and frees finished jobs at once. The share groups read it, so the checkers
// of queues also demand that each of its jobs is accepted or has a dead letter.

#include "sim/run/run.h"

namespace kontiki::sim {

bool Run::set_up_unique_queue(const std::string& letters_topic) {
  return create_queue(kUniqueTopic, 1,
                      {{"queue.enable", "true"},
                       {"queue.unique.ms", "43200000"},
                       {"queue.tries", std::to_string(kShareDeliveriesMax)},
                       {"queue.lock.ms", "3000"},
                       {"queue.backoff.ms", "0"},
                       {"queue.dead.letters", letters_topic},
                       {"message.timestamp.type", "LogAppendTime"},
                       {"retention.unfinished", "true"},
                       {"retention.bytes", "1"}},
                      share_groups());
}

void Run::begin_unique_senders(Prng& prng, SimNode& host) {
  constexpr ProducerId kNeverHandedOut{std::int64_t{1} << 50};
  watch_.unique.follow(cluster_.metadata()->topic(kUniqueTopic)->id);
  for (const ProducerId producer : {kNoProducer, kNeverHandedOut}) {
    unique_senders_.push_back(
        std::make_unique<UniqueSender>(host, bootstrap(), prng.next(), watch_, kUniqueTopic, producer));
    unique_senders_.back()->begin();
  }
}

}  // namespace kontiki::sim
