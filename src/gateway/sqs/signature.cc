#include "gateway/sqs/signature.h"

#include "cli/times.h"
#include "gateway/calls/call.h"
#include "sasl/crypto.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

namespace kontiki::gateway::sqs {
namespace {

constexpr std::string_view kAlgorithm = "AWS4-HMAC-SHA256";
constexpr std::int64_t kClockOffSecondsMax = 900;
constexpr std::int64_t kUrlSecondsMax = 604'800;  // a week
constexpr std::size_t kRegionBytesMax = 64;
constexpr std::size_t kSignedHeadersMax = 100;

unexpected<Problem> incomplete(std::string_view why) {
  return fault(Fault::kIncompleteSignature, fmt::format("The signature is malformed: {}.", why));
}

std::vector<std::string_view> split_at(std::string_view text, char separator) {
  std::vector<std::string_view> parts;
  for_each_part(text, separator, [&](std::string_view part) { parts.push_back(part); });
  return parts;
}

// The parts of "AWS4-HMAC-SHA256 Credential=..., SignedHeaders=..., Signature=...", by the names that a query has for them.
Form parts_of_header(std::string_view header, const http::Request& request) {
  std::string text(header);
  std::ranges::replace(text, ',', ' ');
  Form parts{{"X-Amz-Date", std::string(request.field("x-amz-date").value_or(""))}};
  for (const std::string_view word : split_at(text, ' ')) {
    const std::size_t equals = word.find('=');
    if (equals == word.npos)
      parts.emplace("X-Amz-Algorithm", word);
    else
      parts.emplace(fmt::format("X-Amz-{}", word.substr(0, equals)), word.substr(equals + 1));
  }
  parts.erase("X-Amz-Expires");  // the signature would not cover it
  return parts;
}

std::optional<std::int64_t> seconds_of_time(std::string_view time) {
  const auto is_digit = [](char c) { return c >= '0' && c <= '9'; };
  if (time.size() != 16 || time[8] != 'T' || time[15] != 'Z' || std::ranges::count_if(time, is_digit) != 14)
    return std::nullopt;
  const auto digits = [&](std::size_t at, std::size_t count) {
    return static_cast<unsigned>(whole_number_of(time.substr(at, count)).value_or(0));
  };
  const std::chrono::year_month_day date(std::chrono::year(static_cast<int>(digits(0, 4))),
                                         std::chrono::month(digits(4, 2)), std::chrono::day(digits(6, 2)));
  if (!date.ok()) return std::nullopt;
  const std::int64_t days = std::chrono::sys_days(date).time_since_epoch().count();
  return ((days * 24 + digits(9, 2)) * 60 + digits(11, 2)) * 60 + digits(13, 2);
}

Outcome<> read_credential(std::string_view credential, Signature& signature) {
  const auto scope = split_at(credential, '/');
  if (scope.size() != 5 || scope[2].size() > kRegionBytesMax || scope[4] != "aws4_request")
    return incomplete("its Credential must be KEY/DATE/REGION/sqs/aws4_request");
  if (scope[1] != signature.time.substr(0, 8) || (scope[3] != "sqs" && scope[3] != "sts"))
    return fault(Fault::kSignatureDoesNotMatch,
                 "The Credential must name the day of X-Amz-Date and the service 'sqs' or 'sts'.");
  signature.key_id = scope[0];
  signature.region = scope[2];
  signature.service = scope[3];
  return {};
}

Outcome<Signature> read_parts(const Form& parts, const http::Request& request) {
  const auto part = [&](std::string_view name) {
    const auto found = parts.find(name);
    return found == parts.end() ? std::string() : found->second;
  };
  if (part("X-Amz-Algorithm") != kAlgorithm) return incomplete("its algorithm must be AWS4-HMAC-SHA256");
  Signature signature{
      .time = part("X-Amz-Date"), .headers = part("X-Amz-SignedHeaders"), .value = part("X-Amz-Signature")};
  const auto time_s = seconds_of_time(signature.time);
  if (!time_s) return incomplete("X-Amz-Date must be a time such as 20260131T235959Z");
  signature.time_s = *time_s;
  signature.valid_s = parts.contains("X-Amz-Expires") ? whole_number_of(part("X-Amz-Expires")).value_or(0)
                                                      : kClockOffSecondsMax;
  if (signature.valid_s < 1 || signature.valid_s > kUrlSecondsMax)
    return incomplete("X-Amz-Expires must be from 1 to 604800");
  if (Outcome<> read = read_credential(part("X-Amz-Credential"), signature); !read)
    return unexpected(read.error());
  const auto headers = split_at(signature.headers, ';');
  if (headers.size() > kSignedHeadersMax ||
      std::ranges::adjacent_find(headers, std::greater_equal()) != headers.end())
    return incomplete("its SignedHeaders must be at most 100 different names, in their order");
  // Without X-Amz-Target among them, the same signature would pass for another call.
  if (std::ranges::count(headers, "host") == 0 ||
      (request.field("x-amz-target") && std::ranges::count(headers, "x-amz-target") == 0))
    return incomplete("its SignedHeaders must include Host, and X-Amz-Target if the request has one");
  if (signature.value.empty()) return incomplete("it has no Signature");
  return signature;
}

std::string canonical_path(std::string_view path) {
  std::string canonical;
  for (const std::string_view part : split_at(path, '/')) canonical.append("/").append(url_encoded(part));
  return path.ends_with('/') ? canonical + "/" : canonical;
}

std::string canonical_query(const Form& query) {
  std::vector<std::pair<std::string, std::string>> pairs;
  for (const auto& [name, value] : query)
    if (name != "X-Amz-Signature") pairs.emplace_back(url_encoded(name), url_encoded(value));
  std::ranges::sort(pairs);
  std::string canonical;
  for (const auto& [name, value] : pairs)
    canonical.append(canonical.empty() ? "" : "&").append(name).append("=").append(value);
  return canonical;
}

std::string canonical_header(const http::Request& request, std::string_view name) {
  std::vector<std::string> values;
  for (const auto& [its_name, value] : request.fields)
    if (its_name == name) values.push_back(fmt::format("{}", fmt::join(split_at(value, ' '), " ")));
  return fmt::format("{}", fmt::join(values, ","));
}

struct UrlParts {
  std::string_view scheme;  // with "://"
  std::string_view host;
  std::string_view path;
};

UrlParts parts_of_url(std::string_view url) {
  const std::string_view scheme = url.substr(0, url.find("://") + 3);
  const std::string_view place = url.substr(scheme.size());
  const std::string_view host = place.substr(0, place.find('/'));
  return {scheme, host, place.substr(host.size())};
}

std::string sha256_hex(std::string_view bytes) {
  return sasl::to_hex(sasl::hash(ScramMechanism::kSha256, bytes));
}

}  // namespace

Outcome<Signature> read_signature(const http::Request& request, const Form& query) {
  if (const auto header = request.field("authorization"))
    return read_parts(parts_of_header(*header, request), request);
  if (query.contains("X-Amz-Algorithm")) return read_parts(query, request);
  return fault(Fault::kMissingAuthenticationToken,
               "The request is not signed. Give the client an access key of `kontiki user key add`.");
}

Outcome<> check_time(const Signature& signature, std::int64_t now_ms) {
  const std::int64_t age_s = now_ms / 1000 - signature.time_s;
  if (age_s >= -kClockOffSecondsMax && age_s <= signature.valid_s) return {};
  // Amazon's clients know these first words, and correct their clock by the Date of the answer.
  return fault(
      Fault::kSignatureDoesNotMatch,
      fmt::format("Signature {}: it was made at {}, and the broker's clock shows {}. Check both clocks.",
                  age_s > 0 ? "expired" : "not yet current", signature.time, cli::time_text(now_ms)));
}

std::vector<std::string> possible_base_urls(const http::Request& request, std::string_view base_url) {
  const UrlParts base = parts_of_url(base_url);
  const std::string_view host = request.field("host").value_or(base.host);
  const std::string_view ports = request.field("x-forwarded-port").value_or("");
  const std::string with_port = fmt::format("{}:{}", base.host, ports.substr(0, ports.find(',')));
  std::vector<std::string> urls;
  const auto add = [&](std::string_view one) {
    std::string url = fmt::format("{}{}{}", base.scheme, one, base.path);
    if (std::ranges::count(urls, url) == 0) urls.push_back(std::move(url));
  };
  if (host == with_port) add(host);
  add(base.host);
  add(host);
  if (!ports.empty()) add(with_port);
  return urls;
}

std::string sign(const Signature& signature, std::string_view secret, const http::Request& request,
                 std::string_view base_url, const Form& query, std::string_view body) {
  const UrlParts base = parts_of_url(base_url);
  std::string canonical =
      fmt::format("{}\n{}\n{}\n", request.method,
                  canonical_path(fmt::format("{}{}", base.path, request.path)), canonical_query(query));
  for (const std::string_view name : split_at(signature.headers, ';'))
    canonical += fmt::format("{}:{}\n", name,
                             name == "host" ? std::string(base.host) : canonical_header(request, name));
  canonical += fmt::format("\n{}\n{}", signature.headers, sha256_hex(body));

  const std::string_view day = std::string_view(signature.time).substr(0, 8);
  const std::string_view scope[] = {day, signature.region, signature.service, "aws4_request"};
  std::string key = fmt::format("AWS4{}", secret);
  for (const std::string_view part : scope) key = sasl::hmac(ScramMechanism::kSha256, key, part);
  const std::string text =
      fmt::format("{}\n{}\n{}\n{}", kAlgorithm, signature.time, fmt::join(scope, "/"), sha256_hex(canonical));
  return sasl::to_hex(sasl::hmac(ScramMechanism::kSha256, key, text));
}

}  // namespace kontiki::gateway::sqs
