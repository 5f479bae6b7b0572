// SourceAccess: how a mirror reaches a source that wants TLS or a login. The cluster stores it as one secret: a JSON object
// of texts, under the names that librdkafka gives these settings. It holds the contents of files, and never a path. No error
// of these functions shows a value. Pure.
#pragma once

#include "env/encryption.h"
#include "kafka_client/login.h"
#include "kafka_client/provider_login.h"

#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace kontiki::kafka_client {

using AccessSettings = std::map<std::string, std::string>;

struct SourceAccess {
  std::optional<env::TlsClientOptions> tls = {};
  std::optional<Credentials> login = {};
  std::optional<ProviderLogin> provider = {};  // with OAUTHBEARER
};

AccessSettings settings_of(const SourceAccess& access);
// Code::kBadRequest for a setting that is unknown, wrong, missing or without effect.
Outcome<SourceAccess> source_access_of(const AccessSettings& settings);

// Checks the settings. The secret of none is empty.
Outcome<std::string> secret_of(const AccessSettings& settings);
Outcome<SourceAccess> source_access_in(std::string_view secret);

}  // namespace kontiki::kafka_client
