#include "gateway/calls/library_advice.h"

#include "kafka_client/taking/job_errors.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <string>

namespace kontiki::gateway {
namespace {

constexpr std::array<std::string_view, 3> kLibraryAgents{"kontiki-python/", "kontiki-node/", "kontiki-go/"};

struct LibraryAdvice {
  std::string_view said;                                      // one * stands for a word, such as a name
  std::array<std::string_view, kLibraryAgents.size()> words;  // in the order of kLibraryAgents
};

constexpr auto kLibraryAdvice = std::to_array<LibraryAdvice>({
    {"`kontiki queue create * --adopt`",
     {"ensure(adopt=True)", "ensure({ adopt: true })", "Ensure with Adopt()"}},
    {"`kontiki queue alter * --results 1d`",
     {"ensure(results_ms=None)", "ensure({ resultsMs: null })", "Ensure with Results(24*time.Hour)"}},
    {"set its queue.priorities to true",
     {"call ensure(priorities=True)", "call ensure({ priorities: true })",
      "call Ensure with Priorities(true)"}},
    {"set its queue.batches to true",
     {"call ensure(batches=True)", "call ensure({ batches: true })", "call Ensure with Batches(true)"}},
    {"set its queue.unique.until to finished",
     {R"(call ensure(unique_until="finished"))", R"(call ensure({ uniqueUntil: "finished" }))",
      R"(call Ensure with UniqueUntil("finished"))"}},
    {"own jobs. Turn it off first",
     {"own jobs. Call ensure(priorities=False) first", "own jobs. Call ensure({ priorities: false }) first",
      "own jobs. Call Ensure with Priorities(false) first"}},
    {"own members. Turn it off first",
     {"own members. Call ensure(batches=False) first", "own members. Call ensure({ batches: false }) first",
      "own members. Call Ensure with Batches(false) first"}},
    {"allow it with may_be_empty",
     {"allow it with may_be_empty", "allow it with mayBeEmpty", "allow it with MayBeEmpty()"}},
    {"raise the queue's tries",
     {"raise its tries with ensure(tries=...)", "raise its tries with ensure({ tries })",
      "raise its tries by Ensure with Tries"}},
    {"give the queue unlimited tries",
     {"call ensure(tries=None)", "call ensure({ tries: null })", "call Ensure with Tries(Unlimited)"}},
    {"create a queue with --partitions 1",
     {"use a queue with partitions=1", "use a queue with partitions: 1", "use a queue with Partitions(1)"}},
    {"see `kontiki queue list`", {"ensure() creates it", "ensure() creates it", "Ensure creates it"}},
    {"`kontiki dlq` redrives or drops its letter",
     {"redrive_job() runs it again, and drop_job() drops its letter",
      "redriveJob() runs it again, and dropJob() drops its letter",
      "RedriveJob runs it again, and DropJob drops its letter"}},
    {"keeps_place=false (`kontiki produce --no-keep-place`, or the header *)",
     {"keeps_place=False", "keepsPlace: false", "KeepsPlace(false)"}},
    {"`kontiki dlq redrive --with-expired`",
     {"redrive(with_expired=True)", "redrive({ withExpired: true })", "Redrive with WithExpired"}},
    {"the time of --keep or --results",
     {"the time of keep_ms or results_ms", "the time of keepMs or resultsMs", "the time of Keep or Results"}},
    {"the time of --keep", {"the time of keep_ms", "the time of keepMs", "the time of Keep"}},
});

void replace_advice(std::string& message, std::string_view said, std::string_view words) {
  const std::size_t star = said.find('*');
  const std::string_view head = said.substr(0, star);
  const std::string_view tail = star == std::string_view::npos ? "" : said.substr(star + 1);
  for (std::size_t at = message.find(head); at != std::string::npos; at = message.find(head, at + 1)) {
    const std::size_t end = message.find(tail, at + head.size());
    if (end == std::string::npos) return;
    if (message.find(' ', at + head.size()) < end) continue;
    message.replace(at, end + tail.size() - at, words);
    return;
  }
}

}  // namespace

Problem in_library_terms(Problem problem, std::string_view user_agent) {
  const auto library = std::ranges::find_if(
      kLibraryAgents, [&](std::string_view name) { return user_agent.starts_with(name); });
  if (library == kLibraryAgents.end()) return problem;
  if (problem.error == kafka::ErrorCode::kInvalidRecordState && problem.action == kafka_client::kSettleAction)
    problem.message = fmt::format("This try no longer counts: {}.", problem.reason);
  const auto column = static_cast<std::size_t>(library - kLibraryAgents.begin());
  for (const LibraryAdvice& advice : kLibraryAdvice)
    replace_advice(problem.message, advice.said, advice.words[column]);
  return problem;
}

}  // namespace kontiki::gateway
