// ListFacts and SetFacts (API keys 32053 and 32054). Asked of the partition's leader.

#include "base/fnv.h"
#include "broker/api/queues/queue_request.h"
#include "broker/queue/job_facts.h"
#include "broker/queue/steps/step_facts.h"
#include "broker/replicas/log_walk.h"
#include "broker/replicas/partition_host.h"

#include <span>
#include <utility>

namespace kontiki::broker {
namespace {

// The number in a row of steps stands for its text, so an unchanged page needs no read of the log.
std::int64_t digest_of_facts(const kafka::FactPage& page) {
  std::vector<std::int64_t> all;
  for (const kafka::JobFact& row : page.rows) {
    all.push_back(row.first_offset);
    all.push_back(row.last_offset);
    if (page.kind != kafka::kStepFacts) all.push_back(static_cast<std::int64_t>(fnv1a(row.text.bytes())));
    all.insert(all.end(), row.numbers.begin(), row.numbers.end());
    if (row.moved_by != 0) all.push_back(row.moved_by);
  }
  return static_cast<std::int64_t>(fnv1a(std::as_bytes(std::span(all))) | 1U);
}

kafka::ListFactsResponse with_read_steps(kafka::ErrorCode error, kafka::FactPage page) {
  if (error != kafka::ErrorCode::kNone) return {error};
  const std::int64_t digest = digest_of_facts(page);
  for (kafka::JobFact& row : page.rows) row.numbers.clear();
  return {error, std::move(page), digest};
}

void answer_facts(ShardContext& at, LogId partition, kafka::ListFactsRequest request,
                  std::int64_t deadline_us, std::move_only_function<void(kafka::ListFactsResponse)> done) {
  with_confirmed_lead(
      at, partition,
      [&at, partition, deadline_us, asked = std::move(request),
       answer = std::move(done)](PartitionHost* host) mutable {
        if (host == nullptr) return answer({kafka::ErrorCode::kNotLeaderOrFollower});
        kafka::ListFactsResponse response{.page = {asked.kind, asked.from_offset, asked.end_offset}};
        if (!fill_facts(host->partition(), response.page)) return answer({kafka::ErrorCode::kInvalidRequest});
        // A job that a disk has lost may be sent again.
        if (asked.kind == kafka::kIdFacts)
          std::erase_if(response.page.rows, [host](const kafka::JobFact& row) {
            return host->partition_log().lost_in(Offset(row.first_offset), Offset(row.last_offset + 1)) > 0;
          });
        response.digest = digest_of_facts(response.page);
        if (response.digest == asked.known_digest) response.page.rows.clear();
        if (asked.kind != kafka::kStepFacts || response.page.rows.empty()) return answer(std::move(response));
        read_step_facts(at, partition, std::move(response.page), deadline_us,
                        [last = std::move(answer)](kafka::ErrorCode error, kafka::FactPage page) mutable {
                          last(with_read_steps(error, std::move(page)));
                        });
      });
}

void restore_facts(ShardContext& at, LogId partition, kafka::SetFactsRequest request,
                   std::int64_t deadline_us, std::move_only_function<void(kafka::SetFactsResponse)> done) {
  with_confirmed_lead(at, partition,
                      [&at, deadline_us, page = std::move(request.page),
                       answer = std::move(done)](PartitionHost* host) mutable {
                        if (host == nullptr) return answer({kafka::ErrorCode::kNotLeaderOrFollower});
                        if (host->is_copy()) return answer({kafka::ErrorCode::kPolicyViolation});
                        set_facts(
                            at, *host, page, deadline_us,
                            [last = std::move(answer)](kafka::ErrorCode error) mutable { last({error}); });
                      });
}

}  // namespace

void handle(const RequestContext& context, kafka::ListFactsRequest request,
            Respond<kafka::ListFactsResponse> respond) {
  serve_at_partition(context.shard, std::move(request), std::move(respond), answer_facts);
}

void handle(const RequestContext& context, kafka::SetFactsRequest request,
            Respond<kafka::SetFactsResponse> respond) {
  serve_at_partition(context.shard, std::move(request), std::move(respond), restore_facts);
}

}  // namespace kontiki::broker
