#include "backup/merging/merge_plan.h"

#include "backup/contents/job_batch_facts.h"
#include "backup/contents/saved_steps.h"
#include "backup/files/shared.h"
#include "base/crc32c.h"
#include "cli/notice.h"
#include "kafka_client/mirrors/copied_state.h"
#include "kafka_client/mirrors/queue_state.h"
#include "metadata/queues.h"
#include "metadata/result_topics.h"
#include "metadata/settings/queue_restoring.h"
#include "metadata/settings/queue_rules.h"
#include "model/era.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <functional>
#include <utility>
#include <vector>

namespace kontiki::backup {
namespace {

Outcome<SavedTopic> merge_target(Session& session, const std::string& name) {
  const auto info = session.topic(name);
  if (!info) return unexpected(info.error());
  const auto settings =
      session.run(kafka_client::read_settings(session.client(), kafka_client::SettingsOf::kTopic, name),
                  fmt::format("read the settings of topic '{}'", name));
  if (!settings) return unexpected(settings.error());
  SavedTopic target;
  target.name = name;
  target.id = info->id;
  target.partitions = static_cast<std::int32_t>(info->partitions.size());
  target.settings = kafka_client::values_of(*settings);
  return target;
}

Outcome<SavedTopic> queue_for_merge(Session& session, const SavedTopic& saved) {
  if (!metadata::is_queue(saved.settings))
    return failed(
        ExitCode::kUsage,
        fmt::format("--merge takes a queue, and '{}' is none in the backup; for dead letters name their "
                    "queue, and for another topic use --as",
                    saved.name));
  if (auto required = session.run(session.client().require_kontiki("merge a backup into a queue")); !required)
    return unexpected(required.error());
  auto queue = merge_target(session, saved.name);
  if (!queue && queue.error().code == ExitCode::kNotFound)
    return failed(ExitCode::kNotFound,
                  fmt::format("the cluster has no queue '{}'; restore it without --merge", saved.name));
  if (queue &&
      (has_loading_settings(queue->settings) || queue->value_of(metadata::kQueueRestoring) == "true"))
    return failed(ExitCode::kRefused, metadata::unfinished_restore_refusal(saved.name));
  if (queue && !metadata::is_queue(queue->settings))
    return failed(
        ExitCode::kRefused,
        fmt::format("topic '{0}' is no queue in the cluster; run `kontiki queue create {0} --adopt`",
                    saved.name));
  return queue;
}

// None if the queue continues the saved one. A restored queue has another id, but has skipped the saved offsets.
Outcome<std::optional<Uuid>> id_of_earlier_queue(Session& session, const SavedTopic& saved,
                                                 const SavedTopic& queue) {
  const std::vector<std::string> names(1, queue.name);
  auto ties = session.run(kafka_client::describe_ties(session.client(), names), "describe the queue");
  if (!ties) return unexpected(ties.error());
  const auto ranges = log_ranges(session, queue.name, {0});
  if (!ranges) return unexpected(ranges.error());
  const Uuid id = saved.id.value_or(Uuid{});
  const bool has_skipped =
      ranges->at(0).end - kSkippedOffsets / 2 > (saved.ends.empty() ? 0 : saved.ends.front());
  if (queue.id == id || has_skipped || std::ranges::count((*ties)[queue.name].earlier_ids, id) > 0)
    return std::optional<Uuid>();
  return saved.id;
}

// It also reads behind an open transaction. A record that is lost to damage counts as absent.
Outcome<void> read_for_merge(Io& io, Session& session, const std::string& topic, const OffsetRanges& ranges,
                             const std::function<void(const RecordView&)>& visit) {
  Progress progress(io.err, "read");
  std::uint64_t count = 0;
  const auto take = [&](const RecordView& record) {
    visit(record);
    progress.show(++count);
    return true;
  };
  kafka_client::LostOffsets lost;
  const RangeWatch watch{lost, [](std::int32_t, OffsetRange) {}, [](Bytes, OffsetRange) {}};
  const auto read = read_ranges(session, topic, ranges, take, kafka_client::Isolation::kUncommitted, &watch);
  if (!read) return unexpected(read.error());
  return {};
}

Outcome<JobStates> read_with_states(Io& io, Session& session, const SavedTopic& topic,
                                    const std::function<void(const RecordView&, const JobStates&)>& visit) {
  const auto ranges = log_ranges(session, topic.name);
  if (!ranges) return unexpected(ranges.error());
  auto states = JobStates::of_cluster(session, topic.name,
                                      kafka_client::own_share_group(topic.name, topic.settings), *ranges);
  if (!states) return unexpected(states.error());
  const auto read = read_for_merge(io, session, topic.name, *ranges,
                                   [&](const RecordView& record) { visit(record, *states); });
  if (!read) return unexpected(read.error());
  return states;
}

// A result outlasts a purge of its job.
Outcome<void> find_stored_results(Io& io, Session& session, MergePlan& plan) {
  const SavedTopic& queue = plan.jobs.target;
  if (metadata::results_ms_of(queue.settings) == 0) return {};
  const std::string topic = metadata::results_topic(queue.name);
  const auto ranges = log_ranges(session, topic);
  if (!ranges && ranges.error().code == ExitCode::kNotFound) return {};
  if (!ranges) return unexpected(ranges.error());
  return read_for_merge(io, session, topic, *ranges, [&](const RecordView& result) {
    if (const auto job = kafka::ResultJob::parse(header_in(result, kafka::kResultJobHeader).value_or("")))
      plan.present.add_result(result, *job);
  });
}

// The letters come second, so a job that fails meanwhile is found in one of the two topics. The result is their topic.
Outcome<std::optional<SavedTopic>> find_present_jobs(Io& io, Session& session, MergePlan& plan,
                                                     JobStates& of_queue) {
  const SavedTopic& queue = plan.jobs.target;
  auto jobs = read_with_states(io, session, queue, [&](const RecordView& job, const JobStates& states) {
    plan.has_copies |= first_place_in(job, queue.name).has_value();
    if (states.unfinished(job))
      plan.present.add_unfinished(job);
    else if (states.is_accepted(job))
      plan.present.add_accepted(job);
  });
  if (!jobs) return unexpected(jobs.error());
  of_queue = std::move(*jobs);
  const std::string name = queue.value_of(metadata::kQueueDeadLetters);
  if (name.empty()) return std::optional<SavedTopic>();
  auto topic = merge_target(session, name);
  if (!topic && topic.error().code == ExitCode::kNotFound) return std::optional<SavedTopic>();
  if (!topic) return unexpected(topic.error());
  const auto letters =
      read_with_states(io, session, *topic, [&](const RecordView& record, const JobStates& states) {
        const auto letter = share_letter_in(record);
        if (letter && letter->topic == queue.name && states.unfinished(record))
          plan.present.add_open(record, *letter);
      });
  if (!letters) return unexpected(letters.error());
  return std::optional(std::move(*topic));
}

Outcome<void> plan_batches(const BackupReader& reader, const JobStates& present, MergePlan& plan) {
  if (!plan.jobs.saved.has_batches) return {};
  plan.batches = std::make_unique<MergedJobBatches>(
      plan.jobs.states, present, plan.present.batch_jobs_with_letters(), plan.present.is_made_anew());
  const SavedTopic& queue = plan.jobs.target;
  const bool has_rule = queue.value_of(metadata::kQueueBatches) == "true";
  std::int64_t line = 0;
  auto read = reader.read_records(plan.jobs.saved, [&](const RecordView& job) -> Outcome<bool> {
    ++line;
    if (batch_fields_in(job).is_empty() || !plan.jobs.states.unfinished(job)) return true;
    const bool is_new = line > plan.mark.jobs;
    if (const auto dead = plan.present.dead_follower(job)) {
      if (has_rule) plan.batches->add_dead(line, job, *dead, is_new);
    } else if (is_new && !plan.present.has_job(job)) {
      if (!has_rule)
        return failed(ExitCode::kRefused,
                      fmt::format("the backup has jobs of batches, which queue '{0}' refuses, so nothing was "
                                  "merged; run `kontiki queue alter {0} --batches`",
                                  queue.name));
      plan.batches->add_lacking(line, job);
    }
    return true;
  });
  if (read) plan.batches->seal();
  return read;
}

MergeMark mark_for_merge(const RestoreOptions& options, const Manifest& manifest, const SavedTopic& queue) {
  const MergeMark last = MergeMark::parse(queue.value_of(metadata::kQueueMerged));
  const std::int64_t backup = crc32c(as_bytes(manifest_text(manifest, nullptr)));
  return last.backup == backup && !options.merges_again ? last
                                                        : MergeMark{last.round % INT32_MAX + 1, backup};
}

}  // namespace

MergeMark MergeMark::parse(std::string_view text) {
  MergeMark mark;
  for (std::int64_t* number : {&mark.round, &mark.backup, &mark.jobs, &mark.letters}) {
    const std::string_view digits = text.substr(0, text.find('/'));
    if (std::from_chars(digits.data(), digits.data() + digits.size(), *number).ec != std::errc()) return {};
    text.remove_prefix(std::min(digits.size() + 1, text.size()));
  }
  return mark;
}

std::string MergeMark::text() const {
  return fmt::format("{}/{}/{}/{}", round, backup, jobs, letters);
}

Outcome<MergePlan> plan_merge(Io& io, Session& session, const RestoreOptions& options,
                              const BackupReader& reader, const Manifest& manifest) {
  const SavedTopic& saved = *std::ranges::find(manifest.topics, options.topics.front(), &SavedTopic::name);
  const auto queue = queue_for_merge(session, saved);
  if (!queue) return unexpected(queue.error());
  if (const auto fit = check_steps_fit(session, saved, "merged"); !fit) return unexpected(fit.error());
  const auto earlier_id = id_of_earlier_queue(session, saved, *queue);
  if (!earlier_id) return unexpected(earlier_id.error());
  auto states = JobStates::of_backup(reader, manifest, saved);
  if (!states) return unexpected(states.error());
  MergePlan plan{{saved, std::move(*states), *queue},
                 std::nullopt,
                 PresentJobs(saved.name, *earlier_id),
                 mark_for_merge(options, manifest, *queue)};
  auto steps = MergedSteps::of_backup(reader, manifest, saved, plan.jobs.states);
  if (!steps) return unexpected(steps.error());
  plan.steps = std::move(*steps);
  JobStates present;
  const auto found = find_present_jobs(io, session, plan, present);
  if (!found) return unexpected(found.error());
  if (const auto read = find_stored_results(io, session, plan); !read) return unexpected(read.error());
  plan.present.seal();
  if (const auto planned = plan_batches(reader, present, plan); !planned) return unexpected(planned.error());

  const std::string name = saved.value_of(metadata::kQueueDeadLetters);
  if (options.is_only_named || name.empty()) return plan;
  const std::optional<SavedTopic>& target = *found;
  const auto letters = std::ranges::find(manifest.topics, name, &SavedTopic::name);
  if (letters == manifest.topics.end() || !target || metadata::is_queue(target->settings)) {
    cli::print_notice(io.err, "kontiki: the dead letters in '{}' are left out: {}\n", name,
                      letters == manifest.topics.end() ? "the backup does not have them"
                      : !target ? "the queue has no topic for them now"
                                : "they go to another queue, which needs a merge of its own");
    return plan;
  }
  if (const auto fit = check_steps_fit(session, *letters, "merged"); !fit) return unexpected(fit.error());
  states = JobStates::of_backup(reader, manifest, *letters);
  if (!states) return unexpected(states.error());
  plan.letters = MergePlan::Part{*letters, std::move(*states), *target};
  return plan;
}

}  // namespace kontiki::backup
