// The signatures of SQS. Input: three lines, the query, X-Amz-Date and Authorization. An empty header is left out.
#include "base/check.h"
#include "fuzz/fuzzer.h"
#include "gateway/sqs/signature.h"

#include <algorithm>

using namespace kontiki;

KONTIKI_FUZZER(sqs_signature) {
  namespace sqs = gateway::sqs;
  std::string_view rest = as_text(input);
  const auto next_line = [&rest] {
    const std::string_view line = rest.substr(0, rest.find('\n'));
    rest.remove_prefix(std::min(line.size() + 1, rest.size()));
    return line;
  };
  sqs::Form query;
  if (!sqs::parse_form(next_line(), query)) return;
  http::Request request;
  request.method = "POST";
  request.path = "/";
  for (const char* name : {"x-amz-date", "authorization"})
    if (const std::string_view value = next_line(); !value.empty()) request.fields.emplace_back(name, value);
  const auto signature = sqs::read_signature(request, query);
  if (!signature) return;
  constexpr std::int64_t kEightDaysMs = 691'200'000;
  CHECK(!sqs::check_time(*signature, signature->time_s * 1000 + kEightDaysMs), "every signature expires");
  const auto value = [&](std::string_view url, std::string_view body) {
    return sqs::sign(*signature, "secret", request, url, query, body);
  };
  const std::string right = value("http://a", "");
  CHECK(right != value("http://b", "") && right != value("http://a", "x"), "it covers the host and the body");
}
KONTIKI_FUZZER_END
