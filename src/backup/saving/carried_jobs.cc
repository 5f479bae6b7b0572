#include "backup/saving/carried_jobs.h"

#include "records/json_record.h"

#include <fmt/format.h>

#include <cerrno>
#include <string>
#include <system_error>
#include <unistd.h>

namespace kontiki::backup {
namespace {

unexpected<Failure> temporary_file_failed(const std::string& why = std::generic_category().message(errno)) {
  return failed(ExitCode::kInputOutput,
                fmt::format("cannot keep the delayed jobs in a file of /tmp: {}", why));
}

}  // namespace

Outcome<void> CarriedJobs::add(const RecordView& job) {
  if (file_ == nullptr) file_.reset(std::tmpfile());
  const std::string line = to_json_line(job);
  if (file_ == nullptr || std::fwrite(line.data(), 1, line.size(), file_.get()) != line.size())
    return temporary_file_failed();
  return {};
}

Outcome<void> CarriedJobs::for_each_line(std::string_view topic, OffsetRanges saved,
                                         const std::function<Outcome<void>(std::string_view)>& take) {
  if (file_ == nullptr) return {};
  if (std::fflush(file_.get()) != 0 || ::lseek(fileno(file_.get()), 0, SEEK_SET) != 0)
    return temporary_file_failed();
  LineReader lines(fileno(file_.get()), LineReader::Bytes::kAll, kJsonLineBytesMax);
  records::JsonRecord parser;
  while (const auto line = lines.next()) {
    auto job = parser.parse(*line);
    if (!job) return temporary_file_failed(job.error());
    job->topic = topic;
    job->offset = saved[job->partition].end++;
    if (auto taken = take(to_json_line(*job)); !taken) return taken;
  }
  if (lines.error() || interrupted()) return temporary_file_failed(lines.error().value_or("interrupted"));
  return {};
}

}  // namespace kontiki::backup
