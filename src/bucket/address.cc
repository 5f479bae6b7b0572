#include "bucket/address.h"

#include "base/without_password.h"
#include "cli/text_file.h"
#include "posix/network/web_request.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <cctype>

namespace kontiki::bucket {
namespace {

bool has_only_letters_digits_and(std::string_view others, std::string_view text) {
  return std::ranges::all_of(
      text, [&](char c) { return std::isalnum(static_cast<unsigned char>(c)) != 0 || others.contains(c); });
}

}  // namespace

Result<Address, std::string> Address::parse(std::string_view text) {
  constexpr std::string_view kScheme = "s3://";
  // An object's name has at most 1,024 bytes, and a backup needs about 400 of them.
  constexpr std::size_t kPrefixBytesMax = 501;
  const auto wrong = [text](std::string_view rule) {
    return unexpected(fmt::format("must be {}, not '{}'", rule, without_password(text)));
  };
  if (!text.starts_with(kScheme))
    return wrong(
        "a folder or s3://NAME/PREFIX, with two slashes and without quotes or blanks (put ./ before such a folder)");
  const std::string_view rest = text.substr(kScheme.size());
  const std::size_t slash = std::min(rest.find('/'), rest.size());
  Address address{std::string(rest.substr(0, slash)),
                  std::string(rest.substr(std::min(slash + 1, rest.size())))};
  if (address.name.empty() || address.name.starts_with('.') ||
      !has_only_letters_digits_and("._-", address.name))
    return wrong("s3://NAME/PREFIX with the name of a bucket; --bucket-endpoint takes the server");
  if (!address.prefix.empty() && !address.prefix.ends_with('/')) address.prefix += '/';
  if (!is_plain_name(address.prefix) || address.prefix.size() > kPrefixBytesMax)
    return wrong(
        "s3://NAME/PREFIX, where the prefix has at most 500 letters, digits and /._- but no '//', '.' or '..'");
  return address;
}

bool is_plain_name(std::string_view name) {
  const std::string path = fmt::format("/{}{}", name, name.empty() || name.ends_with('/') ? "" : "/");
  return has_only_letters_digits_and("/._-", path) && !path.contains("//") && !path.contains("/./") &&
         !path.contains("/../");
}

bool is_url(std::string_view text) {
  // Files of variables keep quotes and blanks, and editors make curly quotes.
  const auto begins_word = [](char c) { return has_only_letters_digits_and("./", {&c, 1}); };
  const std::string word = cli::lower_case({std::ranges::find_if(text, begins_word), text.end()});
  const std::size_t colon = word.find(":/");
  if (colon != std::string::npos && colon > 0 && has_only_letters_digits_and("+", word.substr(0, colon)))
    return true;
  if (word.starts_with('/') || word.starts_with('.')) return false;
  constexpr auto kDomains = std::to_array<std::string_view>(
      {".amazonaws.com", ".amazonaws.com.cn", ".cloudflarestorage.com", ".googleapis.com", ".backblazeb2.com",
       ".digitaloceanspaces.com", ".wasabisys.com"});
  const std::string host = word.substr(0, word.find_first_of(":/"));
  return word.contains("://") || word.starts_with("s3:") || word.starts_with("s3//") ||
         word.starts_with("arn:") ||
         std::ranges::any_of(kDomains, [&](std::string_view domain) { return host.ends_with(domain); });
}

Result<void, std::string> check_endpoint(const std::string& url) {
  const bool is_web = url.starts_with("https://") || url.starts_with("http://");
  if (is_web && !posix::host_of_url(url).empty() && url.find_first_of("@?#") == std::string::npos) return {};
  return unexpected(fmt::format("must be an https:// or http:// URL without a login and a query, not '{}'",
                                without_password(url)));
}

Result<void, std::string> check_place(const std::string& place, const Access& access) {
  if (!is_url(place)) {
    if (access == Access{}) return {};
    return unexpected<std::string>(
        "--bucket-endpoint, --bucket-keys and --bucket-instance-role need backups at s3://NAME/PREFIX, or --bucket");
  }
  const auto address = Address::parse(place);
  if (!address) return unexpected("the place of backups " + address.error());
  if (!access.endpoint.empty())
    if (const auto checked = check_endpoint(access.endpoint); !checked)
      return unexpected("--bucket-endpoint " + checked.error());
  if (!access.keys_file.empty() && access.uses_instance_role)
    return unexpected<std::string>(
        "--bucket-keys and --bucket-instance-role exclude each other; give one of them");
  return {};
}

}  // namespace kontiki::bucket
