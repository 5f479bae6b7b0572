#include "commands/connection/source_config.h"

#include "cli/text_file.h"

#include <fmt/format.h>

#include <utility>

namespace kontiki::commands {
namespace {

// Replaces a path by the text of its file.
Outcome<void> read_in_place(std::string& path) {
  if (path.empty()) return {};
  auto text = cli::read_text(path, "PEM text");
  if (!text) return failed(ExitCode::kUsage, fmt::format("{}: {}", path, text.error()));
  path = std::move(*text);
  return {};
}

Outcome<env::TlsClientOptions> with_contents(env::TlsClientOptions tls) {
  for (std::string* path : {&tls.authorities, &tls.revocations, &tls.certificate, &tls.key})
    if (const auto read = read_in_place(*path); !read) return unexpected(read.error());
  tls.has_contents = true;
  if (const auto opened = posix::TlsClient::open(tls); !opened)
    return failed(ExitCode::kUsage, opened.error() + "; correct the file of --from-config");
  return tls;
}

}  // namespace

Outcome<SourceConfig> read_source_config(const std::string& path) {
  const auto config = read_client_config(path);
  if (!config) return failed(ExitCode::kUsage, config.error());
  if (const auto checked = library_settings(*config); !checked)
    return failed(ExitCode::kUsage, checked.error());
  if (config->logs_in && !config->names_mechanism)
    return failed(ExitCode::kUsage, fmt::format("{}: a login needs sasl.mechanism", path));
  kafka_client::SourceAccess access;
  if (config->is_encrypted) {
    auto tls = with_contents(config->tls);
    if (!tls) return unexpected(tls.error());
    access.tls = std::move(*tls);
  }
  if (config->logs_in) access.login = config->login;
  if (config->needs_token()) {
    const TokenSettings& token = config->token;
    access.provider = {token.file.empty() ? token.url : "",
                       token.client_id,
                       token.client_secret,
                       token.scope,
                       token.audience,
                       token.authorities};
    if (const auto read = read_in_place(access.provider->authorities_pem); !read)
      return unexpected(read.error());
  }
  return SourceConfig{config->brokers, kafka_client::settings_of(access)};
}

}  // namespace kontiki::commands
