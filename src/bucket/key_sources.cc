#include "bucket/key_sources.h"

#include "cli/text_file.h"
#include "cli/times.h"
#include "records/json_fields.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <pugixml.hpp>
#include <utility>

namespace kontiki::bucket {
namespace {

constexpr std::int64_t kRenewAheadMs = 15 * 60'000;
constexpr std::int64_t kRenewAgainMs = 60'000;

std::string without_blanks(std::string_view text) {
  const std::size_t first = text.find_first_not_of(" \t\r\n");
  if (first == std::string_view::npos) return {};
  return std::string(text.substr(first, text.find_last_not_of(" \t\r\n") + 1 - first));
}

bool fits_in_header(std::string_view text) {
  return std::ranges::all_of(text, [](char c) { return c >= ' ' && c <= '~'; });
}

// Any other text may be the secret itself, so no message shows it.
bool names_a_file(const std::string& path) {
  std::error_code unknown;
  return std::filesystem::exists(path, unknown);
}

// `given_by` is the flag or the variable that has the path.
Outcome<std::string> read_secret_file(const std::string& path, std::string_view given_by,
                                      std::string_view what) {
  if (!names_a_file(path))
    return failed(ExitCode::kUsage,
                  fmt::format("{} names no file that this user may read; it takes the name of a file with {}",
                              given_by, what));
  const auto text = cli::read_text(path, what);
  if (!text) return failed(ExitCode::kUsage, fmt::format("{}: {}", path, text.error()));
  return without_blanks(*text);
}

Outcome<Keys> keys_in_file(const std::string& path) {
  const auto text = read_secret_file(path, "--bucket-keys", "the keys of the bucket");
  if (!text) return unexpected(text.error());
  Keys keys;
  bool is_default = true;
  for (std::string_view rest = *text; !rest.empty();) {
    const std::size_t end = std::min(rest.find('\n'), rest.size());
    const std::string line = without_blanks(rest.substr(0, end));
    rest.remove_prefix(std::min(end + 1, rest.size()));
    if (line.starts_with('[')) is_default = line.starts_with("[default]");
    const std::size_t equals = line.find('=');
    if (!is_default || equals == std::string::npos) continue;
    const std::string name = cli::lower_case(without_blanks(line.substr(0, equals)));
    const std::string value = without_blanks(line.substr(equals + 1));
    if (name == "aws_access_key_id") keys.id = value;
    if (name == "aws_secret_access_key") keys.secret = value;
    if (name == "aws_session_token") keys.token = value;
  }
  if (keys.id.empty() || keys.secret.empty())
    return failed(ExitCode::kUsage,
                  "it must have aws_access_key_id and aws_secret_access_key under [default]");
  return keys;
}

Outcome<Keys> keys_in_variables() {
  Keys keys{without_blanks(variable("AWS_ACCESS_KEY_ID")), without_blanks(variable("AWS_SECRET_ACCESS_KEY")),
            without_blanks(variable("AWS_SESSION_TOKEN"))};
  if (keys.id.empty() || keys.secret.empty()) return failed(ExitCode::kUsage, "set both of them");
  return keys;
}

Outcome<std::string> ask_for_keys(const posix::WebRequest& request, const std::string& secret) {
  auto answer = posix::send_web_request(request);
  if (!answer) return failed(ExitCode::kUnreachable, answer.error());
  if (answer->status / 100 == 2) return std::move(answer->body);
  const Refusal refusal = Refusal::of(*answer, secret);
  return failed(refusal.exit_code == ExitCode::kUnreachable ? refusal.exit_code : ExitCode::kRefused,
                fmt::format("{} answers with {}", request.url, refusal.text));
}

Outcome<Keys> expiring(Keys keys, std::string_view expiration) {
  const auto ms = cli::parse_time(expiration);
  if (!ms || keys.id.empty() || keys.secret.empty())
    return failed(ExitCode::kRefused, "the answer lacks the keys or their expiration");
  keys.expires_ms = *ms;
  return keys;
}

Outcome<Keys> keys_of_agent(const posix::WebRequest& request, const std::string& secret) {
  const auto body = ask_for_keys(request, secret);
  if (!body) return unexpected(body.error());
  const auto parsed = records::parse_json(*body);
  if (!parsed) return failed(ExitCode::kRefused, fmt::format("the answer of {} is not JSON", request.url));
  std::string error;
  const records::JsonFields fields(*parsed, error);
  return expiring({std::string(fields.text("AccessKeyId")), std::string(fields.text("SecretAccessKey")),
                   std::string(fields.text("Token"))},
                  fields.text("Expiration"));
}

Outcome<Keys> keys_of_web_identity(const std::string& region) {
  const std::string role = variable("AWS_ROLE_ARN"), path = variable("AWS_WEB_IDENTITY_TOKEN_FILE");
  if (role.empty() || path.empty()) return failed(ExitCode::kUsage, "set both of them");
  const auto token = read_secret_file(path, "AWS_WEB_IDENTITY_TOKEN_FILE", "the token");
  if (!token) return unexpected(token.error());
  std::string url = variable("AWS_ENDPOINT_URL_STS"), session = variable("AWS_ROLE_SESSION_NAME");
  if (url.empty()) url = fmt::format("https://sts.{}.{}/", region, aws_domain(region));
  if (const auto checked = posix::check_url(url); !checked)
    return failed(ExitCode::kUsage, "AWS_ENDPOINT_URL_STS " + checked.error());
  const auto body = ask_for_keys({.url = url,
                                  .authorities = variable("AWS_CA_BUNDLE"),
                                  .form = {{"Action", "AssumeRoleWithWebIdentity"},
                                           {"Version", "2011-06-15"},
                                           {"RoleArn", role},
                                           {"RoleSessionName", session.empty() ? "kontiki" : session},
                                           {"WebIdentityToken", *token}}},
                                 *token);
  if (!body) return unexpected(body.error());
  pugi::xml_document document;
  document.load_buffer(body->data(), body->size());
  const pugi::xml_node given =
      document.document_element().child("AssumeRoleWithWebIdentityResult").child("Credentials");
  return expiring({given.child_value("AccessKeyId"), given.child_value("SecretAccessKey"),
                   given.child_value("SessionToken")},
                  given.child_value("Expiration"));
}

Outcome<std::string> container_url() {
  if (const std::string path = variable("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI"); !path.empty()) {
    if (path.starts_with('/')) return "http://169.254.170.2" + path;
    return failed(ExitCode::kUsage, "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI must begin with a slash");
  }
  std::string url = variable("AWS_CONTAINER_CREDENTIALS_FULL_URI");
  const std::string host = posix::host_of_url(url);
  const bool is_agent = host == "169.254.170.2" || host == "169.254.170.23" || host == "[fd00:ec2::23]";
  if (const auto checked = posix::check_url(url); !checked && !is_agent)
    return failed(ExitCode::kUsage, "AWS_CONTAINER_CREDENTIALS_FULL_URI " + checked.error());
  return url;
}

Outcome<Keys> keys_of_container() {
  const auto url = container_url();
  if (!url) return unexpected(url.error());
  const std::string path = variable("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE");
  const auto token = path.empty()
                         ? variable("AWS_CONTAINER_AUTHORIZATION_TOKEN")
                         : read_secret_file(path, "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE", "the token");
  if (!token) return unexpected(token.error());
  if (!fits_in_header(*token)) return failed(ExitCode::kUsage, "its token must be one line of ASCII");
  posix::WebRequest request{.url = *url, .is_for_agent = url->starts_with("http://")};
  if (!token->empty()) request.headers = {"Authorization: " + *token};
  return keys_of_agent(request, *token);
}

Outcome<Keys> keys_of_instance() {
  std::string service = variable("AWS_EC2_METADATA_SERVICE_ENDPOINT");
  if (service.empty()) service = "http://169.254.169.254";
  if (const auto checked = check_endpoint(service); !checked)
    return failed(ExitCode::kUsage, "AWS_EC2_METADATA_SERVICE_ENDPOINT " + checked.error());
  if (service.ends_with('/')) service.pop_back();
  const auto token = ask_for_keys({.url = service + "/latest/api/token",
                                   .is_for_agent = true,
                                   .method = "PUT",
                                   .headers = {"X-aws-ec2-metadata-token-ttl-seconds: 300"}},
                                  "");
  if (!token) return unexpected(token.error());
  if (!fits_in_header(*token))
    return failed(ExitCode::kRefused, fmt::format("{} answers with no token", service));
  posix::WebRequest request{.url = service + "/latest/meta-data/iam/security-credentials/",
                            .is_for_agent = true,
                            .headers = {"X-aws-ec2-metadata-token: " + *token}};
  const auto role = ask_for_keys(request, *token);
  if (!role) return unexpected(role.error());
  request.url += posix::form_encoded(without_blanks(*role));
  return keys_of_agent(request, *token);
}

bool is_either_set(const char* one, const char* other) {
  return !variable(one).empty() || !variable(other).empty();
}

}  // namespace

Outcome<KeySource> choose_key_source(const Access& access, const std::string& region) {
  if (!access.keys_file.empty())
    return KeySource{"the file " + (names_a_file(access.keys_file) ? access.keys_file : "of --bucket-keys"),
                     [path = access.keys_file] { return keys_in_file(path); }};
  if (access.uses_instance_role) return KeySource{"the instance's role", keys_of_instance};
  if (is_either_set("AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"))
    return KeySource{"AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY", keys_in_variables};
  if (is_either_set("AWS_ROLE_ARN", "AWS_WEB_IDENTITY_TOKEN_FILE"))
    return KeySource{"AWS_ROLE_ARN and AWS_WEB_IDENTITY_TOKEN_FILE",
                     [region] { return keys_of_web_identity(region); }};
  if (is_either_set("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI", "AWS_CONTAINER_CREDENTIALS_FULL_URI"))
    return KeySource{"the container's role", keys_of_container};
  return failed(
      ExitCode::kUsage,
      fmt::format(
          "the bucket needs keys; set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or give --bucket-keys FILE, "
          "or --bucket-instance-role true{}",
          note_on_profile()));
}

Outcome<Keys> KeyCache::current() {
  const std::int64_t now_ms = cli::wall_clock_ms();
  if (now_ms < renewal_ms_) return keys_;
  auto fresh = source_.fetch();
  if (fresh && !fits_in_header(fresh->id + fresh->token))
    fresh = failed(ExitCode::kUsage, "the id and the token must each be one line of ASCII");
  if (fresh) {
    keys_ = std::move(*fresh);
    renewal_ms_ = keys_.expires_ms - kRenewAheadMs;
    return keys_;
  }
  if (now_ms >= keys_.expires_ms)
    return failed(fresh.error().code, fmt::format("cannot get the keys of {}: {}{}", source_.name,
                                                  fresh.error().message, note_on_profile()));
  // The present keys still work. The failure is reported if it lasts until they expire.
  renewal_ms_ = std::min(now_ms + kRenewAgainMs, keys_.expires_ms);
  return keys_;
}

}  // namespace kontiki::bucket
