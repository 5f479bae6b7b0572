// A message of SQS as a record: its body is the value, its group the key, and its attributes are headers. docs/build/sqs.md has
// the names of the other headers. Pure but for the random part of an id.
#pragma once

#include "gateway/sqs/queue.h"
#include "model/record_headers.h"
#include "records/record_view.h"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace kontiki::gateway::sqs {

struct Attribute {
  std::string type = {};   // String, Number or Binary, with an optional ".label"
  std::string value = {};  // without base64
};
using Attributes = std::map<std::string, Attribute>;
std::string md5_of(const Attributes& attributes);

// A UUID of version 7, which holds the time.
std::string new_uuid(std::int64_t now_ms);
// 20 digits, so that they rise as text too.
std::string sequence_number(std::int64_t offset);

// It points into the arguments of its request.
struct NewMessage {
  std::string_view body = {};
  std::optional<std::string_view> group = {};
  std::vector<std::pair<std::string, std::string>> headers = {};
  std::size_t bytes = 0;     // as SQS counts them
  json::object answer = {};  // its id and its MD5 sums
};
// `entry`: the arguments of SendMessage, or an entry of a batch. `trace`: the request's X-Amzn-Trace-Id, for a message
// without an AWSTraceHeader of its own.
Outcome<NewMessage> read_message(const json::object& entry, const Queue& queue, std::int64_t now_ms,
                                 std::string_view trace = {});
// The part of read_message() that checks the group and the deduplication id.
Outcome<> check_group_and_id(const json::object& entry, const Queue& queue);

// One ReceiveMessage.
struct Reception {
  const Queue& queue;
  const json::object& arguments;
  std::string_view region;
  std::int64_t now_ms;
  // A message that was received before had its first receive at this time.
  std::optional<std::int64_t> first_ms = {};
};
inline constexpr std::string_view kFirstReceive = "ApproximateFirstReceiveTimestamp";
bool asks_for_system_attribute(const json::object& arguments, std::string_view name);
// With the attributes that the arguments ask for, and without the ReceiptHandle. The record may be any producer's.
json::object message_json(const records::RecordView& record, std::int64_t deliveries,
                          const Reception& reception);

}  // namespace kontiki::gateway::sqs
