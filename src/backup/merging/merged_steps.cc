#include "backup/merging/merged_steps.h"

#include "backup/contents/facts_file.h"
#include "model/job_step.h"

#include <fmt/format.h>

#include <cerrno>
#include <cstdio>
#include <system_error>
#include <unistd.h>

namespace kontiki::backup {
namespace {

unexpected<Failure> file_of_steps_failed() {
  return failed(ExitCode::kInputOutput, fmt::format("cannot keep the steps of the jobs in a file of /tmp: {}",
                                                    std::generic_category().message(errno)));
}

}  // namespace

Outcome<MergedSteps> MergedSteps::of_backup(const BackupReader& reader, const Manifest& manifest,
                                            const SavedTopic& queue, const JobStates& states) {
  MergedSteps steps;
  if (!queue.has_steps) return steps;
  const auto read = read_steps(reader, manifest, [&](const kafka::SetFactsRequest& saved) -> Outcome<void> {
    if (saved.topic != queue.name || saved.page.kind != kafka::kStepFacts) return {};
    for (const kafka::JobFact& row : saved.page.rows)
      if (states.unfinished(saved.partition, row.first_offset))
        if (auto kept = steps.keep(saved.partition, row); !kept) return kept;
    return {};
  });
  if (!read) return unexpected(read.error());
  if (steps.file_ != nullptr && std::fflush(steps.file_.get()) != 0) return file_of_steps_failed();
  return steps;
}

Outcome<void> MergedSteps::keep(std::int32_t partition, const kafka::JobFact& row) {
  if (file_ == nullptr) file_.reset(std::tmpfile());
  const Bytes bytes = row.text.bytes();
  if (file_ == nullptr || std::fwrite(bytes.data(), 1, bytes.size(), file_.get()) != bytes.size())
    return file_of_steps_failed();
  places_[{partition, row.first_offset}] = {file_bytes_, bytes.size()};
  file_bytes_ += std::ssize(bytes);
  return {};
}

Outcome<void> MergedSteps::add_to(RecordView& job, std::string& text) const {
  const auto found = places_.find({job.partition, job.offset});
  if (found == places_.end()) return {};
  text.resize(found->second.bytes);
  if (::pread(fileno(file_.get()), text.data(), text.size(), found->second.position) != std::ssize(text))
    return file_of_steps_failed();
  job.headers.emplace_back(kRedriveStepsHeader, text);
  return {};
}

}  // namespace kontiki::backup
