#include "server/console_login_config.h"

#include "cli/text_file.h"
#include "gateway/calls/sign_in_options.h"
#include "posix/network/web_request.h"
#include "server/key_types.h"

#include <fmt/format.h>

#include <algorithm>
#include <sstream>
#include <utility>

namespace kontiki::server {

bool is_plain_url(std::string_view url) {
  return (url.starts_with("https://") || url.starts_with("http://")) && !url.contains(":///") &&
         std::ranges::all_of(url, [](char c) { return c > ' ' && c <= '~' && c != '#' && c != '\\'; });
}

ConfigResult set_console_url(ConsoleLoginConfig& into, const std::string& value) {
  if (auto checked = posix::check_url(value); !checked) return checked;
  // A semicolon would end the path of a cookie.
  if (!is_plain_url(value) || value.find_first_of("?;") != value.npos)
    return wrong(
        "must be the console's address without a query or a fragment, such as https://ops.example.com/kontiki/; "
        "write other characters than ASCII as %XX");
  if (value.contains(gateway::kCallbackPath))
    return wrong(fmt::format("must be the console's own address, without {}", gateway::kCallbackPath));
  into.url = value.ends_with('/') ? value : value + "/";
  return {};
}

ConfigResult set_console_scopes(ConsoleLoginConfig& into, const std::string& value) {
  std::string spaced = value;
  std::ranges::replace(spaced, ',', ' ');
  std::istringstream words(spaced);
  std::string scopes;
  bool has_openid = false;
  for (std::string word; words >> word;) {
    has_openid |= word == "openid";
    scopes.append(scopes.empty() ? "" : " ").append(word);
  }
  if (!has_openid) return wrong(fmt::format("must have the scope openid, as in 'openid {}'", scopes));
  into.scopes = std::move(scopes);
  return {};
}

Result<std::string, std::string> read_console_secret(const ConsoleLoginConfig& config) {
  if (config.secret_file.empty()) return std::string();
  auto text = cli::read_text(config.secret_file, "the secret");
  if (!text) return unexpected(fmt::format("the file of --oauth-console-secret: {}", text.error()));
  text->erase(text->find_last_not_of('\n') + 1);
  if (text->empty() || text->contains('\n'))
    return unexpected<std::string>("the file of --oauth-console-secret must hold the secret in one line");
  return text;
}

ConfigResult check_console_login(const ServerConfig& config) {
  const ConsoleLoginConfig& console = config.oauth.console;
  if (!console.is_on()) {
    for (const auto& [name, value] : config.given)
      if (name.starts_with("oauth-console-"))
        return wrong(fmt::format("--{} needs --oauth-console-client ID", name));
    return {};
  }
  if (console.url.empty())
    return wrong(
        "--oauth-console-client needs --oauth-console-url, the address at which people open the console");
  if (!config.acls || config.access.allows_without_rule)
    return wrong(
        fmt::format("--oauth-console-client {}: otherwise every account of the provider could do everything",
                    config.acls ? "needs --allow.everyone.if.no.acl.found false" : "needs --acls true"));
  if (const auto provider = console_provider_of(config.oauth); !provider) return wrong(provider.error());
  if (const auto secret = read_console_secret(console); !secret) return wrong(secret.error());
  return {};
}

}  // namespace kontiki::server
