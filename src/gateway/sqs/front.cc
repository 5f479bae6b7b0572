#include "gateway/sqs/front.h"

#include "base/log.h"
#include "base/printable.h"
#include "gateway/calls/bearer.h"
#include "gateway/sqs/message.h"
#include "gateway/sqs/unknown_names.h"
#include "gateway/sqs/xml.h"
#include "sasl/crypto.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace kontiki::gateway::sqs {
namespace {

constexpr std::string_view kTargetField = "x-amz-target";
constexpr std::string_view kTargetPrefix = "AmazonSQS.";
constexpr std::string_view kUsualRegion = "us-east-1";
// A message whose every byte is written as \u00XX, and the rest of its request.
constexpr std::size_t kRequestBytesMax = 6 * std::size_t{kMessageBytesMax} + (256u << 10);
constexpr std::uint64_t kStrangerBytesMax = 16u << 10;  // of a body that is read before its key is known

bool is_json(const http::Request& request) {
  return request.field(kTargetField).has_value();
}

// "/ACCOUNT/NAME"
bool is_path_of_queue(std::string_view path) {
  const std::size_t slash = path.find_first_not_of("0123456789", 1);
  return slash != path.npos && slash > 1 && path[slash] == '/';
}

// A page can make a browser send a GET that has no Origin, for an image. Browsers name their language in each request.
Outcome<> check_not_of_a_page(const http::Request& request) {
  if (request.method == "POST" || !(request.field("accept-language") || request.field("referer"))) return {};
  return fault(Fault::kAccessDenied, "Browsers may not use SQS on a port without logins.");
}

Outcome<> read_json_call(std::string_view body, Request& request) {
  std::string_view target = request.call.request.field(kTargetField).value_or("");
  if (target.starts_with(kTargetPrefix)) target.remove_prefix(kTargetPrefix.size());
  const Outcome<const Action*> action = find_action(target);
  if (!action) return unexpected(action.error());
  request.action = *action;
  auto parsed = records::parse_json(body.empty() ? "{}" : body);
  if (!parsed || !parsed->is_object())
    return check_body(parsed ? "it must be a JSON object" : parsed.error());
  request.arguments = std::move(parsed->get_object());
  drop_unknown_names(request.call, request.arguments, request.action->arguments);
  return {};
}

Outcome<> read_form_call(std::string_view body, Form form, Request& request) {
  if (Outcome<> parsed = parse_form(body, form); !parsed) return parsed;
  const Outcome<const Action*> action = find_action(form["Action"]);
  if (!action) return unexpected(action.error());
  request.action = *action;
  std::erase_if(form, [](const auto& parameter) {
    return parameter.first == "Action" || parameter.first == "Version" ||
           parameter.first.starts_with("X-Amz-");
  });
  drop_unknown_names(request.call, form, request.action->arguments);
  Outcome<json::object> arguments = object_of_form(std::move(form), request.action->arguments);
  if (!arguments) return unexpected(arguments.error());
  request.arguments = std::move(*arguments);
  return {};
}

Outcome<> read_call(std::string_view body, Form& query, Request& request) {
  const http::Request& head = request.call.request;
  if (Outcome<> read =
          is_json(head) ? read_json_call(body, request) : read_form_call(body, std::move(query), request);
      !read)
    return read;
  const Shape& shape = request.action->arguments;
  if (is_path_of_queue(head.path) && !shape.empty() && shape.front().name == "QueueUrl")
    request.arguments.emplace("QueueUrl", head.path);
  return conform(request.arguments, shape);
}

Answer answer_of(const Call& call, std::string body, std::string request_id) {
  http::Response response;
  response.content_type = is_json(call.request) ? "application/x-amz-json-1.0" : "text/xml";
  response.body = std::move(body);
  response.fields.emplace_back("x-amzn-RequestId", std::move(request_id));
  return Answer(std::move(response));
}

}  // namespace

bool is_request(const http::Request& request) {
  if (request.method != "POST" && request.method != "GET") return false;
  if (request.field(kTargetField).value_or("").starts_with(kTargetPrefix)) return request.method == "POST";
  if (request.path != "/" && !is_path_of_queue(request.path)) return false;
  return request.method == "POST" || request.query.starts_with("Action=") ||
         request.query.contains("&Action=");
}

Answer refusal(const Call& call, const Problem& problem) {
  const FaultInfo& info = info_of(fault_of(problem));
  const std::string id = new_uuid(call.services.loop.clock.wall_ms());
  const json::object error{{"__type", fmt::format("com.amazonaws.sqs#{}", info.name)},
                           {"message", problem.message}};
  Answer answer =
      answer_of(call, is_json(call.request) ? json_text(error) : xml_error(info, problem.message, id), id);
  answer.response.status = static_cast<http::Status>(info.status);
  answer.response.fields.emplace_back(
      "x-amzn-query-error", fmt::format("{};{}", info.code, info.is_of_sender() ? "Sender" : "Receiver"));
  answer.say_when_to_retry(problem);
  return answer;
}

// Late, so that a client which repeats it does not fill the log.
Task<> Front::refuse_login(const Call& call, const Signature& signature, const Problem& problem) {
  // A key that is unknown may be a secret in the wrong place.
  const bool is_known = fault_of(problem) == Fault::kSignatureDoesNotMatch;
  const std::string reason =
      is_known ? fmt::format("a wrong signature for the access key {}", printable(signature.key_id))
               : "an unknown access key";
  log(LogLevel::kWarning, "Refused an SQS request of {}: {}.", call.request.remote, reason);
  audit_refused_login(call, "SQS", "", reason);
  co_await services_.loop.pause(100 * kMillisecondUs);
  co_await unexpected(problem);
}

Task<std::string> Front::signed_body(Request& request, const Signature& signature, const Form& query) {
  Call& call = request.call;
  const Problem unknown_key(
      Code::kNotLoggedIn, "The access key is unknown, or its user is deleted. See `kontiki user key list`.");
  co_await check_time(signature, services_.loop.clock.wall_ms());
  if (call.request.body_bytes.value_or(UINT64_MAX) > kStrangerBytesMax ||
      call.request.field("content-encoding")) {
    const auto early = co_await services_.logins.access_key(signature.key_id);
    if (!early) co_await refuse_login(call, signature, unknown_key);
  }
  std::string body = co_await call.body(kRequestBytesMax);
  const auto found = co_await services_.logins.access_key(signature.key_id);
  if (!found) co_await refuse_login(call, signature, unknown_key);
  const metadata::AccessKey key = found.value_or(metadata::AccessKey());
  const std::vector<std::string> urls = possible_base_urls(call.request, call.base_url());
  const auto signed_url = std::ranges::find_if(urls, [&](const std::string& url) {
    return sasl::are_equal(signature.value, sign(signature, key.secret, call.request, url, query, body));
  });
  if (signed_url == urls.end()) {
    const auto wrong =
        fault(Fault::kSignatureDoesNotMatch,
              "The signature does not match. Check the secret key. A proxy must pass on the Host.");
    co_await refuse_login(call, signature, wrong.error());
  }
  request.base_url = *signed_url;
  call.login = services_.logins.add({.user = key.user, .access_key = signature.key_id});
  co_return body;
}

Task<Request> Front::admit(Call& call) {
  Form query;
  co_await parse_form(call.request.query, query);
  const Outcome<Signature> signature = read_signature(call.request, query);
  Request request{.call = call, .takers = takers_, .move_tasks = move_tasks_, .unenforced = unenforced_};
  std::string body;
  if (services_.options.needs_login) {
    if (!signature) co_await unexpected(signature.error());
    body = co_await signed_body(request, *signature, query);
  } else {
    co_await check_not_of_a_page(call.request);
    request.base_url = possible_base_urls(call.request, call.base_url()).front();
    body = co_await call.body(kRequestBytesMax);
  }
  request.region = signature && is_plain_name(signature->region) ? signature->region : kUsualRegion;
  co_await read_call(body, query, request);
  if (services_.options.needs_login && signature->service != request.action->service)
    co_await fault(Fault::kSignatureDoesNotMatch,
                   fmt::format("The Credential of {} must name the service '{}'.", request.action->name,
                               request.action->service));
  call.change = std::string("SQS ").append(request.action->name);
  co_await access_.admit_identified(call, request.action->effect);
  co_return request;
}

Task<Answer> Front::answer(Request& request) {
  const Action& action = *request.action;
  const json::object result = co_await action.handler(request);
  const std::string id = new_uuid(request.now_ms());
  co_return answer_of(request.call,
                      is_json(request.call.request)
                          ? json_text(result)
                          : xml_answer(action.name, result, action.answer, id, action.xml_namespace),
                      id);
}

}  // namespace kontiki::gateway::sqs
