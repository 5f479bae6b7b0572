// ProviderKeys: the current keys of one identity provider, and the check of tokens with them. A thread of its own reads
// the keys again: at intervals, after a failure, and for a token whose key is unknown. The last keys of an address are
// kept in the data folder, so a broker also starts while the provider is down. Owned by Providers; used from any thread.
#pragma once

#include "env/disk.h"
#include "sasl/jwt.h"
#include "server/oauth_config.h"

#include <boost/json/object.hpp>

#include <chrono>
#include <condition_variable>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <string_view>
#include <thread>

namespace kontiki::server {

class ProviderKeys {
 public:
  // Ends the process (Reason::kUsage) if a file of keys is not usable. `number`: its place among the providers. `disk` outlives it.
  ProviderKeys(OauthConfig config, std::size_t number, std::string data_dir, env::Disk& disk);

  // Once the data folder is the broker's.
  void start();
  void read_again();
  const std::string& issuer() const { return config_.rules.issuer; }
  sasl::KeysReport report();
  // A sasl::CheckToken. It refuses an unknown key only after a fetch that began later than the token came.
  Result<sasl::Token, sasl::TokenError> check(std::string_view token, std::int64_t wall_ms) {
    return check_by(config_.rules, token, wall_ms);
  }
  Result<sasl::Token, sasl::TokenError> check_by(const sasl::TokenRules& rules, std::string_view token,
                                                 std::int64_t wall_ms);
  // Fetches what the provider publishes about itself, and blocks meanwhile.
  Result<boost::json::object, std::string> description(const std::stop_token& stop) const;

 private:
  using Clock = std::chrono::steady_clock;
  using Text = Result<std::string, std::string>;

  sasl::TokenError search_key(std::string_view token, sasl::TokenError unknown);
  void run(const std::stop_token& stop);
  bool renew(const std::stop_token& stop);
  Text read(const std::stop_token& stop) const;
  Text get(const std::string& url, const std::stop_token& stop) const;
  std::string description_url() const;
  Text discover(const std::stop_token& stop) const;
  Result<std::size_t, std::string> take(const Text& text);  // returns the number of keys
  std::string copy_heading() const;
  void keep_copy();

  const OauthConfig config_;
  const std::string data_dir_;
  const std::string copy_name_;
  env::Disk& disk_;
  const bool is_file_;

  // Of the thread.
  std::string text_;       // of keys_
  bool has_copy_ = false;  // of text_

  std::mutex mutex_;  // guards what is below
  std::condition_variable_any woken_;
  std::shared_ptr<const sasl::KeySet> keys_ = std::make_shared<sasl::KeySet>();
  bool is_due_ = true;        // the thread has to read them at once
  std::size_t failures_ = 0;  // in a row; only the thread writes it
  // The hashes of tokens with an unknown key. A token goes through the three in turn. Each has kWantedTokensMax at most.
  std::set<std::size_t> wanted_;    // waits for the next fetch
  std::set<std::size_t> searched_;  // waits for the running fetch
  std::set<std::size_t> missed_;    // the last fetch lacked its key
  Clock::time_point missed_until_;
  std::jthread thread_;
};

}  // namespace kontiki::server
