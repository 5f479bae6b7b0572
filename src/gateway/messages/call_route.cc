// POST /queues/{queue}/call: the worker that holds a job calls children. The gateway saves the call, adds the children
// that have no end yet, and answers with the step. All of that happens as the worker's user, and can be repeated.
// See docs/design/steps.md.
#include "gateway/messages/child_hasher.h"
#include "gateway/messages/handlers.h"
#include "gateway/messages/job_to_add.h"
#include "gateway/messages/screening.h"
#include "gateway/messages/step_routes.h"
#include "gateway/messages/verdicts.h"
#include "kafka/messages/job_calls.h"
#include "kafka/partitioner.h"
#include "kafka_client/steps/delivery.h"
#include "kafka_client/steps/parent_link.h"
#include "kafka_client/steps/step_json.h"
#include "model/child_jobs.h"
#include "model/topic_name.h"

#include <boost/json/monotonic_resource.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <map>
#include <utility>

namespace kontiki::gateway {
namespace {

constexpr auto kCallFields =
    std::to_array<std::string_view>({"receipt", "name", "timeout", "digest", "children", "for"});
constexpr auto kChildFields = std::to_array<std::string_view>(
    {"queue", "value", "key", "id", "delay", "token", "priority", "headers", "ttl", "keeps_place"});
// So many children without a key go to one partition, and the next ones to another. A small call is then one batch.
constexpr std::size_t kChildrenInRun = 16;
// A queue knows an ended child for two minutes. A later add would store it again.
constexpr std::int64_t kAddingChildrenUs = 45 * kSecondUs;

// One request. It lives in its handler.
class ChildCall {
 public:
  ChildCall(Call& call, Slice body, std::size_t turn)
      : call_(call), body_(std::move(body)), turn_(turn), delivery_{call.arguments[0]} {}

  Task<Answer> run() {
    const Task<> parsing = call_.work_on_body(body_.size(), [this] { return parse(); });
    co_await parsing;
    co_await kafka_client::require_steps(client(), delivery_);
    for (auto& named : targets_) co_await look_up(named.first, named.second);
    const Task<> placing = call_.work_on_body(body_.size(), [this] { return place_children(); });
    co_await placing;

    const std::int64_t until_us = call_.services.loop.now_us() + kAddingChildrenUs;
    const kafka_client::StepAction action{"save the call", request_.name};
    const auto saved = co_await kafka_client::insist_as_holder(client(), delivery_, request_, action);
    const JobSteps steps = co_await kafka_client::steps_in_answer(saved.steps);
    json::array shown = co_await kafka_client::steps_json_for_worker(steps);
    if (shown.size() != 1) co_await refuse(Code::kKafka, "The broker's answer lacks the call.");
    if (!saved.indexes.empty()) co_await follow_saved_order(saved.indexes, shown.front().as_object());

    const Task<> packing = call_.work_on_body(body_.size(), [&] { return pack(saved.unfinished); });
    co_await packing;
    co_await add_in_time(until_us);
    if (waits_) co_await kafka_client::wait_in_steps(client(), delivery_, *waits_);
    json::object answer;
    answer["step"] = std::move(shown.front());
    co_return Answer(json::value(std::move(answer)));
  }

 private:
  struct Target {
    bool has_keys = false;
    QueueToWrite queue = {};
    kafka::Partitioner partitioner = kafka::Partitioner::kMurmur2;
    std::size_t without_key = 0;                       // the children that have got their partition
    std::map<std::int32_t, std::int32_t> places = {};  // the index in the request, by partition
    std::optional<Producer> producer = {};
    std::vector<std::int32_t> packed = {};  // the numbers of the producer's children
  };
  struct Child {
    JobToAdd job;
    Target* target = nullptr;
  };

  Client& client() const { return *call_.client; }

  Outcome<> parse() {
    auto parsed = records::parse_json(body_.text(), &memory_);
    if (!parsed) return check_body(parsed.error());
    std::string error;
    const JsonFields fields = only_fields(parsed_.emplace(std::move(*parsed)), kCallFields, error);
    request_.name = fields.text("name");
    request_.wait_ms = wait_time_in(fields, "timeout").value_or(-1);
    if (fields.has("digest")) request_.digest = fields.text("digest");
    if (fields.has("for")) waits_ = step_waits_in(fields, error);
    fields.text("receipt");
    const json::array& children = fields.array("children");
    if (!error.empty()) return check_body(error);
    auto receipt = receipt_in(fields.field("receipt"));
    if (!receipt) return unexpected(receipt.error());
    delivery_.receipt = std::move(*receipt);
    if (children.size() > kCallChildrenMax)
      return refuse(
          Code::kStepsTooLarge,
          fmt::format("The call has {} children, and a job may have {}. Let children call the others.",
                      children.size(), kCallChildrenMax));
    children_.reserve(children.size());
    ChildHasher hasher(now_ms_);
    for (const json::value& entry : children) {
      const JsonFields child = only_fields(entry, kChildFields, error);
      const std::string_view queue = child.text("queue");
      if (!is_valid_topic_name(queue)) child.reject("queue", "the name of a queue");
      JobToAdd job = job_to_add(child, error);
      if (!error.empty()) return check_body(fmt::format("in child {}, {}", children_.size(), error));
      Target& target = targets_[std::string(queue)];
      target.has_keys |= job.key.has_value();
      hasher.add(queue, job);
      children_.push_back({std::move(job), &target});
    }
    request_.contents = encode_call_contents(hasher.finish());
    return kafka_client::check_step_name(request_.name);
  }

  Task<> look_up(const std::string& name, Target& target) {
    target.queue = co_await queue_to_write(client(), name, AddTarget::kQueue);
    if (target.has_keys && target.queue.topic->partitions.size() > 1)
      target.partitioner = co_await client().partitioner_of(*target.queue.topic);
    target.producer.emplace(client(), target.queue.topic, turn_);
  }

  void add_headers(std::size_t number, Bytes call_header, NewRecord& record) const {
    add_option_headers(children_[number].job, record);
    const std::string parent =
        kafka_client::ParentLink{delivery_.queue, delivery_.receipt.partition, delivery_.receipt.offset,
                                 static_cast<std::int32_t>(number), request_.name}
            .text();
    record.add({kafka_client::kParentHeader, as_bytes(parent)});
    record.add({kCallHeader, call_header});
  }

  // A child that its queue can never take opens no call.
  Outcome<> place_children() {
    const Slice header_of_equal_size = encode_call_header({.origin = {.parent_place = {delivery_.queue}}});
    NewRecord record(0, std::nullopt, std::nullopt);
    request_.children.reserve(children_.size());
    for (std::size_t number = 0; number < children_.size(); ++number) {
      const JobToAdd& job = children_[number].job;
      Target& target = *children_[number].target;
      if (const auto objection = objection_to_options(job, target.queue))
        return refuse(Code::kBadRequest, fmt::format("Child {} is refused, because {}.", number, *objection));
      record.assign(now_ms_, job.key.transform(as_bytes), as_bytes(job.value));
      add_headers(number, header_of_equal_size.bytes(), record);
      if (const auto too_large = objection_to_size(*target.queue.settings, record))
        return refuse(Code::kTooLarge, fmt::format("Child {} {}. No child is stored.", number, *too_large));
      const auto& topic = *target.queue.topic;
      const std::int32_t partition =
          job.key ? kafka::partition_of_key(target.partitioner, as_bytes(*job.key), topic.partitions.size())
                  : kafka_client::partition_in_turn(topic, turn_ + target.without_key++ / kChildrenInRun);
      const auto [place, is_new] =
          target.places.emplace(partition, static_cast<std::int32_t>(request_.places.size()));
      if (is_new) request_.places.push_back({*topic.name, partition});
      request_.children.push_back({place->second});
      if (job.key && target.queue.settings->queue.rules->is_ordered)
        request_.children.back().key = Slice::copy_of(*job.key);
    }
    return {};
  }

  // The broker numbers the children as the first request did, and the worker gets their ends in its own order.
  Outcome<> follow_saved_order(const std::vector<std::int32_t>& indexes, json::object& step) {
    json::array* ends = step.contains("children") ? step["children"].if_array() : nullptr;
    const auto is_known = [this](std::int32_t index) { return index >= 0 && index < std::ssize(children_); };
    if (indexes.size() != children_.size() || !std::ranges::all_of(indexes, is_known) ||
        (ends != nullptr && ends->size() != indexes.size()))
      return refuse(Code::kKafka, "The broker's answer names an unknown child.");
    std::vector<Child> given = std::exchange(children_, {});
    json::array saved_ends = ends == nullptr ? json::array() : *ends;
    for (std::size_t number = 0; number < indexes.size(); ++number) {
      const auto index = static_cast<std::size_t>(indexes[number]);
      children_.push_back(std::move(given[index]));
      if (ends != nullptr) (*ends)[index] = std::move(saved_ends[number]);
    }
    return {};
  }

  Outcome<> pack(const std::vector<kafka::CallChildrenResponse::Child>& unfinished) {
    for (const auto& one : unfinished) {
      const auto number = static_cast<std::size_t>(one.number);
      if (number >= children_.size())
        return refuse(Code::kKafka, "The broker's answer names an unknown child.");
      const JobToAdd& job = children_[number].job;
      Target& target = *children_[number].target;
      const auto added = target.producer->add(one.partition, now_ms_, job.key, job.value);
      if (!added) return unexpected(added.error());
      add_headers(number, one.header.bytes(), **added);
      target.packed.push_back(one.number);
    }
    return {};
  }

  // A refusal may leave other children stored. They are cancelled when the call closes.
  static Outcome<> check_added(const Target& target,
                               const std::vector<Outcome<Producer::Written>>& outcomes) {
    const auto cause = kafka_client::cause_of_failure(outcomes);
    if (!cause) return {};
    Problem problem = outcomes[*cause].error();
    if (problem.error == kafka::ErrorCode::kInvalidRecord)
      problem.message = fmt::format("Child {} is refused. {}", target.packed[*cause], problem.message);
    if (problem.error == kafka::ErrorCode::kInvalidPartitions) problem.code = Code::kUnavailable;
    return unexpected(std::move(problem));
  }

  Task<> add_children() {
    for (auto& named : targets_) {
      Target& target = named.second;
      // The children of one key keep their order.
      target.producer->set_options({.leaves_no_gap = true});
      const auto outcomes = co_await target.producer->send(client());
      co_await check_added(target, outcomes);
    }
  }

  Task<> add_in_time(std::int64_t until_us) {
    Signal ended(call_.services.loop);
    Task<> adding = add_children();
    if (!adding.is_done()) {
      adding.when_done([&ended] { ended.notify(); });
      co_await ended.wait_until(until_us);
    }
    if (!adding.is_done())
      co_await refuse(Code::kUnavailable,
                      "The queues have not stored all children yet. Send the request again.");
    co_await adding;
  }

  // These are set once.
  Call& call_;
  const Slice body_;
  const std::size_t turn_;
  const std::int64_t now_ms_ = call_.services.loop.clock.wall_ms();

  // These come from the body. Invariant: the children point into parsed_ and targets_.
  json::monotonic_resource memory_{2 * body_.size()};
  std::optional<json::value> parsed_;
  kafka_client::Delivery delivery_;
  std::map<std::string, Target> targets_;  // by queue; bounded by the children
  std::vector<Child> children_;
  kafka::CallChildrenRequest request_;
  // With these, the request is also the verdict of the delivery.
  std::optional<std::vector<kafka_client::StepWait>> waits_;
};

Task<Answer> call_children(Call& call, std::size_t turn) {
  const Slice body = co_await call.uncounted_body();
  co_await call.hold_for_all_values(body);
  ChildCall children(call, body, turn);
  co_return co_await children.run();
}

}  // namespace

void add_call_route(Routes& routes) {
  routes.add({"POST", "/queues/{}/call", Effect::kMessages, "",
              [turn = std::size_t{0}](Call& call) mutable { return call_children(call, turn++); }});
}

}  // namespace kontiki::gateway
