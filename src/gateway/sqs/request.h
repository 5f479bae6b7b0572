// Request: one call of SQS, as its handler sees it. It lives in the Front's coroutine, and outlives the handler's Task.
#pragma once

#include "gateway/calls/call.h"
#include "gateway/sqs/queue.h"
#include "kafka_client/jobs/queues.h"
#include "kafka_client/taking/jobs.h"

#include <functional>
#include <string>
#include <string_view>
#include <vector>

namespace kontiki::gateway::sqs {

struct Action;
class MoveTasks;
class Unenforced;

struct Request {
  Call& call;
  kafka_client::Takers& takers;
  MoveTasks& move_tasks;
  Unenforced& unenforced;
  const Action* action = nullptr;
  json::object arguments = {};  // they conform to the action's shape
  std::string base_url = {};    // by which the client has reached the broker
  std::string region = {};      // of the signature; it shows in ARNs

  Client& client() const { return *call.client; }
  std::int64_t now_ms() const { return call.services.loop.clock.wall_ms(); }
  std::string text(std::string_view name) const { return std::string(text_in(arguments, name).value_or("")); }
  std::string url_of(std::string_view queue) const;
};

// These read the settings from this broker's memory, so the right to describe a queue is enough. Every right to use it
// includes that.
Task<Queue> queue_named(Client& client, std::string name);
// Also a topic for dead letters, such as dlq.NAME, with the default rules. SQS can only move its letters back.
Task<Queue> queue_or_letters_named(Client& client, std::string name);
Task<Queue> queue_of(const Request& request);  // by its QueueUrl
// For answers: its settings and rules name no topic that the user may not describe.
Task<Queue> as_shown(Client& client, const Queue& queue);
// In their order. With `dead_letter_topic`, only the queues whose letters go there.
Task<std::vector<std::string>> queue_names(Client& client, std::string dead_letter_topic);
Task<kafka_client::JobCounts> count_messages(Client& client, const Queue& queue);
Terms terms_of(const Request& request);

// Gives a setting the value that `edit` derives from the queue. If another call changes the setting in between, at any
// broker, then `edit` runs again with the new state.
using SettingEdit = std::function<Outcome<std::string>(const Queue&)>;
Task<> edit_setting(Client& client, const std::string& queue_name, const std::string& setting,
                    const SettingEdit& edit);

}  // namespace kontiki::gateway::sqs
