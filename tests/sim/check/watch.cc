#include "sim/check/watch.h"

#include "model/record_batch.h"

#include <fmt/format.h>

namespace kontiki::sim {

void Watch::consumed(int consumer, const PartitionKey& key, const Consumed& answer) {
  const auto has_expired = [&](Offset from, Offset to) {
    return expiry.covers(key, from, to, ledger) && are_finished_jobs(key, from, to);
  };
  if (!compacts(key.topic)) judge("consumer view", view.consumed(consumer, key, answer, has_expired));
  for (const BatchFacts& batch : answer.batches) {
    // An expired batch keeps only its unfinished jobs.
    if (batch.lacks_records && whole_logs.topic(key.topic) != nullptr &&
        expiry.covers(key, batch.base, batch.end(), ledger))
      continue;
    if (!compacts(key.topic)) seen(key, batch, fmt::format("consumer {}", consumer));
    records_consumed_ += static_cast<std::uint64_t>(batch.count);
    if (answer.from_follower) records_from_followers_ += static_cast<std::uint64_t>(batch.count);
  }
}

bool Watch::are_finished_jobs(const PartitionKey& key, Offset from, Offset to) {
  if (whole_logs.topic(key.topic) == nullptr) return false;
  const auto& windows = held_jobs.state(key, whole_logs.partition(key).log).share_groups().windows();
  for (const auto& [group, window] : windows)
    for (Offset at = std::max(from, window.start()); at < to; ++at)
      if (window.part_from(at).state != share::State::kFinished) return false;
  return !windows.empty();
}

void Watch::seen(const PartitionKey& key, const BatchFacts& facts, const std::string& who) {
  judge("offset ledger", ledger.observe(key, facts, who));
  if (!facts.is_control && !facts.is_moved() && !unique.follows(key.topic) && !once.was_sent(facts.records))
    judge("exactly once", fmt::format("{}: {} saw {}, which nobody has sent", key.text(), who, facts.text()));
}

std::set<std::int64_t> Watch::shared(const PartitionKey& key, Bytes batches, const std::string& who) {
  std::set<std::int64_t> offsets;
  const auto all = all_facts_of(batches);
  if (!all) garbled(who, "records that are not batches");
  for (const BatchFacts& facts : all.value_or(std::vector<BatchFacts>())) {
    const RecordBatchView batch = *RecordBatchView::parse(batches);
    batches = batches.subspan(batch.size());
    if (batch.record_count() == facts.count) {
      seen(key, facts, who);
      for (Offset at = facts.base; at < facts.end(); ++at) offsets.insert(at.value);
      continue;
    }
    batch.for_each([&](const RecordBatchView::Record& record) {
      offsets.insert(facts.base.value + record.offset_delta);
      judge("share groups", shares.got(key, facts.base.value + record.offset_delta, record.whole));
      return true;
    });
  }
  return offsets;
}

}  // namespace kontiki::sim
