#include "gateway/sqs/actions.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <utility>
#include <vector>

namespace kontiki::gateway::sqs {
namespace {

Field text(std::string_view name) {
  return {name};
}
Field number(std::string_view name) {
  return {name, Field::Kind::kNumber};
}
Field list(std::string_view name, std::string_view item, Shape members = {}) {
  return {name, Field::Kind::kList, false, item, std::move(members)};
}
Field map(std::string_view name, std::string_view item, Shape members = {}) {
  return {name, Field::Kind::kMap, false, item, std::move(members)};
}
Field tags(std::string_view name) {
  return {name, Field::Kind::kMap, false, "Tag", {}, "Key"};
}
Field required(Field field) {
  field.is_required = true;
  return field;
}
Shape with(Field first, Shape rest) {
  rest.insert(rest.begin(), std::move(first));
  return rest;
}

Field url() {
  return required(text("QueueUrl"));
}
Field typed_values(std::string_view name, std::string_view item) {
  return map(name, item,
             {required(text("DataType")), text("StringValue"), text("BinaryValue"),
              list("StringListValues", "StringListValue"), list("BinaryListValues", "BinaryListValue")});
}
Shape batch_of(std::string_view item, Shape entry) {
  return {url(), list("Entries", item, with(required(text("Id")), std::move(entry)))};
}
Shape results_of(std::string_view item, Shape entry) {
  return {list("Successful", item, with(text("Id"), std::move(entry))),
          list("Failed", "BatchResultErrorEntry",
               {text("Id"), text("SenderFault"), text("Code"), text("Message")})};
}

std::vector<Action> queue_actions() {
  using enum Effect;
  const Field attributes = map("Attributes", "Attribute");
  const Field name = required(text("QueueName"));
  // clang-format off
  return {
      {"CreateQueue", kChanges, create_queue, {name, attributes, tags("tags")}, {text("QueueUrl")}},
      {"DeleteQueue", kChanges, delete_queue, {url()}},
      {"PurgeQueue", kChanges, purge_queue, {url()}},
      {"GetQueueUrl", kReads, get_queue_url, {name, text("QueueOwnerAWSAccountId")}, {text("QueueUrl")}},
      {"ListQueues", kReads, list_queues, {text("QueueNamePrefix"), text("NextToken"), number("MaxResults")},
       {list("QueueUrls", "QueueUrl"), text("NextToken")}},
      {"ListDeadLetterSourceQueues", kReads, list_source_queues, {url(), text("NextToken"), number("MaxResults")},
       {list("queueUrls", "QueueUrl"), text("NextToken")}},
      {"GetQueueAttributes", kReads, get_attributes, {url(), list("AttributeNames", "AttributeName")}, {attributes}},
      {"SetQueueAttributes", kChanges, set_attributes, {url(), required(attributes)}},
      {"TagQueue", kChanges, change_tags, {url(), required(tags("Tags"))}},
      {"UntagQueue", kChanges, change_tags, {url(), required(list("TagKeys", "TagKey"))}},
      {"ListQueueTags", kReads, list_tags, {url()}, {tags("Tags")}},
      {"AddPermission"},
      {"RemovePermission"},
  };
  // clang-format on
}

std::vector<Action> message_actions() {
  using enum Effect;
  const Field attributes = typed_values("MessageAttributes", "MessageAttribute");
  const Field receipt = required(text("ReceiptHandle"));
  // clang-format off
  const Shape message = {required(text("MessageBody")), number("DelaySeconds"), attributes,
                         typed_values("MessageSystemAttributes", "MessageSystemAttribute"),
                         text("MessageDeduplicationId"), text("MessageGroupId")};
  const Shape sent = {text("MessageId"), text("MD5OfMessageBody"), text("MD5OfMessageAttributes"),
                      text("MD5OfMessageSystemAttributes"), text("SequenceNumber")};
  const Shape received = {text("MessageId"), text("ReceiptHandle"), text("MD5OfBody"), text("Body"),
                          map("Attributes", "Attribute"), text("MD5OfMessageAttributes"), attributes};
  const Shape change = {receipt, required(number("VisibilityTimeout"))};
  return {
      {"SendMessage", kMessages, send_message, with(url(), message), sent},
      {"SendMessageBatch", kMessages, send_batch, batch_of("SendMessageBatchRequestEntry", message),
       results_of("SendMessageBatchResultEntry", sent)},
      {"ReceiveMessage", kMessages, receive_messages,
       {url(), list("AttributeNames", "AttributeName"),
        list("MessageSystemAttributeNames", "MessageSystemAttributeName"),
        list("MessageAttributeNames", "MessageAttributeName"), number("MaxNumberOfMessages"),
        number("VisibilityTimeout"), number("WaitTimeSeconds"), text("ReceiveRequestAttemptId")},
       {list("Messages", "Message", received)}, true},
      {"DeleteMessage", kMessages, settle_message, {url(), receipt}},
      {"DeleteMessageBatch", kMessages, settle_batch, batch_of("DeleteMessageBatchRequestEntry", {receipt}),
       results_of("DeleteMessageBatchResultEntry", {})},
      {"ChangeMessageVisibility", kMessages, settle_message, with(url(), change)},
      {"ChangeMessageVisibilityBatch", kMessages, settle_batch,
       batch_of("ChangeMessageVisibilityBatchRequestEntry", change),
       results_of("ChangeMessageVisibilityBatchResultEntry", {})},
  };
  // clang-format on
}

std::vector<Action> move_actions() {
  using enum Effect;
  const Field source = required(text("SourceArn"));
  const Field rate = number("MaxNumberOfMessagesPerSecond");
  const Field moved = number("ApproximateNumberOfMessagesMoved");
  // clang-format off
  const Shape task = {text("TaskHandle"), text("Status"), source, text("DestinationArn"), rate, moved,
                      number("ApproximateNumberOfMessagesToMove"), text("FailureReason"), number("StartedTimestamp")};
  return {
      {"StartMessageMoveTask", kChanges, start_move_task, {source, text("DestinationArn"), rate}, {text("TaskHandle")}},
      {"CancelMessageMoveTask", kChanges, cancel_move_task, {required(text("TaskHandle"))}, {moved}},
      {"ListMessageMoveTasks", kReads, list_move_tasks, {source, number("MaxResults")},
       {list("Results", "ListMessageMoveTasksResultEntry", task)}},
  };
  // clang-format on
}

Task<json::object> get_caller_identity(Request& request) {
  const std::string& user = request.client().identity().user;
  json::object answer;
  answer["Account"] = kAccount;
  answer["UserId"] = user.empty() ? kAccount : std::string_view(user);
  answer["Arn"] = fmt::format("arn:aws:iam::{}:{}", kAccount, user.empty() ? "root" : "user/" + user);
  co_return answer;
}

// The one call of Amazon's STS. Tools such as Terraform check their keys with it before any other call.
Action identity_action() {
  return {.name = "GetCallerIdentity",
          .handler = get_caller_identity,
          .answer = {text("Arn"), text("UserId"), text("Account")},
          .service = "sts",
          .xml_namespace = "https://sts.amazonaws.com/doc/2011-06-15/"};
}

}  // namespace

std::span<const Action> actions() {
  static const std::vector<Action> kActions = [] {
    std::vector<Action> all = queue_actions();
    std::ranges::move(message_actions(), std::back_inserter(all));
    std::ranges::move(move_actions(), std::back_inserter(all));
    all.push_back(identity_action());
    return all;
  }();
  return kActions;
}

Outcome<const Action*> find_action(std::string_view name) {
  if (name.empty())
    return fault(Fault::kMissingAction,
                 "A request of SQS names its call, in the header X-Amz-Target or in the parameter Action.");
  const auto found = std::ranges::find(actions(), name, &Action::name);
  if (found == actions().end())
    return fault(Fault::kInvalidAction, fmt::format("SQS has no call {}.", quoted_text(name)));
  if (found->handler != nullptr) return &*found;
  return fault(Fault::kUnsupportedOperation,
               fmt::format("Kontiki does not offer {}, nor policies. Use `kontiki acl allow`.", name));
}

}  // namespace kontiki::gateway::sqs
