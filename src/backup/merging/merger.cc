#include "backup/merging/merger.h"

#include "backup/contents/job_batch_facts.h"
#include "backup/files/shared.h"
#include "backup/merging/merge_plan.h"
#include "backup/merging/merged_records.h"
#include "backup/restoring/record_loader.h"
#include "cli/notice.h"
#include "kafka/job_headers.h"
#include "kafka_client/jobs/letters.h"
#include "metadata/result_topics.h"
#include "metadata/settings/queue_restoring.h"
#include "metadata/settings/queue_rules.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace kontiki::backup {
namespace {

constexpr std::size_t kMergedBetweenMarks = 10'000;

// A relative delay would begin anew, so the job gets its due time. The job then points into `text`.
void keep_due_time(RecordView& job, const kafka::UnfinishedRun& state, bool is_ordered, std::string& text) {
  std::int64_t due_ms = due_time_in(job);
  const std::int64_t now_ms = wall_clock_ms();
  // With a delay, a job that has had its turn would fall behind the later jobs of its key.
  const bool keeps_turn = is_ordered && job.key;
  // A follower cannot have a delay.
  const bool loses_backoff = keeps_turn || batch_fields_in(job).after;
  if (state.delivery_count > 0 || state.due_ms > 0) {
    // A ttl counts from the end of the delay.
    job.timestamp_ms = std::max(job.timestamp_ms, std::min(due_ms, now_ms));
    due_ms = state.due_ms > now_ms && !loses_backoff ? state.due_ms : 0;
  }
  set_due_time(job, due_ms, text);
}

// The job then points into `text`.
void mark_as_returned(RecordView& job, std::int64_t place, std::string& text) {
  const JobBatchFields fields = batch_fields_in(job);
  text = fields.returned_mark(Offset(place));
  std::erase_if(job.headers, [](const auto& header) { return header.first == kReturnedHeader; });
  job.headers.emplace_back(kReturnedHeader, text);
}

// A redrive of such a letter would add its follower once more.
Outcome<void> drop_stale_letters(Session& session, const MergePlan& plan) {
  if (!plan.batches || plan.batches->stale_letters().empty()) return {};
  kafka_client::LetterChoice choice;
  for (const PresentJobs::DeadFollower& dead : plan.batches->stale_letters())
    choice.ranges.push_back({dead.letter_partition, dead.letter_offset, dead.letter_offset});
  kafka_client::Letters letters(session.client(), plan.jobs.target.value_of(metadata::kQueueDeadLetters),
                                std::move(choice));
  const std::string what = "drop the dead letters of the followers that wait again";
  const kafka_client::LetterMove dropping{.drops = true};
  auto done = session.run(letters.open(), what);
  while (done && !letters.is_over()) done = session.run(letters.move(dropping), what);
  return done;
}

Outcome<void> store_merge_mark(Session& session, const MergePlan& plan, bool only_checks) {
  const std::string& queue = plan.jobs.target.name;
  const kafka_client::SettingChanges mark{{std::string(metadata::kQueueMerged), plan.mark.text()}};
  return session.run(kafka_client::change_settings(session.client(), kafka_client::SettingsOf::kTopic, queue,
                                                   mark, only_checks),
                     fmt::format("note the merge in the settings of queue '{}'", queue));
}

// Merges the jobs or the letters.
class PartMerger {
 public:
  struct Counts {
    std::size_t added = 0;
    std::size_t present = 0;
    std::size_t merged_before = 0;
    std::size_t repeats = 0;
    // These jobs are sent too, but their ttl has run out.
    std::size_t expired = 0;
    // So many added letters may have been redriven since the backup.
    std::size_t in_doubt = 0;
  };

  PartMerger(Io& io, Session& session, const BackupReader& reader, MergePlan& plan,
             const MergePlan::Part& part)
      : io_(io),
        session_(session),
        reader_(reader),
        plan_(plan),
        part_(part),
        has_jobs_(&part == &plan.jobs),
        is_ordered_(part.target.value_of(metadata::kQueueOrdered) == "true"),
        moves_keys_(part.target.partitions != part.saved.partitions ||
                    part.target.value_of("key.partitioner") != part.saved.value_of("key.partitioner")),
        batches_(has_jobs_ ? plan.batches.get() : nullptr),
        merged_lines_(has_jobs_ ? plan.mark.jobs : plan.mark.letters),
        records_(part.target, wall_clock_ms()),
        loader_(session, part.target.name, batch_form_of(part.target, part.saved)) {}

  // Without `writes` it only counts, and so checks the file. Such a run comes first.
  Outcome<Counts> run(bool writes) {
    counts_ = {};
    const std::size_t passes = writes && batches_ != nullptr ? batches_->passes() : 1;
    for (pass_ = 0; pass_ < passes; ++pass_)
      if (const auto read = run_pass(writes); !read) return unexpected(read.error());
    // A killed run may have added the last jobs, and not its mark.
    if (writes && line_ > merged_lines_ && (counts_.added > 0 || (has_jobs_ && plan_.has_copies)))
      if (const auto marked = flush_and_mark(); !marked) return unexpected(marked.error());
    counts_.repeats = loader_.repeats();
    counts_.added -= counts_.repeats + counts_.expired;
    return counts_;
  }

 private:
  Outcome<void> run_pass(bool writes) {
    Progress progress(io_.err, writes ? "merged" : "checked");
    line_ = 0;
    return reader_.read_records(part_.saved, [&](const RecordView& record) -> Outcome<bool> {
      progress.show(static_cast<std::uint64_t>(++line_));
      if (!writes) records_.note(line_, record);
      const auto state = part_.states.unfinished(record);
      const MergedJobBatches::Decision* decision =
          batches_ == nullptr ? nullptr : batches_->decision_for(line_);
      if (!state || (writes && pass_ != (decision == nullptr ? 0 : decision->pass))) return true;
      if (!count_if_lacking(record, decision)) return true;
      RecordView timed = record;
      std::string due;
      drop_times_of_letter(timed, part_.target);
      if (has_jobs_) keep_due_time(timed, *state, is_ordered_, due);
      if (records_.has_expired(timed)) ++counts_.expired;
      if (!has_jobs_ && !would_have_result(record)) ++counts_.in_doubt;
      if (!writes) return true;
      auto done = add(std::move(timed), decision);
      if (done && counts_.added % kMergedBetweenMarks == 0) done = flush_and_mark();
      if (!done) return unexpected(done.error());
      return true;
    });
  }

  bool count_if_lacking(const RecordView& record, const MergedJobBatches::Decision* decision) {
    const auto letter = has_jobs_ ? std::nullopt : share_letter_in(record);
    if (!has_jobs_ && (!letter || letter->topic != plan_.jobs.saved.name)) return false;
    const bool is_present = decision != nullptr ? !decision->is_added
                            : letter            ? plan_.present.has_letter(record, *letter)
                                                : plan_.present.has_job(record);
    const bool is_new = line_ > merged_lines_;
    ++(is_present ? counts_.present : is_new ? counts_.added : counts_.merged_before);
    return !is_present && is_new;
  }

  // Whether the queue would still have a result under the letter's id, if a redrive had succeeded.
  bool would_have_result(const RecordView& letter) const {
    const std::int64_t kept_ms = std::min(metadata::results_ms_of(plan_.jobs.saved.settings),
                                          metadata::results_ms_of(plan_.jobs.target.settings));
    return kept_ms > 0 && letter.timestamp_ms > wall_clock_ms() - kept_ms && PresentJobs::has_id(letter);
  }

  Outcome<void> add(RecordView record, const MergedJobBatches::Decision* decision) {
    std::string place, ttl, token, returned, steps;
    records_.fit(line_, record, ttl);
    if (has_jobs_) {
      if (auto added = plan_.steps.add_to(record, steps); !added) return added;
      place = plan_.present.first_place_of(record);
      set_first_place(record, part_.target.name, place);
      if (decision != nullptr) mark_as_returned(record, decision->place, returned);
      // A batch of a killed run may arrive after the next run has read the queue.
      token = fmt::format("merge/{}/{}/{}", plan_.mark.round, plan_.mark.backup, line_);
      record.headers.emplace_back(kafka::kAddTokenHeader, token);
    }
    if (moves_keys_)
      record.partition = record.key ? RecordLoader::kByKey : record.partition % part_.target.partitions;
    return loader_.add(record);
  }

  Outcome<void> flush_and_mark() {
    if (auto flushed = loader_.flush(); !flushed) return flushed;
    merged_lines_ =
        std::max(merged_lines_, batches_ == nullptr ? line_ : std::min(line_, batches_->done_after(pass_)));
    return store_merge_mark(session_, plan_, false);
  }

  Io& io_;
  Session& session_;
  const BackupReader& reader_;
  MergePlan& plan_;
  const MergePlan::Part& part_;
  const bool has_jobs_;
  const bool is_ordered_;
  const bool moves_keys_;
  const MergedJobBatches* const batches_;
  // It lies in the plan's mark.
  std::int64_t& merged_lines_;
  MergedRecords records_;
  RecordLoader loader_;
  std::size_t pass_ = 0;
  std::int64_t line_ = 0;
  Counts counts_;
};

void print_merge(Io& io, const RestoreOptions& options, const Manifest& manifest,
                 const PartMerger::Counts& jobs, const PartMerger::Counts& letters,
                 const MergedJobBatches::Strays& strays) {
  const std::size_t present = jobs.present + letters.present,
                    before = jobs.merged_before + letters.merged_before;
  if (options.json)
    return print_json(io.out, {{"dry_run", options.is_dry_run},
                               {"queue", options.topics.front()},
                               {"jobs", jobs.added},
                               {"letters", letters.added},
                               {"present", present},
                               {"merged_before", before},
                               {"repeats", options.is_dry_run ? json::value() : json::value(jobs.repeats)},
                               {"expired", jobs.expired},
                               {"letters_in_doubt", letters.in_doubt},
                               {"members_without_batch", strays.members},
                               {"followers_without_batch", strays.followers},
                               {"lacks", lacks_json(manifest.lacks)}});
  fmt::print(io.out, "{} {} and {} to queue '{}'{}\n", options.is_dry_run ? "would add" : "added",
             count_of(jobs.added, "job"), count_of(letters.added, "dead letter"), options.topics.front(),
             options.is_dry_run ? "; nothing was changed" : "");
  if (present > 0) fmt::print(io.out, "left out {} that the queue has, or has accepted\n", present);
  if (jobs.repeats > 0) fmt::print(io.out, "left out {} whose unique id is taken\n", jobs.repeats);
  if (jobs.expired > 0)
    fmt::print(io.out, "the ttl of {} has run out; those expire, and do not run\n",
               count_of(jobs.expired, "further job"));
  if (letters.in_doubt > 0)
    fmt::print(io.out,
               "no stored result tells whether {} succeeded in a redrive since the backup; --without-letters "
               "leaves all letters out\n",
               count_of(letters.in_doubt, "dead letter"));
  if (before > 0)
    fmt::print(io.out,
               "left out {} because this backup was merged before; after another purge, add --again\n",
               before);
  if (strays.members + strays.followers > 0)
    fmt::print(io.out, "the queue no longer knows the batch of {}, such as '{}'\n",
               count_of(strays.members + strays.followers, "job"), printable(strays.some_batch));
  if (strays.followers > 0)
    fmt::print(io.out,
               "{} will wait for `kontiki queue job run`; see `kontiki queue job list {} --why batch`\n",
               count_of(strays.followers, "follower"), options.topics.front());
  if (jobs.added > 0) fmt::print(io.out, "jobs that have ended since the backup may run again\n");
}

}  // namespace

Outcome<void> merge_queue(Io& io, Session& session, const RestoreOptions& options, const BackupReader& reader,
                          Manifest manifest) {
  auto plan = plan_merge(io, session, options, reader, manifest);
  if (!plan) return unexpected(plan.error());
  const std::optional<MergePlan::Part>& of_letters = plan->letters;
  manifest.keep_only({plan->jobs.saved.name, of_letters ? of_letters->saved.name : ""});
  tell_lacks(io.err, manifest);
  if (manifest.messages() == 0)
    cli::print_notice(
        io.err,
        "kontiki: the backup has no messages of this queue; it was empty, or the backup was made with --no-records\n");
  PartMerger::Counts jobs, letters;
  PartMerger job_merger(io, session, reader, *plan, plan->jobs);
  std::optional<PartMerger> letter_merger;
  if (of_letters) letter_merger.emplace(io, session, reader, *plan, *of_letters);
  const auto merge_parts = [&](bool writes) -> Outcome<void> {
    auto counts = job_merger.run(writes);
    if (!counts) return unexpected(counts.error());
    jobs = *counts;
    if (auto dropped = writes ? drop_stale_letters(session, *plan) : Outcome<void>{}; !dropped)
      return dropped;
    if (!of_letters) return {};
    counts = letter_merger->run(writes);
    if (!counts) return unexpected(counts.error());
    letters = *counts;
    return {};
  };
  if (auto allowed = store_merge_mark(session, *plan, true); !allowed) return allowed;
  if (auto checked = merge_parts(false); !checked) return checked;
  catch_interrupts();
  if (const auto merged = options.is_dry_run ? Outcome<void>{} : merge_parts(true); !merged)
    return failed(
        merged.error().code,
        merged.error().message + "; the merge is incomplete: run the same command again to continue it");
  print_merge(io, options, manifest, jobs, letters,
              plan->batches ? plan->batches->strays() : MergedJobBatches::Strays{});
  if (options.is_dry_run || manifest.lacks.empty()) return {};
  return failed(ExitCode::kNotDelivered,
                "the merge has ended, but the backup was incomplete; it lacked the parts named above");
}

}  // namespace kontiki::backup
