#include "commands/messages/produce_job_batches.h"

#include "kafka_client/jobs/job_batch_fields.h"
#include "kafka_client/jobs/queues.h"
#include "model/time_headers.h"

#include <fmt/format.h>

#include <algorithm>

namespace kontiki::commands {
namespace {

bool has_delay_header(const kafka::HeaderTexts& headers) {
  return std::ranges::any_of(headers, [](const auto& header) {
    return header.first == kDeliveryDelayHeader || header.first == kDeliveryTimeHeader;
  });
}

}  // namespace

void add_batch_flags(const cli::Syntax& command, ProduceOptions& options) {
  const auto take = [&options](std::string_view header) {
    return [&options, header](const std::string& text) -> cli::Syntax::Taken {
      options.headers.emplace_back(header, text);
      options.has_batch_flag = true;
      return {};
    };
  };
  command.on_value("--batch NAME", take(kBatchHeader), "make each job a member of this batch; needs a queue");
  command.on_value("--after NAME", take(kAfterHeader), "let each job wait until this batch has ended");
  command
      .on_value("--when OUTCOME", take(kWhenHeader),
                "run it if all members were accepted (default), if one has failed, or however they ended")
      .one_of({"accepted", "failed", "ended"});
  command.on_switch(
      "--may-be-empty",
      [&options](bool is_on) { options.headers.emplace_back(kMayBeEmptyHeader, is_on ? "true" : "false"); },
      "accept --after for a batch without members, so that the job runs at once");
}

Outcome<bool> goes_to_batches(Io& io, const ProduceOptions& options, IdleInputs& inputs) {
  const kafka::HeaderTexts headers(options.headers.begin(), options.headers.end());
  JobBatchFields fields = kafka_client::batch_fields_in(headers);
  const bool may_be_json = options.json || options.input == "json";
  if (fields.is_empty() && !may_be_json) return false;
  // Each line may name the batch that it follows.
  if (options.input == "json" && !fields.after) fields.when.reset();
  if (const auto mistake = fields.mistake(has_delay_header(headers), "--"); mistake && options.has_batch_flag)
    return failed(ExitCode::kUsage, *mistake);
  if (const FirstUses* uses = inputs.first_uses())
    return !uses->objection_to(metadata::QueueFeature::kBatches);
  const auto connected = Session::connect(options.brokers, io.err);
  if (!connected) return unexpected(connected.error());
  Session& session = **connected;
  const auto queue = session.wait(kafka_client::find_queue(session.client(), options.topic));
  if (queue)
    return failed(ExitCode::kRefused, fmt::format("queue '{}' is being changed; try again", options.topic));
  // Without an answer the topic may still have batches. The sender reports the other failures in its own words.
  if (queue.error().code != coro::Code::kNoTopic && (options.has_batch_flag || queue.error().passes()))
    return unexpected(session.failure(queue.error()));
  if (!options.has_batch_flag) return false;
  return failed(ExitCode::kUsage, "--batch, --after and --when " + lacks_batches_text(options.topic));
}

std::optional<std::string> conflict_with_batch_flags(const RecordView& line, const ProduceOptions& options) {
  for (const auto& [name, value] : line.headers)
    for (const auto& [given_name, given] : options.headers)
      if (name == given_name && is_batch_header(name) && value != given)
        return fmt::format("its {0} differs from --{0}", name.substr(name.rfind('-') + 1));
  return std::nullopt;
}

std::optional<std::string> mistake_in_batch_fields(const RecordView& record) {
  return kafka_client::batch_fields_in(record.headers).mistake(has_delay_header(record.headers));
}

std::string lacks_batches_text(const std::string& topic) {
  return fmt::format("need a queue, and '{0}' is none; see `kontiki queue create {0} --adopt`", topic);
}

}  // namespace kontiki::commands
