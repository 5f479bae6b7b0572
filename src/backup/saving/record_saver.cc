#include "backup/saving/record_saver.h"

#include "backup/contents/facts_file.h"
#include "backup/contents/unfinished_file.h"
#include "backup/files/shared.h"
#include "backup/saving/saved_topics.h"
#include "backup/saving/tiered_topics.h"
#include "cli/notice.h"
#include "kafka/dead_letter.h"
#include "kafka_client/jobs/share_records.h"
#include "metadata/queues.h"
#include "metadata/settings/queue_rules.h"
#include "metadata/settings/topic_configs.h"
#include "model/message_runs.h"

#include <fmt/format.h>

#include <algorithm>
#include <thread>
#include <tuple>

namespace kontiki::backup {
namespace {

// Retention deletes the oldest records of a busy topic all the time. So a backup owes only those that have used less than
// half of it at the start. It owes all records of a partition whose leader does not tell.
void begin_topic(Session& session, TopicSaver& saver, const kafka_client::Offsets& starts,
                 const kafka_client::Offsets& ends) {
  const SavedTopic& topic = saver.topic();
  const std::vector<TopicPartition> partitions = topic.all_partitions();
  const std::int64_t retention_ms = topic.retention("retention.ms");
  const std::int64_t half_ms = wall_clock_ms() - retention_ms / 2;
  kafka_client::Offsets young;
  if (retention_ms >= 0 && half_ms >= 0 && !topic.frees_finished())
    young = session
                .wait(kafka_client::known_offsets_at(session.client(), partitions, half_ms,
                                                     kafka_client::Isolation::kUncommitted))
                .value_or(kafka_client::Offsets());
  const bool is_bounded = topic.retention("retention.bytes") >= 0;
  kafka_client::LogEnds known;
  if (is_bounded)
    known = session.wait(kafka_client::known_ends(session.client(), partitions))
                .value_or(kafka_client::LogEnds());
  for (const TopicPartition& at : partitions) {
    const std::int64_t start = starts.at(at), end = ends.at(at);
    const OffsetGaps& gaps = known.gaps_of(at);
    const std::int64_t half = (gaps.messages_in(Offset(start), Offset(end)) + 1) / 2;
    const std::int64_t by_size =
        is_bounded ? MessageRuns(gaps, Offset(start), Offset(end)).start_of_last(half).value : start;
    const std::int64_t by_age = !young.contains(at) ? start : young[at] < 0 ? end : young[at];
    saver.begin_at(at.partition, start, std::max(by_size, by_age));
  }
}

// The letters behind `since` whose jobs the saver has missed. A letter that is deleted already counts, too.
Outcome<std::size_t> count_missed_letters(Session& session, const TopicSaver& queue,
                                          const std::string& letters, const kafka_client::Offsets& since) {
  auto ranges = log_ranges(session, letters, {}, kafka_client::Isolation::kCommitted);
  if (!ranges) return unexpected(ranges.error());
  for (auto& [partition, range] : *ranges)
    if (const std::int64_t end = kafka_client::offset_in(since, {letters, partition}); end >= 0)
      range.begin = end;
  std::size_t missed = 0;
  const auto deleted = read_ranges(session, letters, *ranges, [&](const RecordView& record) {
    const kafka::DeadLetter letter = kafka::read_dead_letter(record.headers, true);
    if (letter.topic == queue.topic().name && queue.has_missed(letter.partition, letter.offset)) ++missed;
    return true;
  });
  return deleted ? missed + *deleted : deleted;
}

}  // namespace

Outcome<void> RecordSaver::begin() {
  if (auto added = add_savers(); !added) return added;
  Savers all;
  for (TopicSaver& saver : savers_) all.push_back(&saver);
  auto starts = offsets_of(all, kafka_client::kBeginning, kafka_client::Isolation::kUncommitted);
  for (const TopicSaver& saver : savers_)
    if (auto begun = starts ? begin_tiered_topic(job_, saver.topic(), *starts) : Outcome<void>{}; !begun)
      return begun;
  if (job_.tiered_bytes != 0) cli::print_notice(job_.err, "kontiki: {}\n", tiered_backup_warning(job_));
  const auto ends =
      starts ? offsets_of(all, kafka_client::kEnd, kafka_client::Isolation::kUncommitted) : starts;
  if (!ends) return unexpected(ends.error());
  for (TopicSaver& saver : savers_) begin_topic(session_, saver, *starts, *ends);
  note_unsaved_letters();
  return {};
}

Outcome<void> RecordSaver::save() {
  if (auto saved = save_job_states(); !saved) return saved;
  if (auto saved = save_in_rounds([this] { return prepare_job_topics(); }); !saved) return saved;
  // The facts come after the jobs, so that each saved job has its id, and each finished one its outcome.
  if (auto saved = save_facts(session_, job_.writer, job_.manifest); !saved) return saved;
  for (const TopicSaver& saver : savers_) check_unsaved_letters(saver);
  if (auto saved = save_other_topics(); !saved) return saved;
  for (TopicSaver& saver : savers_)
    if (auto finished = saver.finish(); !finished) return finished;
  return {};
}

Outcome<void> RecordSaver::add_savers() {
  const auto lists_waiting = session_.is_kontiki();
  if (!lists_waiting) return unexpected(lists_waiting.error());
  while (savers_.size() < job_.manifest.topics.size()) {
    SavedTopic& topic = savers_.emplace_back(job_, savers_.size()).topic();
    topic.has_only_waiting = *lists_waiting && !topic.value_of(metadata::kDeliveryTopic).empty();
  }
  return {};
}

Outcome<kafka_client::Offsets> RecordSaver::offsets_of(const Savers& savers, std::int64_t which,
                                                       kafka_client::Isolation isolation) {
  constexpr std::size_t kPartitionsOfLookup = 200;
  kafka_client::Offsets all;
  for (auto next = savers.begin(); next != savers.end();) {
    std::vector<TopicPartition> partitions;
    for (; next != savers.end() && partitions.size() < kPartitionsOfLookup; ++next)
      std::ranges::move((*next)->topic().all_partitions(), std::back_inserter(partitions));
    auto found = session_.run(kafka_client::offsets_at(session_.client(), partitions, which, isolation),
                              "look up the offsets of the topics");
    if (!found) return found;
    all.merge(*found);
  }
  return all;
}

// The user need not have access to such a topic, unless check_unsaved_letters() has to read it.
void RecordSaver::note_unsaved_letters() {
  std::set<std::string> saved;
  for (const SavedTopic& topic : job_.manifest.topics) saved.insert(topic.name);
  for (const SavedTopic& topic : job_.manifest.topics) {
    const std::string letters = topic.value_of(metadata::kQueueDeadLetters);
    if (letters.empty() || saved.contains(letters) || unsaved_letters_.contains(letters)) continue;
    kafka_client::Offsets& ends = unsaved_letters_[letters];
    if (const auto info = session_.topic(letters))
      ends = session_
                 .wait(kafka_client::known_offsets_at(session_.client(), partitions_in(*info),
                                                      kafka_client::kEnd))
                 .value_or(kafka_client::Offsets());
  }
}

// These lists are older than all ends that the rounds look up. So a job that finishes meanwhile, or a message that becomes
// due, is saved in its old place, in its new one, or in both.
Outcome<void> RecordSaver::save_job_states() {
  const auto lists_unfinished = session_.is_kontiki();
  if (!lists_unfinished) return unexpected(lists_unfinished.error());
  // The steps come first. So no saved step claims work that the backup lacks, and a job that ends meanwhile keeps its steps.
  if (auto saved = *lists_unfinished ? save_steps(session_, job_.writer, job_.manifest) : Outcome<void>{};
      !saved)
    return saved;
  const auto with_jobs_aside =
      *lists_unfinished ? save_unfinished(session_, job_.writer, job_.manifest) : std::set<std::string>{};
  if (!with_jobs_aside) return unexpected(with_jobs_aside.error());
  for (TopicSaver& saver : savers_) {
    const SavedTopic& topic = saver.topic();
    if (!topic.has_only_waiting && !with_jobs_aside->contains(topic.name)) continue;
    if (auto listed = saver.list_waiting(); !listed) return listed;
  }
  for (const SavedGroup& group : job_.manifest.groups)
    for (const auto& [at, start] : group.offsets)
      if (group.is_share) shared_.insert(at.topic);
  return {};
}

bool RecordSaver::has_jobs(const SavedTopic& topic) const {
  return topic.frees_finished() || shared_.contains(topic.name);
}

Outcome<void> RecordSaver::save_in_rounds(const std::function<Outcome<Savers>()>& prepare) {
  for (BackupRounds rounds;;) {
    const auto savers = prepare();
    if (!savers) return unexpected(savers.error());
    session_.client().forget_topics();  // they may have more partitions now
    const auto ends = offsets_of(*savers, kafka_client::kEnd, kafka_client::Isolation::kUncommitted);
    const auto stable =
        ends ? offsets_of(*savers, kafka_client::kEnd, kafka_client::Isolation::kCommitted) : ends;
    if (!stable) return unexpected(stable.error());
    std::int64_t offsets = 0;
    std::set<std::string> late;
    for (TopicSaver* saver : *savers) {
      const auto passed = saver->save_round(*ends, *stable);
      if (!passed) return unexpected(passed.error());
      offsets += *passed;
      if (saver->has_missed()) late.insert(saver->topic().name);
    }
    with_missed_.insert(late.begin(), late.end());
    const BackupRounds::Next next = rounds.after_round(offsets, !late.empty());
    if (next == BackupRounds::Next::kAgain) continue;
    for (TopicSaver* saver : *savers)
      if (auto checked = saver->check_tombstones(); !checked) return checked;
    for (const std::string& name : late)
      job_.manifest.lacks.push_back(
          {"too_slow", name,
           fmt::format(
               "the backup may lack jobs or keys, because topic '{}' removes messages faster than the backup reads them; "
               "let the backup read faster, or raise --keep of a queue or min.compaction.lag.ms of a compacted topic",
               name)});
    return {};
  }
}

// A handler may add its jobs to a new queue, or to a new partition.
Outcome<RecordSaver::Savers> RecordSaver::prepare_job_topics() {
  for (const TopicSaver& saver : savers_)
    if (const auto arrived = await_redrive(saver); !arrived) return unexpected(arrived.error());
  const auto updated = update_saved_topics(session_, job_.chosen, job_.manifest);
  if (const auto added = updated ? add_savers() : updated; !added) return unexpected(added.error());
  Savers with_jobs;
  for (TopicSaver& saver : savers_)
    if (has_jobs(saver.topic())) with_jobs.push_back(&saver);
  return with_jobs;
}

// Retention may remove a letter while its job is still on the way back. No fetch finds that job until it arrives.
Outcome<void> RecordSaver::await_redrive(const TopicSaver& letters) {
  const SavedTopic& topic = letters.topic();
  const auto was_cut = [](const auto& one) { return one.second.begin > 0; };
  if (topic.value_of(metadata::kTakesDeadLetters) != "true" || !shared_.contains(topic.name) ||
      (!letters.has_missed() && std::ranges::none_of(topic.read, was_cut)))
    return {};
  const auto is_served = session_.is_kontiki();
  if (!is_served) return unexpected(is_served.error());
  if (!*is_served) return {};
  const auto is_missing = [&](const auto& one) {
    return kafka::is_retriable(one.second.error_code) ||
           letters.has_missed(one.first.partition, one.second.moving_offset);
  };
  for (const std::int64_t since_us = session_.loop().now_us();;) {
    const auto found =
        session_.run(kafka_client::describe_share_records(session_.client(), kafka::redrive_group(topic.name),
                                                          topic.all_partitions(), 0),
                     fmt::format("look for a redrive from topic '{}'", topic.name));
    if (!found) return unexpected(found.error());
    if (std::ranges::none_of(*found, is_missing)) return {};
    if ((session_.loop().now_us() - since_us) / coro::kMillisecondUs >= job_.wait_ms) break;
    std::this_thread::sleep_for(std::chrono::milliseconds(100));
    session_.client().forget_topics();
  }
  job_.wait_ms = 0;
  const BackupLack lack{
      "redrive", topic.name,
      fmt::format(
          "the backup may lack jobs that a redrive from topic '{}' has not delivered yet; see `kontiki cluster health`, "
          "or raise --wait",
          topic.name)};
  if (std::ranges::count(job_.manifest.lacks, lack) == 0) job_.manifest.lacks.push_back(lack);
  return {};
}

void RecordSaver::check_unsaved_letters(const TopicSaver& queue) {
  const std::string& name = queue.topic().name;
  const auto letters = unsaved_letters_.find(queue.topic().value_of(metadata::kQueueDeadLetters));
  if (letters == unsaved_letters_.end() || !with_missed_.contains(name)) return;
  const auto missed = count_missed_letters(session_, queue, letters->first, letters->second);
  if (missed && *missed == 0) return;
  job_.manifest.lacks.push_back(
      {"dead_letters", name,
       missed ? fmt::format("the backup lacks up to {} of queue '{}' that failed meanwhile; add --topic {}",
                            count_of(*missed, "job"), name, letters->first)
              : fmt::format("the backup may lack jobs of queue '{}' that failed meanwhile: {}", name,
                            missed.error().message)});
}

// These come after the jobs, so that they have the messages of each job that counts as finished.
Outcome<void> RecordSaver::save_other_topics() {
  Savers others;
  for (TopicSaver& saver : savers_)
    if (!has_jobs(saver.topic())) others.push_back(&saver);
  // The shortest retention goes first, and -1 last.
  std::ranges::sort(others, {}, [](const TopicSaver* saver) {
    return std::tuple(static_cast<std::uint64_t>(saver->topic().retention("retention.bytes")),
                      static_cast<std::uint64_t>(saver->topic().retention("retention.ms")),
                      std::string_view(saver->topic().name));
  });
  for (TopicSaver* saver : others) {
    auto saved = save_in_rounds([&]() -> Outcome<Savers> {
      SavedTopic& topic = saver->topic();
      const auto info = session_.topic(topic.name);
      if (!info) return unexpected(info.error());
      topic.partitions = std::max(topic.partitions, static_cast<std::int32_t>(info->partitions.size()));
      return Savers{saver};
    });
    if (!saved) return saved;
  }
  return {};
}

}  // namespace kontiki::backup
