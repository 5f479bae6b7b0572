#include "kafka_client/jobs/later_steps.h"

#include "kafka_client/jobs/job_batch_fields.h"

#include <algorithm>
#include <optional>

namespace kontiki::kafka_client {
namespace {

constexpr std::size_t kNotedBatchBytes = 200;
constexpr std::size_t kNotedLetterBytes = 48;

std::string_view header_of_letter(const records::RecordView& record, std::string_view wanted) {
  std::string_view found;
  for (const auto& [name, value] : record.headers)
    if (name == wanted) found = value.value_or("");
  return found;
}

}  // namespace

bool LaterSteps::concerns(const records::RecordView& record, const kafka::DeadLetter& letter) {
  return !letter.topic.empty() && letter.group == letter.topic && letter.first_topic.empty() &&
         letter.offset >= 0 && !batch_fields_in(record.headers).is_empty();
}

LaterSteps::Batches::iterator LaterSteps::find_or_add(std::string_view name) {
  if (const auto known = batches_.find(name); known != batches_.end()) return known;
  has_further_batches_ = true;
  bytes_ += kNotedBatchBytes + name.size();
  return batches_.emplace(name, Batch()).first;
}

void LaterSteps::note_on_failure(Batch& batch, const records::RecordView& record, std::int64_t job) {
  const std::string_view text = header_of_letter(record, kOnFailureHeader);
  if (text.empty() || job <= batch.carrier) return;
  bytes_ = bytes_ + text.size() - batch.on_failure.size();
  batch.on_failure = text;
  batch.carrier = job;
}

void LaterSteps::note_chosen(const records::RecordView& record, const kafka::DeadLetter& letter) {
  if (chosen_jobs_.empty()) first_letter_ = {record.partition, record.offset};
  if (chosen_jobs_.insert(letter.offset).second) bytes_ += kNotedLetterBytes;
  const JobBatchFields fields = batch_fields_in(record.headers);
  if (!fields.batch) return;
  auto& [name, batch] = *find_or_add(*fields.batch);
  batch.newest_chosen = std::max(batch.newest_chosen, letter.offset);
  note_on_failure(batch, record, letter.offset);
  if (!fields.after || letter.reason != kReasonOfDeadFollower) return;
  find_or_add(*fields.after)
      ->second.chosen_followers.push_back({record.partition, record.offset, letter.offset, &name});
  bytes_ += kNotedLetterBytes;
}

void LaterSteps::note_open(const records::RecordView& record, const kafka::DeadLetter& letter,
                           bool is_dry_run) {
  const JobBatchFields fields = batch_fields_in(record.headers);
  const bool is_chosen = chosen_jobs_.contains(letter.offset);
  const auto earlier = fields.offset_in_mark(header_of_letter(record, kReturnedHeader));
  // A chosen job may have failed again already. That is a new failure, so its flow must first go on.
  if ((is_chosen && is_dry_run) || (earlier && chosen_jobs_.contains(earlier->value))) return;
  const auto followed = fields.after ? batches_.find(*fields.after) : batches_.end();
  if (followed != batches_.end() && !is_chosen && letter.reason == kReasonOfDeadFollower) {
    const std::string* own = fields.batch ? &find_or_add(*fields.batch)->first : nullptr;
    followed->second.followers.push_back({record.partition, record.offset, letter.offset, own});
    open_bytes_ += kNotedLetterBytes;
  }
  const auto joined = fields.batch ? batches_.find(*fields.batch) : batches_.end();
  if (joined == batches_.end()) return;
  joined->second.dead_members.push_back(letter.offset);
  open_bytes_ += sizeof(letter.offset);
  note_on_failure(joined->second, record, letter.offset);
}

bool LaterSteps::begin_further_pass() {
  if (!std::exchange(has_further_batches_, false) || batches_.empty()) return false;
  for (auto& [name, batch] : batches_) {
    batch.dead_members.clear();
    batch.followers.clear();
  }
  open_bytes_ = 0;
  return true;
}

std::set<std::string> LaterSteps::batches() const {
  std::set<std::string> names;
  for (const auto& [name, batch] : batches_) names.insert(name);
  return names;
}

// A batch goes on once no dead member is left. Its followers would die again otherwise.
LaterSteps::Plan LaterSteps::plan(const std::map<std::string, std::int64_t>& first_members) const {
  const auto is_in = [&first_members](const std::string& name, std::int64_t job) {
    const auto first = first_members.find(name);
    return first != first_members.end() && job >= first->second;
  };
  const auto is_member = [&is_in](const Follower& one) {
    return one.batch != nullptr && is_in(*one.batch, one.job);
  };
  std::map<const std::string*, std::int64_t> dead_counts;
  std::set<const std::string*> with_returned_member;
  for (const auto& entry : batches_) {
    const std::string& name = entry.first;
    dead_counts[&name] +=
        std::ranges::count_if(entry.second.dead_members, [&](std::int64_t job) { return is_in(name, job); });
    if (is_in(name, entry.second.newest_chosen)) with_returned_member.insert(&name);
    for (const Follower& follower : entry.second.chosen_followers)
      if (is_member(follower)) ++dead_counts[follower.batch];
  }
  std::vector<const std::string*> going_on;
  for (const auto& [name, dead] : dead_counts)
    if (dead == 0) going_on.push_back(name);
  const auto revive = [&](const Follower& follower) {
    if (!is_member(follower)) return;
    with_returned_member.insert(follower.batch);
    if (--dead_counts[follower.batch] == 0) going_on.push_back(follower.batch);
  };
  Plan found;
  while (!going_on.empty()) {
    const std::string& name = *going_on.back();
    going_on.pop_back();
    const Batch& batch = batches_.at(name);
    for (const Follower& follower : batch.chosen_followers) revive(follower);
    if (!with_returned_member.contains(&name)) continue;
    if (is_in(name, batch.carrier)) found.on_failure.push_back({name, batch.on_failure});
    for (const Follower& follower : batch.followers) {
      const bool is_of_earlier_run =
          follower.batch != nullptr && !is_member(follower) && !is_in(name, follower.job);
      if (is_of_earlier_run) continue;
      found.letters.emplace_back(follower.partition, follower.offset);
      revive(follower);
    }
  }
  // A chosen member's batch may be forgotten, or have begun anew. The broker then keeps its followers, and says why.
  for (const auto& [name, batch] : batches_)
    if (batch.newest_chosen >= 0 && !is_in(name, batch.newest_chosen))
      for (const Follower& follower : batch.followers)
        if (!is_in(name, follower.job)) found.letters.emplace_back(follower.partition, follower.offset);
  std::ranges::sort(found.letters);
  found.letters.erase(std::ranges::unique(found.letters).begin(), found.letters.end());
  return found;
}

}  // namespace kontiki::kafka_client
