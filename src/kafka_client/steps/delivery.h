// Delivery: a job in the hands of one worker, and the way of that worker's requests about its steps. A value. Arguments
// outlive the Tasks.
#pragma once

#include "kafka_client/client.h"
#include "kafka_client/taking/receipt.h"
#include "model/job_step.h"

#include <string>
#include <string_view>

namespace kontiki::kafka_client {

struct Delivery {
  std::string queue = {};
  Receipt receipt = {};
};

// These are the words of an error: "Cannot save the step 'charge'".
struct StepAction {
  std::string_view verb;
  std::string_view name = {};

  std::string text() const;
};

Outcome<> check_step_name(std::string_view name);
Outcome<> check_step_value(std::string_view name, std::string_view value);
// Requires the bytes of encode_steps() from a broker.
Outcome<JobSteps> steps_in_answer(const Slice& encoded);

// Fails with Code::kOldBroker below the feature level of steps.
Task<> require_level_of_steps(Client& client);
// Fails unless the receipt is of the own group of the queue as it is now.
Task<> require_steps(Client& client, const Delivery& delivery);
// Gives an error of SaveSteps or CallChildren its Code.
Outcome<> check_holder(const Client& client, const Delivery& delivery, kafka::ErrorCode error,
                       const std::string& reason, const StepAction& action);

// One attempt. It fills in the fields that name the delivery.
template <class Request>
Task<ResponseTo<Request>> ask_as_holder(Client& client, const Delivery& delivery, Request& request,
                                        StepAction action) {
  request.topic = delivery.queue;
  request.partition = delivery.receipt.partition;
  request.offset = delivery.receipt.offset;
  request.delivery_count = delivery.receipt.deliveries;
  request.member_id = delivery.receipt.member;
  co_await require_steps(client, delivery);
  const TopicPartition at{request.topic, request.partition};
  const Wait wait(request.timeout_ms);
  auto response = co_await client.call_leader(at, request, wait);
  co_await check_holder(client, delivery, response.error_code, response.error_message, action);
  co_return response;
}

// As ask_as_holder(), but it goes on through a change of leaders.
template <class Request>
Task<ResponseTo<Request>> insist_as_holder(Client& client, const Delivery& delivery, Request& request,
                                           StepAction action) {
  auto step = [&] { return ask_as_holder(client, delivery, request, action); };
  co_return co_await client.insist(step);
}

}  // namespace kontiki::kafka_client
