// Action: one call of SQS. The table in actions.cc describes each, and both encodings derive from it. Constant data.
#pragma once

#include "gateway/calls/routes.h"
#include "gateway/sqs/request.h"
#include "gateway/sqs/xml.h"

#include <span>
#include <string_view>

namespace kontiki::gateway::sqs {

struct Action {
  std::string_view name = {};
  Effect effect = Effect::kReads;
  Task<json::object> (*handler)(Request&) = nullptr;  // null: Kontiki does not offer it
  Shape arguments = {};
  Shape answer = {};
  bool waits = false;                // it is cancelled when its client goes or its login ends
  std::string_view service = "sqs";  // in its signature
  std::string_view xml_namespace = kSqsNamespace;
};

std::span<const Action> actions();
Outcome<const Action*> find_action(std::string_view name);

// The handlers.
Task<json::object> create_queue(Request& request);
Task<json::object> delete_queue(Request& request);
Task<json::object> purge_queue(Request& request);
Task<json::object> get_queue_url(Request& request);
Task<json::object> list_queues(Request& request);
Task<json::object> list_source_queues(Request& request);
Task<json::object> get_attributes(Request& request);
Task<json::object> set_attributes(Request& request);
Task<json::object> change_tags(Request& request);
Task<json::object> list_tags(Request& request);

Task<json::object> send_message(Request& request);
Task<json::object> send_batch(Request& request);
Task<json::object> receive_messages(Request& request);
// A delete, or a change of visibility if the entry has a VisibilityTimeout.
Task<json::object> settle_message(Request& request);
Task<json::object> settle_batch(Request& request);

Task<json::object> start_move_task(Request& request);
Task<json::object> cancel_move_task(Request& request);
Task<json::object> list_move_tasks(Request& request);

}  // namespace kontiki::gateway::sqs
