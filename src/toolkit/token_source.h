// TokenSource: the token with which a command logs in by OAUTHBEARER. It comes from a file, which is read for each login,
// or from the identity provider (RFC 6749, client credentials). A thread of its own renews the provider's token, so no login
// waits. Shared by the connections of the process; used from any thread.
#pragma once

#include "toolkit/rdkafka.h"
#include "toolkit/shared.h"
#include "toolkit/token_settings.h"

#include <memory>
#include <mutex>
#include <string>
#include <thread>

namespace kontiki::toolkit {

class TokenSource {
 public:
  // Gets the first token, unless the process has a source with these settings already.
  static Outcome<std::shared_ptr<TokenSource>> open(const TokenSettings& settings);
  explicit TokenSource(TokenSettings settings) : settings_(std::move(settings)) {}

  // The last token that could be had. A broker refuses it once it has expired.
  std::string token();
  // Gives the token to librdkafka, which asks again before its end.
  void hand_to(rd_kafka_t* client);

 private:
  Outcome<void> renew(const std::stop_token& stop);
  Outcome<std::string> read_file() const;
  Outcome<std::string> ask_provider(const std::stop_token& stop) const;
  void keep_renewing(const std::stop_token& stop);

  const TokenSettings settings_;
  std::mutex mutex_;  // guards token_
  std::string token_;
  std::jthread thread_;
};

}  // namespace kontiki::toolkit
