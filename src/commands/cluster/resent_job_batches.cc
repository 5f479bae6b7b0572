#include "commands/cluster/resent_job_batches.h"

#include "commands/terminal/shared.h"
#include "kafka_client/jobs/job_batches.h"
#include "model/job_batch_headers.h"

#include <fmt/format.h>

namespace kontiki::commands {
namespace {

// It has no value if the site does not know the batch. A queue without the rule for batches takes any text as a name.
Outcome<std::optional<std::int64_t>> members_at_site(Session& site, const std::string& name,
                                                     const std::string& batch) {
  if (!is_batch_name(batch)) return std::nullopt;
  const kafka_client::Queue queue{.name = name};
  const auto found = site.wait(kafka_client::find_batch(site.client(), queue, batch));
  if (found) return found->total();
  // Kafka has no batches.
  if (found.error().code == coro::Code::kNotFound ||
      found.error().error == kafka::ErrorCode::kUnsupportedVersion)
    return std::nullopt;
  return unexpected(site.failure(found.error(), fmt::format("read the batches of queue '{}'", name)));
}

}  // namespace

Outcome<ResentJobBatches::Lacking*> ResentJobBatches::lacking_of(std::string_view batch) {
  if (const auto known = batches_.find(batch); known != batches_.end()) return &known->second;
  const std::string name(batch);
  auto lacking = members_at_site(sites_.here, queue_, name);
  if (!lacking) return unexpected(lacking.error());
  if (lacking->has_value()) {
    const auto at_source = members_at_site(sites_.source, queue_, name);
    if (!at_source) return failed_at_source(at_source.error());
    **lacking -= at_source->value_or(0);
  }
  return &batches_.emplace(name, *lacking).first->second;
}

Outcome<bool> ResentJobBatches::admit(const records::RecordView& job) {
  if (const auto after = header_in(job, kAfterHeader)) {
    const auto lacking = lacking_of(*after);
    if (!lacking) return unexpected(lacking.error());
    if (**lacking != 0) return false;
  }
  const auto batch = header_in(job, kBatchHeader);
  if (!batch) return true;
  const auto lacking = lacking_of(*batch);
  if (!lacking) return unexpected(lacking.error());
  // A producer may have added the same batch at the source again. The count then falls below 0, which holds its followers back.
  return !(*lacking)->has_value() || --(*lacking)->value() >= 0;
}

}  // namespace kontiki::commands
