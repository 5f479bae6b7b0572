#include "bucket/bucket.h"

#include "base/slice.h"
#include "cli/command.h"
#include "sasl/crypto.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <pugixml.hpp>
#include <thread>

namespace kontiki::bucket {
namespace {

// A wrong address fails soon. A bucket that has answered before gets a quarter of a minute.
constexpr int kFirstTries = 3;
constexpr int kTries = 9;
constexpr std::chrono::milliseconds kFirstPause{50};
// No try begins after this time, which only tries that hang use up.
constexpr std::chrono::seconds kPatience{100};
constexpr std::size_t kListedMax = 1'000'000;

std::string region_of_variables() {
  for (const char* name : {"AWS_REGION", "AWS_DEFAULT_REGION"})
    if (std::string region = variable(name); !region.empty()) return region;
  return "us-east-1";
}

// The first of the two is the flag or the variable. The second is its URL, or empty for AWS.
std::pair<const char*, std::string> given_endpoint(const Access& access) {
  if (access.endpoint.empty())
    for (const char* source : {"AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL"})
      if (std::string url = variable(source); !url.empty()) return {source, std::move(url)};
  return {"--bucket-endpoint", access.endpoint};
}

Outcome<std::string> url_of_bucket(const std::string& name, const Access& access, const std::string& region) {
  auto [given_by, endpoint] = given_endpoint(access);
  if (!endpoint.empty())
    if (const auto checked = check_endpoint(endpoint); !checked)
      return failed(ExitCode::kUsage, fmt::format("{} {}", given_by, checked.error()));
  if (endpoint.ends_with('/')) endpoint.pop_back();
  if (!endpoint.empty()) return fmt::format("{}/{}/", endpoint, name);
  // The certificate of AWS covers no name with a dot.
  if (name.contains('.')) return fmt::format("https://s3.{}.{}/{}/", region, aws_domain(region), name);
  return fmt::format("https://{}.s3.{}.{}/", name, region, aws_domain(region));
}

bool has_name_twice_in_path(const std::string& url, const std::string& name) {
  return url.ends_with(fmt::format("/{0}/{0}/", name)) && !url.ends_with(fmt::format("//{0}/{0}/", name));
}

// Providers show the URL of a bucket with its name in the path or in the host, and users take that for the endpoint.
bool has_name_twice(const std::string& url, const std::string& name) {
  return has_name_twice_in_path(url, name) ||
         (url.contains(fmt::format("://{}.", name)) && url.ends_with(fmt::format("/{}/", name)));
}

// A server may allow any character in a key, so none is taken out before the server has refused it.
std::string advice_on_keys(const Keys& keys, const std::string& source) {
  const bool has_stray_text = std::ranges::any_of(
      keys.id + keys.secret, [](unsigned char c) { return c <= ' ' || c > '~' || c == '"' || c == '\''; });
  // Such an id may have the secret in it.
  const bool shows_id = keys.id.find_first_of(" \t/+=:,") == std::string::npos;
  return fmt::format("; check the key {}of {}, and its policy{}{}", shows_id ? keys.id + " " : "", source,
                     has_stray_text ? "; its quotes, blanks or comments count as a part of the key" : "",
                     note_on_profile());
}

}  // namespace

std::string endpoint_warning(const std::string& place, const Access& access) {
  const auto address = Address::parse(place);
  if (!address) return {};
  const auto url = url_of_bucket(address->name, access, region_of_variables());
  if (!url || !has_name_twice_in_path(*url, address->name)) return {};
  return fmt::format(
      "{0} ends in the name of the bucket, so the objects of {1} lie at s3://{2}/{2}/{3}. If you shorten the "
      "endpoint, give that address.",
      given_endpoint(access).first, place, address->name, address->prefix);
}

bool lacks_object(const Failure& failure) {
  return failure.code == ExitCode::kNotFound && !failure.message.contains("NoSuchBucket");
}

Outcome<Bucket> Bucket::open(Address address, const Access& access) {
  std::string region = region_of_variables();
  if (!is_region_name(region))
    return failed(ExitCode::kUsage, "AWS_REGION must be the name of a region, such as eu-west-1");
  auto url = url_of_bucket(address.name, access, region);
  if (!url) return unexpected(url.error());
  auto source = choose_key_source(access, region);
  if (!source) return unexpected(source.error());
  return Bucket(std::move(address), std::move(*url), std::move(region), std::move(*source));
}

std::string Bucket::address_of(const std::string& name) const {
  return fmt::format("s3://{}/{}{}", address_.name, address_.prefix, name);
}

Outcome<void> Bucket::put(const std::string& name, std::string_view bytes) {
  const auto sent =
      send("write " + address_of(name), {.url = url_ + address_.prefix + name,
                                         .method = "PUT",
                                         .headers = {"Content-MD5: " + sasl::to_base64(sasl::md5(bytes)),
                                                     "Content-Type: application/octet-stream"},
                                         .body = bytes});
  if (!sent) return unexpected(sent.error());
  return {};
}

Outcome<std::string> Bucket::get(const std::string& name) {
  return send("read " + address_of(name), {.url = url_ + address_.prefix + name});
}

Outcome<void> Bucket::get_range(const std::string& name, std::uint64_t at, std::span<std::byte> into) {
  if (into.empty()) return {};
  const std::uint64_t end = at + into.size();
  posix::RangeRoom room{into};
  const auto body =
      send("read " + address_of(name), {.url = url_ + address_.prefix + name,
                                        .headers = {fmt::format("Range: bytes={}-{}", at, end - 1)},
                                        .room = &room});
  if (!body) return unexpected(body.error());
  if (room.filled == into.size()) return {};
  // A server may announce no length. It may also ignore the range, and send the whole object.
  const bool is_range = body->size() == into.size();
  if (!is_range && body->size() < end)
    return failed(ExitCode::kNotFound,
                  fmt::format("cannot read {}: it has fewer than {} bytes", address_of(name), end));
  copy_bytes(as_bytes(*body).subspan(is_range ? 0 : at, into.size()), into.data());
  return {};
}

Outcome<void> Bucket::remove(const std::string& name) {
  const auto sent =
      send("delete " + address_of(name), {.url = url_ + address_.prefix + name, .method = "DELETE"});
  if (!sent && !lacks_object(sent.error())) return unexpected(sent.error());
  return {};
}

Outcome<std::vector<std::string>> Bucket::list(const std::string& start, bool only_folders) {
  auto listed = list_sized(start, only_folders, {}, SIZE_MAX);
  if (!listed) return unexpected(listed.error());
  std::vector<std::string> names;
  for (SizedObject& one : *listed) names.push_back(std::move(one.name));
  return names;
}

// If the endpoint is the bucket itself, the server takes the second name for a part of each key, and lists only at the
// endpoint. A proxy or a host may have the bucket's name by chance, so the answers decide.
Outcome<std::vector<SizedObject>> Bucket::list_sized(const std::string& start, bool only_folders,
                                                     const std::string& before_name, std::size_t count_max) {
  const bool at_endpoint = lists_at_endpoint_.value_or(has_name_twice_in_path(url_, address_.name));
  auto listed = list_at(at_endpoint, start, only_folders, before_name, count_max);
  if (listed) lists_at_endpoint_ = at_endpoint;
  if (lists_at_endpoint_ || listed.error().code == ExitCode::kUnreachable ||
      !has_name_twice(url_, address_.name))
    return listed;
  auto other = list_at(!at_endpoint, start, only_folders, before_name, count_max);
  if (!other) return listed;
  lists_at_endpoint_ = !at_endpoint;
  return other;
}

Outcome<std::vector<SizedObject>> Bucket::list_at(bool at_endpoint, const std::string& start,
                                                  bool only_folders, const std::string& before_name,
                                                  std::size_t count_max) {
  const std::string moved = at_endpoint ? address_.name + "/" : "", prefix = moved + address_.prefix;
  const std::string url = url_.substr(0, url_.size() - moved.size());
  const std::string action = "list " + address_of(start), whole_start = prefix + start;
  std::vector<SizedObject> names;
  std::string token;
  for (std::size_t pages = 0; pages < kListedMax && names.size() <= kListedMax; ++pages) {
    // libcurl signs the query as it is, so it must be sorted and encoded.
    const std::string query =
        fmt::format("?{}{}list-type=2&prefix={}",
                    token.empty() ? "" : "continuation-token=" + posix::form_encoded(token) + "&",
                    only_folders ? "delimiter=%2F&" : "", posix::form_encoded(whole_start));
    const auto body = send(action, {.url = url + query});
    if (!body) return unexpected(body.error());
    pugi::xml_document document;
    const bool is_xml = document.load_buffer(body->data(), body->size());
    const pugi::xml_node page = document.child("ListBucketResult");
    bool is_behind = false;
    for (const pugi::xml_node& one : page.children(only_folders ? "CommonPrefixes" : "Contents")) {
      std::string_view name = one.child_value(only_folders ? "Prefix" : "Key");
      if (only_folders && name.ends_with('/')) name.remove_suffix(1);
      if (!name.starts_with(whole_start)) continue;
      name.remove_prefix(prefix.size());
      if (!before_name.empty() && name >= before_name)
        is_behind = true;
      else if (names.size() < count_max)
        names.push_back({std::string(name), one.child("Size").text().as_ullong()});
    }
    const bool has_more = page.child("IsTruncated").text().as_bool();
    const std::string before = std::exchange(token, page.child_value("NextContinuationToken"));
    if (!is_xml || page.empty() || (has_more && (token.empty() || token == before)))
      return failed(
          ExitCode::kRefused,
          fmt::format("cannot {}: {} does not answer as S3 does; check --bucket-endpoint", action, url));
    if (!has_more || is_behind || names.size() >= count_max) return names;
  }
  return failed(
      ExitCode::kRefused,
      fmt::format("cannot {}: it has more than {} entries; choose another prefix", action, kListedMax));
}

Outcome<std::string> Bucket::send(const std::string& action, posix::WebRequest request) {
  request.signature = fmt::format("aws:amz:{}:s3", region_);
  request.authorities = variable("AWS_CA_BUNDLE");
  request.headers.push_back("x-amz-content-sha256: " +
                            sasl::to_hex(sasl::hash(ScramMechanism::kSha256, request.body)));
  const auto latest = std::chrono::steady_clock::now() + kPatience;
  bool has_renewed = false;
  for (int tries = 1;; ++tries) {
    const auto keys = keys_.current();
    auto body = keys ? send_once(request, *keys) : unexpected(keys.error());
    if (body) return body;
    // The keys may have expired, or their file may have new ones.
    if (keys && body.error().code == ExitCode::kRefused && !std::exchange(has_renewed, true)) {
      keys_.forget();
      continue;
    }
    if (body.error().code != ExitCode::kUnreachable || tries >= (has_answered_ ? kTries : kFirstTries) ||
        std::chrono::steady_clock::now() >= latest || cli::interrupted())
      return failed(body.error().code, fmt::format("cannot {}: {}", action, body.error().message));
    std::this_thread::sleep_for(kFirstPause * (1 << (tries - 1)));
  }
}

Outcome<std::string> Bucket::send_once(posix::WebRequest request, const Keys& keys) {
  request.user = keys.id;
  request.password = keys.secret;
  if (!keys.token.empty()) request.headers.push_back("x-amz-security-token: " + keys.token);
  auto answer = web_.send(request);
  if (!answer) return failed(ExitCode::kUnreachable, answer.error());
  has_answered_ = true;
  if (is_success(*answer)) return std::move(answer->body);
  Refusal refusal = Refusal::of(*answer, keys.token);
  const bool is_refused = refusal.exit_code == ExitCode::kRefused;
  const bool doubts_region = answer->status / 100 == 3 || refusal.code == "AuthorizationHeaderMalformed" ||
                             refusal.code == "IllegalLocationConstraintException" ||
                             refusal.code == "InvalidRegion" || refusal.code == "InvalidRegionName";
  if (doubts_region && !refusal.region.empty() && refusal.region != region_)
    refusal.text +=
        fmt::format("; the bucket is in {0}, not in {1}: set AWS_REGION={0}", refusal.region, region_);
  else if (doubts_region)
    refusal.text += fmt::format("; check that the bucket is in {}, or set AWS_REGION", region_);
  else if (refusal.code == "RequestTimeTooSkewed")
    refusal.text += "; set the clock of this machine";
  else if (is_refused && refusal.code.empty() && (answer->status == 200 || answer->status == 404))
    refusal.text += fmt::format("; {} does not answer as S3 does; check --bucket-endpoint", url_);
  else if (is_refused)
    refusal.text += advice_on_keys(keys, keys_.source_name());
  return failed(refusal.exit_code, "the bucket answers with " + refusal.text);
}

}  // namespace kontiki::bucket
