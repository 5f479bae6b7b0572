// Run: a queue that stores one job for each id, and frees finished jobs at once. The share groups read it, so the checkers
// of queues also demand that each of its jobs is accepted or has a dead letter. A second queue has tokens, and ids that
// last until their jobs finish or start.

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

bool Run::set_up_adding() {
  constexpr std::uint64_t kAddingStream = 0xadd1'7065'0b5b'70c3ULL;
  Prng prng(plan_.seed ^ kAddingStream);
  if (prng.chance(1, 2)) return true;
  const Uuid id = Uuid::random(prng);
  const bool frees_at_start = prng.chance(1, 2);
  watch_.unique.follow(id);
  watch_.whole_logs.follow(id, {.name = JobAdder::kTopic,
                                .groups = {JobAdder::kTopic},
                                .keeps_unfinished = true,
                                .segment_bytes = 8u << 10});
  adder_ =
      std::make_unique<JobAdder>(*client_nodes_.back(), bootstrap(), prng.next(), watch_, frees_at_start);
  return create_topic({.name = JobAdder::kTopic,
                       .id = id,
                       .configs = {{"queue.enable", "true"},
                                   {"queue.unique.until", frees_at_start ? "started" : "finished"},
                                   {"queue.tries", "3"},
                                   {"queue.lock.ms", "2000"},
                                   {"queue.backoff.ms", "1500"},
                                   {"queue.backoff.max.ms", "1500"},
                                   {"queue.dead.letters", ""},
                                   {"retention.ms", "-1"},
                                   {"retention.unfinished", "true"},
                                   {"retention.finished.ms", "1"}},
                       .partitions = {}},
                      1, std::min<std::size_t>(plan_.nodes, 3));
}

void Run::audit_adding(const WholeLogs::Partition& whole) {
  const bool has_wrong_clock = !plan_.are_clocks_right() || plan_.has(FaultKind::kClockAtStart);
  const bool is_exempt = watch_.exemptions.grant(Exemption::kIdWithWrongClock, has_wrong_clock);
  watch_.judge("uniqueness", judge_added_jobs(whole.log, adder_->added(), !is_exempt));
}

}  // namespace kontiki::sim
