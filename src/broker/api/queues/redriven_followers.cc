#include "broker/api/queues/redriven_followers.h"

#include "base/printable.h"
#include "broker/api/queues/redriven_job.h"
#include "broker/replicas/log_walk.h"
#include "broker/replicas/partition_host.h"
#include "kafka/job_headers.h"
#include "model/job_batch_headers.h"

#include <fmt/format.h>

#include <optional>
#include <string_view>

namespace kontiki::broker {
namespace {

// The headers mean nothing to a subscription, and in a queue that takes the letters of another.
std::optional<std::string_view> batch_followed_by(const kafka::DeadLetter& letter,
                                                  const RecordBatchView::Record& content) {
  const bool is_own = (letter.group.empty() || letter.group == letter.topic) && letter.first_topic.empty() &&
                      !(letter.is_pointer && kafka::is_letter_of_other_topic(content, letter.topic));
  return is_own ? JobBatchFields::of(content).after : std::nullopt;
}

bool returns_to_its_queue(const kafka::DeadLetter& letter, const metadata::Topic& target) {
  return headers_after_redrive(letter, target.name) != LetterHeaders::kNone;
}

}  // namespace

void serve(ShardContext& at, const FollowedJobBatchesCall& call, CallDone<FollowedJobBatchesCall> done) {
  auto look = [jobs = call.jobs, answer = std::move(done)](PartitionHost* host) mutable {
    if (host == nullptr) return answer(unexpected(CallStatus::kNotLeader));
    const partition::JobBatches& batches = host->partition().batches();
    FollowedJobBatchesCall::Answer found;
    for (const Offset job : jobs) {
      const auto follower = batches.followers().state_of(job);
      found.names.push_back(follower ? batches.all().at(follower->batch).name : std::string());
    }
    answer(std::move(found));
  };
  with_confirmed_lead(at, call.partition, std::move(look));
}

bool RedrivenFollowers::needs_answer(const kafka::DeadLetter& letter, const RecordBatchView::Record& content,
                                     const metadata::Topic& target) const {
  return batch_followed_by(letter, content) && returns_to_its_queue(letter, target) &&
         (queue_ != target.id || !followed_.contains(earlier_offset(letter, target)));
}

void RedrivenFollowers::ask(ShardContext& shard, const metadata::Topic& queue, std::vector<Offset> jobs,
                            std::move_only_function<void(Uuid, std::map<Offset, std::string>)> done) {
  // A queue with batches has one partition.
  FollowedJobBatchesCall call{queue.partitions.front().log_id, jobs};
  ask_leader(shard, std::move(call),
             [id = queue.id, asked = std::move(jobs),
              then = std::move(done)](CallResult<FollowedJobBatchesCall> answer) mutable {
               std::map<Offset, std::string> followed;
               if (answer && answer->names.size() == asked.size())
                 for (std::size_t i = 0; i < asked.size(); ++i)
                   followed[asked[i]] = std::move(answer->names[i]);
               then(id, std::move(followed));
             });
}

void RedrivenFollowers::take_answer(Uuid queue, std::map<Offset, std::string> followed) {
  queue_ = queue;
  followed_ = std::move(followed);
}

std::string RedrivenFollowers::objection(const kafka::DeadLetter& letter,
                                         const RecordBatchView::Record& content,
                                         const metadata::Topic& target) const {
  const auto after = batch_followed_by(letter, content);
  if (!after) return {};
  const std::string batch = printable(*after);
  if (!returns_to_its_queue(letter, target))
    return fmt::format(
        "it follows the batch '{}', and would not wait for that in the queue '{}'; send it back to its own queue",
        batch, target.name);
  const auto known = queue_ == target.id ? followed_.find(earlier_offset(letter, target)) : followed_.end();
  if (known == followed_.end() || known->second == *after) return {};
  return fmt::format(
      "it follows the batch '{}', which the queue '{}' has forgotten or begun anew; add the job again, and drop "
      "its letter",
      batch, target.name);
}

}  // namespace kontiki::broker
