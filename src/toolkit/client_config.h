// ClientConfig: how the client commands reach a cluster that wants TLS or a login: settings of librdkafka in
// a file, as kcat and other clients take them. There is one for the process, read before the first client is
// made.
#pragma once

#include "base/result.h"
#include "kafka_client/login.h"
#include "posix/tls/tls_client.h"
#include "toolkit/java_properties.h"
#include "toolkit/token_settings.h"

#include <string>
#include <utility>
#include <vector>

namespace kontiki::toolkit {

struct ClientConfig {
  std::vector<std::pair<std::string, std::string>> settings;  // as they stand in the file, but for:
  std::string
      brokers;  // bootstrap.servers; --brokers wins over it, so that a command changes the cluster that it names
  std::string profile;  // its name, if the file is a profile

  // The same for a Session.
  bool is_encrypted = false;
  posix::TlsClientOptions tls;
  bool logs_in = false;
  bool names_mechanism = false;
  kafka_client::Credentials login;
  TokenSettings token;

  bool needs_token() const { return logs_in && login.mechanism == sasl::Mechanism::kOauthBearer; }
};

// Lines "key=value"; blank ones and those that begin with # or ! are not read. An error is one sentence.
Result<ClientConfig, std::string> read_client_config(const std::string& path);

// The settings as librdkafka takes them. An error names the setting that it would refuse.
Result<LibrarySettings, std::string> library_settings(const ClientConfig& config);

const ClientConfig& client_config();
void set_client_config(ClientConfig config);

}  // namespace kontiki::toolkit
