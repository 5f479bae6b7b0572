// StepHistory: what the workers of jobs with steps and children were told. A job has a name, which a redrive keeps.
// Each function returns an empty text, or the mistake. Pure; owned by the PipelineRunner.
#pragma once

#include "model/child_jobs.h"
#include "model/job_step.h"
#include "sim/check/replay.h"

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <utility>

namespace kontiki::sim {

class StepHistory {
 public:
  // An answer must have all that was told before the worker asked for the job.
  using Moment = std::uint64_t;
  Moment now() const { return now_; }

  // A broker has said that the job has this step. Once it is closed, it never changes.
  std::string told(const std::string& job, const JobStep& step);
  // These are all steps of the job. One that is missing would run again.
  std::string read(const std::string& job, const JobSteps& steps, Moment asked);
  // The job's call has asked for this child. It must not be one whose result the job has seen.
  std::string called(const std::string& job, std::size_t number, Moment asked) const;

  // Each child answers with this.
  static std::string result_of_child(const std::string& job, std::size_t number);

 private:
  struct Told {
    StepState state = StepState::kDone;
    std::string name;
    std::string value;
    Moment at = 0;
  };
  std::string told_of_call(const std::string& job, const JobStep& step, bool& has_failures);

  std::map<std::string, std::map<StepKey, Told>> steps_;
  // The key has the job and the child's number.
  std::map<std::pair<std::string, std::size_t>, Moment> results_;
  Moment now_ = 0;
};

// A child's value names its call and its number. So a log of children has each value once.
std::string judge_stored_children(const FoundLog& log);

}  // namespace kontiki::sim
