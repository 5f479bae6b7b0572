// The parts of SQS's protocol that need no broker. The signatures and the MD5 sum were made with botocore and hashlib.
#include "gateway/sqs/actions.h"
#include "gateway/sqs/attributes.h"
#include "gateway/sqs/form.h"
#include "gateway/sqs/message.h"
#include "gateway/sqs/signature.h"
#include "gateway/sqs/xml.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <string>

namespace kontiki::gateway::sqs {
namespace {

using ::testing::HasSubstr;

constexpr std::int64_t kSignedMs = 1'769'903'999'000;

template <class T>
std::string_view fault_name(const Outcome<T>& outcome) {
  return outcome ? "none" : info_of(fault_of(outcome.error())).name;
}

json::object object_of(std::string_view text) {
  return records::parse_json(text).value().as_object();
}

Outcome<json::object> read_form(std::string_view action, std::string_view text) {
  const Shape& shape = find_action(action).value()->arguments;
  Form form;
  if (const Outcome<> parsed = parse_form(text, form); !parsed) return unexpected(parsed.error());
  Outcome<json::object> object = object_of_form(form, shape);
  if (!object) return object;
  if (const Outcome<> conforms = conform(*object, shape); !conforms) return unexpected(conforms.error());
  return object;
}

TEST(SqsFormTest, AFormBecomesWhatJsonWouldSay) {
  const auto batch =
      read_form("DeleteMessageBatch",
                "QueueUrl=a+b%2B&DeleteMessageBatchRequestEntry.10.Id=late&"
                "DeleteMessageBatchRequestEntry.10.ReceiptHandle=&"
                "DeleteMessageBatchRequestEntry.2.Id=early&DeleteMessageBatchRequestEntry.2.ReceiptHandle=r");
  EXPECT_EQ(batch.value(),
            object_of(R"({"QueueUrl": "a b+", "Entries": [{"Id": "early", "ReceiptHandle": "r"},
                                                                          {"Id": "late", "ReceiptHandle": ""}]})"));
  EXPECT_EQ(read_form("SetQueueAttributes", "QueueUrl=q&Attribute.Name=a&Attribute.Value=1").value(),
            object_of(R"({"QueueUrl": "q", "Attributes": {"a": "1"}})"));
  EXPECT_EQ(read_form("ReceiveMessage", "QueueUrl=q&AttributeName=All&WaitTimeSeconds=5").value(),
            object_of(R"({"QueueUrl": "q", "AttributeNames": ["All"], "WaitTimeSeconds": 5})"));
}

TEST(SqsFormTest, NothingInAFormIsIgnored) {
  for (const char* text :
       {"QueueUrl=q&QueueUrl=r", "QueueUrl=q&Color=red", "QueueUrl=q&WaitTimeSeconds=1s",
        "QueueUrl=q&AttributeName.1=a&AttributeName.01=b", "QueueUrl=q&AttributeName.1.x=a"})
    EXPECT_EQ(fault_name(read_form("ReceiveMessage", text)), "InvalidParameterValue") << text;
  EXPECT_EQ(
      fault_name(read_form("TagQueue", "QueueUrl=q&Tag.1.Key=a&Tag.1.Value=1&Tag.2.Key=a&Tag.2.Value=2")),
      "InvalidParameterValue");
  EXPECT_EQ(fault_name(read_form("ReceiveMessage", "QueueUrl=%4")), "MalformedQueryString");
  EXPECT_EQ(fault_name(read_form("ReceiveMessage", "")), "MissingParameter");
  std::string many = "QueueUrl=q";
  for (std::size_t i = 0; i < kFormParametersMax; ++i) many += "&AttributeName." + std::to_string(i) + "=a";
  EXPECT_EQ(fault_name(read_form("ReceiveMessage", many)), "InvalidParameterValue");
}

TEST(SqsXmlTest, UsersTextStaysText) {
  const json::object tags{{"Tags", json::object{{"</Key>", "a&b\r\n\x01\xFF"}}}};
  EXPECT_THAT(xml_answer("ListQueueTags", tags, find_action("ListQueueTags").value()->answer, "id"),
              HasSubstr("<ListQueueTagsResult><Tag><Key>&lt;/Key&gt;</Key>"
                        "<Value>a&amp;b&#xD;\n\xEF\xBF\xBD\xEF\xBF\xBD</Value></Tag></ListQueueTagsResult>"));
  EXPECT_TRUE(is_xml_text("\t\xEF\xBF\xBD\xF0\x9F\x98\x80"));
  for (const char* text : {"\x0B", "a\xEF\xBF\xBE", "\xED\xA0\x80", "\xEF"}) EXPECT_FALSE(is_xml_text(text));
}

TEST(SqsXmlTest, AForbiddenCharacterIsFoundAtEachPlaceOfALongText) {
  const std::string plain(50, 'x');
  for (std::size_t place = 0; place <= plain.size(); ++place) {
    for (const char* text : {"\x1F", "\xEF\xBF\xBF"})
      EXPECT_FALSE(is_xml_text(std::string(plain).insert(place, text))) << place;
    for (const char* text : {"\n", "\xEF\xBF\xBD"})
      EXPECT_TRUE(is_xml_text(std::string(plain).insert(place, text))) << place;
  }
}

http::Request signed_post(const std::string& headers = "content-type;host;x-amz-date;x-amz-target;x-note") {
  http::Request request;
  request.method = "POST";
  request.path = "/";
  request.fields = {
      {"content-type", "application/x-amz-json-1.0"},
      {"x-amz-target", "AmazonSQS.ListQueues"},
      {"x-note", "a   b"},
      {"x-amz-date", "20260131T235959Z"},
      {"authorization",
       "AWS4-HMAC-SHA256 Credential=KEY/20260131/eu-west-1/sqs/aws4_request, "
       "SignedHeaders=" +
           headers + ", Signature=c9d5c2fa1dc0f3d4e5c101e7eccda9ecdb7fd56e63220bf6cb9b2bb591cddfd2"}};
  return request;
}

TEST(SqsSignatureTest, ItCoversTheSecretTheHostTheCallAndTheBody) {
  http::Request request = signed_post();
  const Signature signature = read_signature(request, {}).value();
  EXPECT_EQ(signature.key_id, "KEY");
  EXPECT_EQ(sign(signature, "secret", request, "http://localhost:9094", {}, "{}"), signature.value);
  EXPECT_NE(sign(signature, "secreT", request, "http://localhost:9094", {}, "{}"), signature.value);
  EXPECT_NE(sign(signature, "secret", request, "http://localhost:9095", {}, "{}"), signature.value);
  EXPECT_NE(sign(signature, "secret", request, "http://localhost:9094", {}, "{ }"), signature.value);
  request.fields[1].second = "AmazonSQS.PurgeQueue";
  EXPECT_NE(sign(signature, "secret", request, "http://localhost:9094", {}, "{}"), signature.value);
  for (const char* headers : {"host;x-amz-date", "x-amz-date;x-amz-target", "host;host;x-amz-target"})
    EXPECT_EQ(fault_name(read_signature(signed_post(headers), {})), "IncompleteSignature") << headers;

  for (const std::int64_t off_ms : {-900'000, 900'000}) {
    EXPECT_TRUE(check_time(signature, kSignedMs + off_ms));
    EXPECT_EQ(fault_name(check_time(signature, kSignedMs + off_ms + off_ms / 900)), "SignatureDoesNotMatch");
  }
}

TEST(SqsSignatureTest, AUrlBehindAProxyIsValidForItsOwnTime) {
  http::Request request;
  request.method = "GET";
  request.path = "/000000000000/jobs";
  Form query;
  ASSERT_TRUE(
      parse_form("Action=SendMessage&MessageBody=a+b%2b%C3%A4&X-Amz-Algorithm=AWS4-HMAC-SHA256&"
                 "X-Amz-Credential=KEY%2F20260131%2Feu-west-1%2Fsqs%2Faws4_request&"
                 "X-Amz-Date=20260131T235959Z&X-Amz-Expires=60&X-Amz-SignedHeaders=host&"
                 "X-Amz-Signature=84a477776a2dcd3ac29f4f0afa84a02c4ee229983f306bebc7cbd8df3b0dc56e",
                 query));
  const Signature signature = read_signature(request, query).value();
  EXPECT_EQ(sign(signature, "secret", request, "https://example.org/mq", query, ""), signature.value);
  EXPECT_TRUE(check_time(signature, kSignedMs + 60'000));
  EXPECT_FALSE(check_time(signature, kSignedMs + 61'000));
}

class SqsMessageTest : public ::testing::Test {
 protected:
  void make_queue(const std::string& name, std::string_view attributes) {
    const bool is_fifo = name.ends_with(".fifo");
    queue_ = {.name = name, .topic = std::make_shared<kafka::MetadataResponse::Topic>()};
    for (const auto& [setting, value] :
         settings_of_new_queue(settings_for(object_of(attributes), is_fifo).value(), is_fifo, 0))
      queue_.configs[setting] = value.value_or("");
    queue_.configs["queue.enable"] = "true";
    ASSERT_EQ(metadata::check_topic_configs(queue_.configs), std::nullopt);
    queue_.rules = metadata::topic_settings(queue_.configs).queue.rules.value_or(metadata::QueueRules());
  }
  Outcome<NewMessage> send(std::string_view entry) {
    entry_ = object_of(entry);
    return read_message(entry_, queue_, kSignedMs);
  }
  json::object receive(const records::RecordView& record) const {
    const json::object all = object_of(R"({"AttributeNames": ["All"], "MessageAttributeNames": [".*"]})");
    return message_json(record, 1, {queue_, all, "here", 0});
  }

  Queue queue_;
  json::object entry_;
};

TEST_F(SqsMessageTest, AMessageComesBackFromItsRecord) {
  make_queue("a.fifo", R"({"FifoQueue": "True", "DeduplicationScope": "messageGroup", "DelaySeconds": "2"})");
  const NewMessage sent = send(R"({"MessageBody": "x", "MessageGroupId": "g", "MessageDeduplicationId": "d",
      "MessageAttributes": {"ttl": {"DataType": "Number", "StringValue": "1"},
                            "b": {"DataType": "Binary.gif", "BinaryValue": "AP8="}}})")
                              .value();
  EXPECT_EQ(sent.answer.at("MD5OfMessageAttributes"), "3af315c26ee068754e73066eb87af873");
  const std::map<std::string, std::string> headers(sent.headers.begin(), sent.headers.end());
  EXPECT_FALSE(headers.contains("ttl")) << "the broker would let the message expire";
  EXPECT_EQ(headers.at("x-opt-unique-id"), "g d");
  EXPECT_EQ(headers.at("x-opt-delivery-time"), std::to_string(kSignedMs + 2000));

  records::RecordView record;
  record.key = sent.group;
  record.value = sent.body;
  for (const auto& [name, value] : headers) record.headers.emplace_back(name, value);
  const json::object got = receive(record);
  EXPECT_EQ(got.at("MessageId"), sent.answer.at("MessageId"));
  EXPECT_EQ(got.at("MessageAttributes"), entry_.at("MessageAttributes"));
  EXPECT_EQ(got.at("MD5OfMessageAttributes"), sent.answer.at("MD5OfMessageAttributes"));
  EXPECT_EQ(got.at("Attributes").at("SentTimestamp").as_string(), std::to_string(kSignedMs));
  EXPECT_EQ(got.at("Attributes").at("MessageDeduplicationId"), "d");
}

TEST_F(SqsMessageTest, AnyRecordIsAMessage) {
  make_queue("a", "{}");
  records::RecordView record;
  record.headers = {
      {"AWS.MessageId", "mine"}, {"n", "\xFF"}, {"AWS.Type.n", "Number"}, {"a b", "c"}, {"null", {}}};
  const json::object got = receive(record);
  EXPECT_EQ(got.at("Body"), "");
  EXPECT_EQ(got.at("MessageAttributes"),
            object_of(R"({"n": {"DataType": "Binary", "BinaryValue": "/w=="}})"));
  EXPECT_EQ(got.at("MessageId").as_string().size(), 36U);
  EXPECT_EQ(receive(record).at("MessageId"), got.at("MessageId"));
  ++record.offset;
  EXPECT_NE(receive(record).at("MessageId"), got.at("MessageId"));
}

TEST_F(SqsMessageTest, WhatAmazonRefusesIsRefused) {
  make_queue("a.fifo", R"({"FifoQueue": "true"})");
  EXPECT_EQ(fault_name(send(R"({"MessageBody": "x", "MessageDeduplicationId": "d"})")), "MissingParameter");
  for (const std::string more :
       {R"("MessageGroupId": "g")", R"("MessageGroupId": "a b", "MessageDeduplicationId": "d")",
        R"("MessageGroupId": "g", "MessageDeduplicationId": "d", "DelaySeconds": 1)"})
    EXPECT_EQ(fault_name(send(R"({"MessageBody": "x", )" + more + "}")), "InvalidParameterValue") << more;
  make_queue("a", "{}");
  for (const std::string attribute : {R"("aws.x": {"DataType": "String", "StringValue": "a"})",
                                      R"("a": {"DataType": "Number", "StringValue": "nan"})",
                                      R"("a": {"DataType": "Text", "StringValue": "a"})",
                                      R"("a": {"DataType": "Binary", "StringValue": "a"})"})
    EXPECT_EQ(fault_name(send(R"({"MessageBody": "x", "MessageAttributes": {)" + attribute + "}}")),
              "InvalidParameterValue")
        << attribute;
}

}  // namespace
}  // namespace kontiki::gateway::sqs
