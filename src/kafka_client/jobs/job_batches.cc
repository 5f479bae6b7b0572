#include "kafka_client/jobs/job_batches.h"

#include "base/printable.h"
#include "base/utf8.h"
#include "kafka_client/jobs/job_json.h"
#include "kafka_client/partition_requests.h"
#include "metadata/result_topics.h"
#include "model/job_batch_headers.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <utility>

namespace kontiki::kafka_client {
namespace {

using kafka::DescribeBatchesRequest;
using kafka::DescribeBatchesResponse;

// A page of results may end before the leader's page of members does. The next one then asks for those members again.
struct JobBatchCursor {
  std::int64_t of_leader = -1;
  // The members that were first added below this offset have been listed.
  std::int64_t first_offset = 0;

  static Outcome<JobBatchCursor> of(std::string_view given) {
    JobBatchCursor cursor;
    if (given.empty()) return cursor;
    const char* const end = given.data() + given.size();
    const char* const middle = std::from_chars(given.data(), end, cursor.of_leader).ptr;
    if (middle != end) std::from_chars(middle + 1, end, cursor.first_offset);
    if (cursor.text() == given && cursor.of_leader >= -1 && cursor.first_offset >= 0) return cursor;
    return refuse(Code::kBadRequest, "The cursor is not one that an earlier page has given.");
  }
  std::string text() const { return fmt::format("{}_{}", of_leader, first_offset); }
};

Task<DescribeBatchesResponse> describe_batches(Client& client, const DescribeBatchesRequest& request) {
  if (request.name && !is_batch_name(*request.name))
    co_await refuse(Code::kBadRequest,
                    fmt::format("The name of a batch has 1 to {} bytes of UTF-8.", kBatchNameBytesMax));
  const std::string action = fmt::format("read the batches of the queue '{}'", request.topic);
  co_await client.require_kontiki(action);
  DescribeBatchesResponse answer = co_await ask_partition(client, request, action);
  if (request.name && answer.batches.empty())
    co_await refuse(
        Code::kNotFound,
        fmt::format("The queue '{}' has no batch '{}'. No job has named it, or it has ended and is "
                    "forgotten.",
                    request.topic, printable(*request.name)));
  co_return answer;
}

MemberResult result_of_member(std::int64_t offset, kafka::ListResultsResponse::Result stored) {
  if (!stored.is_found)
    return {
        .offset = offset,
        .error =
            "No result is kept: it has expired or was deleted, or the job ended while the queue kept no "
            "results. If flows last longer than results stay, raise the queue's results_ms (--results). Then "
            "redrive the flow, or add it again if the result is still missing."};
  return {offset, std::move(stored.id), std::move(stored.result), std::move(stored.result_error),
          stored.is_unique};
}

records::json::value batch_cursor_json(const std::string& cursor) {
  return cursor.empty() ? records::json::value() : records::json::value(cursor);
}

}  // namespace

Task<JobBatchCounts> find_batch(Client& client, const Queue& queue, const std::string& name) {
  const DescribeBatchesRequest request{.topic = queue.name, .name = name};
  DescribeBatchesResponse answer = co_await describe_batches(client, request);
  co_return std::move(answer.batches.front());
}

Task<std::map<std::string, std::int64_t>> first_members(Client& client, const std::string& queue,
                                                        const std::set<std::string>& names) {
  std::map<std::string, std::int64_t> firsts;
  for (auto next = names.begin(); next != names.end();) {
    DescribeBatchesRequest request{.topic = queue, .count_max = 1};
    while (next != names.end() && std::ssize(request.maybe_empty) < kBatchRowsMax)
      request.maybe_empty.push_back(*next++);
    const DescribeBatchesResponse answer = co_await describe_batches(client, request);
    for (std::size_t i = 0; i < std::min(request.maybe_empty.size(), answer.first_members.size()); ++i)
      if (answer.first_members[i] >= 0) firsts.emplace(request.maybe_empty[i], answer.first_members[i]);
  }
  co_return firsts;
}

Task<JobBatchPage> list_batches(Client& client, const Queue& queue, std::int32_t limit,
                                const std::string& cursor) {
  const JobBatchCursor from = co_await JobBatchCursor::of(cursor);
  const DescribeBatchesRequest request{
      .topic = queue.name, .cursor = from.of_leader, .count_max = std::min(limit, kBatchRowsMax)};
  DescribeBatchesResponse answer = co_await describe_batches(client, request);
  JobBatchPage page{.batches = std::move(answer.batches)};
  if (answer.cursor >= 0) page.cursor = JobBatchCursor{.of_leader = answer.cursor}.text();
  co_return page;
}

Task<ResultPage> list_batch_results(Client& client, const Queue& queue, const std::string& name,
                                    std::int32_t limit, const std::string& cursor) {
  const JobBatchCursor from = co_await JobBatchCursor::of(cursor);
  if (queue.rules.results_ms == 0)
    co_await refuse(
        Code::kConflict,
        fmt::format("The queue '{0}' keeps no results. `kontiki queue alter {0} --results 1d` keeps "
                    "those of later jobs.",
                    queue.name));
  const DescribeBatchesRequest request{.topic = queue.name,
                                       .name = name,
                                       .lists_accepted = true,
                                       .cursor = from.of_leader,
                                       .count_max = std::min(limit, kBatchRowsMax),
                                       .by_first_add = true};
  DescribeBatchesResponse members = co_await describe_batches(client, request);
  if (members.lacks_members)
    co_await refuse(
        Code::kConflict,
        fmt::format("The queue '{}' had too many batches, and has forgotten earlier members of '{}'. So "
                    "its results are not complete. Run the batch again under another name.",
                    queue.name, printable(name)));
  if (members.first_adds.size() != members.accepted.size())
    co_await refuse(Code::kKafka, "A broker has listed the members of a batch without their first offsets.");
  const auto listed = static_cast<std::ptrdiff_t>(
      std::erase_if(members.first_adds, [&from](std::int64_t offset) { return offset < from.first_offset; }));
  members.accepted.erase(members.accepted.begin(), members.accepted.begin() + listed);
  ResultPage page;
  if (members.cursor >= 0) page.cursor = JobBatchCursor{members.cursor, from.first_offset}.text();
  if (members.accepted.empty()) co_return page;

  const kafka::ListResultsRequest wanted{.topic = metadata::results_topic(queue.name),
                                         .jobs = std::move(members.accepted)};
  const std::string action = fmt::format("read the results of the queue '{}'", queue.name);
  kafka::ListResultsResponse stored = co_await ask_partition(client, wanted, action);
  const std::size_t rows = std::min(stored.results.size(), wanted.jobs.size());
  for (std::size_t i = 0; i < rows; ++i)
    page.results.push_back(result_of_member(wanted.jobs[i], std::move(stored.results[i])));
  if (rows < wanted.jobs.size())
    page.cursor = JobBatchCursor{from.of_leader, members.first_adds[rows]}.text();
  co_return page;
}

records::json::object batch_json(const JobBatchCounts& batch) {
  return {{"name", as_utf8(batch.name)},
          {"total", batch.total()},
          {"unfinished", batch.unfinished},
          {"accepted", batch.accepted},
          {"failed", batch.failed}};
}

records::json::object batches_json(const JobBatchPage& page) {
  records::json::array batches;
  for (const JobBatchCounts& batch : page.batches) batches.push_back(batch_json(batch));
  return {{"batches", std::move(batches)}, {"cursor", batch_cursor_json(page.cursor)}};
}

records::json::object member_result_json(const MemberResult& member) {
  records::json::object shown{
      {"id", nullptr}, {"offset", member.offset}, {"result", nullptr}, {"result_error", nullptr}};
  if (member.id) shown["id"] = text_or_hex(member.id->text());
  if (member.result) shown["result"] = as_utf8(std::string(member.result->text()));
  if (!member.error.empty()) shown["result_error"] = as_utf8(member.error);
  if (member.is_unique) shown["is_unique"] = true;
  return shown;
}

records::json::object results_json(const ResultPage& page) {
  records::json::array results;
  for (const MemberResult& member : page.results) results.push_back(member_result_json(member));
  return {{"results", std::move(results)}, {"cursor", batch_cursor_json(page.cursor)}};
}

}  // namespace kontiki::kafka_client
