#include "kafka_client/jobs/broken_flows.h"

#include "kafka_client/jobs/job_batch_fields.h"

#include <fmt/format.h>

#include <algorithm>

namespace kontiki::kafka_client {

void BrokenFlows::note(const kafka::DeadLetter& letter, const kafka::HeaderTexts& headers, bool is_chosen) {
  if (!is_chosen && letter.reason != kReasonOfDeadFollower) return;
  const JobBatchFields fields = batch_fields_in(headers);
  const auto name = is_chosen ? fields.batch : fields.after;
  auto& names = is_chosen ? with_chosen_members_ : with_left_followers_;
  if (name && names.size() < kNamesMax) names.insert(fmt::format("{} {}", letter.topic, *name));
}

void BrokenFlows::note_kept(std::int64_t count, const std::string& why) {
  if (kept_ == 0) why_kept_ = why;
  kept_ += count;
}

std::string BrokenFlows::kept_text() const {
  if (kept_ == 0) return {};
  if (kept_ == 1) return fmt::format("The letter of a follower stays, because {}.", why_kept_);
  return fmt::format("The letters of {} followers stay. The first stays because {}.", kept_, why_kept_);
}

std::string BrokenFlows::left_out_text(const std::string& topic) const {
  const auto has_member = [this](const std::string& batch) { return with_chosen_members_.contains(batch); };
  if (std::ranges::none_of(with_left_followers_, has_member)) return {};
  return fmt::format(
      "The later steps of a flow stay dead letters. To continue it, also redrive the reason \"{1}\": "
      "`kontiki dlq redrive {0} --reason '{1}'`.",
      topic, kReasonOfDeadFollower);
}

}  // namespace kontiki::kafka_client
