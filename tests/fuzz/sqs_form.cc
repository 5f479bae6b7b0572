// The forms of SQS. Input: the body of a request. A message that is taken must come back from its record unchanged.
#include "base/check.h"
#include "fuzz/fuzzer.h"
#include "gateway/sqs/actions.h"
#include "gateway/sqs/attributes.h"
#include "gateway/sqs/form.h"
#include "gateway/sqs/message.h"
#include "gateway/sqs/xml.h"

#include <memory>

using namespace kontiki;

KONTIKI_FUZZER(sqs_form) {
  namespace sqs = gateway::sqs;
  sqs::Form form;
  if (!sqs::parse_form(as_text(input), form)) return;
  const auto action = sqs::find_action(form["Action"]);
  if (!action) return;
  form.erase("Action");
  const sqs::Shape& shape = (*action)->arguments;
  auto arguments = sqs::object_of_form(form, shape);
  if (!arguments || !sqs::conform(*arguments, shape)) return;
  CHECK(sqs::is_xml_text(sqs::xml_answer("Echo", *arguments, shape, "")), "XML holds any text");
  if (const auto settings = sqs::settings_for(sqs::map_in(*arguments, "Attributes"), true))
    for (const auto& [name, value] : *settings)
      CHECK(!metadata::check_topic_config(name, value.value_or("")), "an attribute is a setting");

  const sqs::Queue queue{.name = "jobs", .topic = std::make_shared<kafka::MetadataResponse::Topic>()};
  const auto sent = sqs::read_message(*arguments, queue, 0);
  if (!sent) return;
  records::RecordView record;
  record.value = sent->body;
  for (const auto& [name, value] : sent->headers) record.headers.emplace_back(name, value);
  const boost::json::object all{{"MessageAttributeNames", boost::json::array(1, "All")}};
  const boost::json::object got = sqs::message_json(record, 1, {queue, all, "here", 0});
  CHECK(sqs::text_in(got, "MD5OfBody") == sqs::text_in(sent->answer, "MD5OfMessageBody"),
        "the body is whole");
  CHECK(sqs::text_in(got, "MD5OfMessageAttributes") == sqs::text_in(sent->answer, "MD5OfMessageAttributes"),
        "the attributes are whole");
}
KONTIKI_FUZZER_END
