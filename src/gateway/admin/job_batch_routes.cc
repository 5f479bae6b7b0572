// The batches of a queue, and the results of their members.
#include "gateway/admin/handlers.h"
#include "kafka_client/jobs/job_batches.h"

#include <string>

namespace kontiki::gateway {
namespace {

constexpr std::size_t kBatchAnswerBytes = 4U << 20;

Task<Answer> show_batch(Call& call) {
  const std::string name = co_await call.required("name");
  const kafka_client::Queue queue = co_await kafka_client::find_queue(*call.client, call.arguments[0]);
  const kafka_client::JobBatchCounts batch = co_await kafka_client::find_batch(*call.client, queue, name);
  co_return Answer(kafka_client::batch_json(batch));
}

Task<Answer> show_batches(Call& call) {
  const std::int64_t limit = co_await call.number("limit", 50, 1, kafka_client::kBatchRowsMax);
  const std::string cursor = call.parameter("cursor").value_or("");
  const kafka_client::Queue queue = co_await kafka_client::find_queue(*call.client, call.arguments[0]);
  const kafka_client::JobBatchPage page =
      co_await kafka_client::list_batches(*call.client, queue, static_cast<std::int32_t>(limit), cursor);
  co_return Answer(kafka_client::batches_json(page));
}

Task<Answer> show_batch_results(Call& call) {
  const std::string name = co_await call.required("name");
  const std::int64_t limit =
      co_await call.number("limit", kafka_client::kBatchRowsMax, 1, kafka_client::kBatchRowsMax);
  const std::string cursor = call.parameter("cursor").value_or("");
  const kafka_client::Queue queue = co_await kafka_client::find_queue(*call.client, call.arguments[0]);
  co_await call.hold_for_answer(kBatchAnswerBytes);
  const kafka_client::ResultPage page = co_await kafka_client::list_batch_results(
      *call.client, queue, name, static_cast<std::int32_t>(limit), cursor);
  co_return Answer(kafka_client::results_json(page));
}

}  // namespace

void add_batch_routes(Routes& routes) {
  routes.add({"GET", "/api/queues/{}/batch", Effect::kReads, "name", show_batch});
  routes.add({"GET", "/api/queues/{}/batches", Effect::kReads, "limit cursor", show_batches});
  routes.add(
      {"GET", "/api/queues/{}/batch/results", Effect::kReads, "name limit cursor", show_batch_results});
}

}  // namespace kontiki::gateway
