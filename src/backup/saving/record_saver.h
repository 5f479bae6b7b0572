// RecordSaver: saves the records of all topics, and the state of their jobs, in the order that makes a backup whole
// (docs/design/backup.md). Owned by one `kontiki backup`, whose thread it blocks.
#pragma once

#include "backup/saving/topic_saver.h"

#include <deque>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace kontiki::backup {

class RecordSaver {
 public:
  explicit RecordSaver(BackupJob& job) : job_(job), session_(job.session) {}

  // Notes which records the manifest's topics have now. It runs before the groups are saved.
  Outcome<void> begin();
  // After the groups are saved. It adds the topics that are created while it reads the queues.
  Outcome<void> save();

 private:
  using Savers = std::vector<TopicSaver*>;

  Outcome<void> add_savers();
  Outcome<kafka_client::Offsets> offsets_of(const Savers& savers, std::int64_t which,
                                            kafka_client::Isolation isolation);
  void note_unsaved_letters();
  Outcome<void> save_job_states();
  bool has_jobs(const SavedTopic& topic) const;
  // `prepare` runs before each round, and names its topics.
  Outcome<void> save_in_rounds(const std::function<Outcome<Savers>()>& prepare);
  Outcome<Savers> prepare_job_topics();
  Outcome<void> await_redrive(const TopicSaver& letters);
  void check_unsaved_letters(const TopicSaver& queue);
  Outcome<void> save_other_topics();

  BackupJob& job_;
  Session& session_;
  std::deque<TopicSaver> savers_;      // in the order of the manifest's topics
  std::set<std::string> shared_;       // the topics that share groups read
  std::set<std::string> with_missed_;  // the topics in which a round has missed a record
  // The dead-letter topics of saved queues that the backup leaves out, with their ends at its start if those are known.
  std::map<std::string, kafka_client::Offsets> unsaved_letters_;
};

}  // namespace kontiki::backup
