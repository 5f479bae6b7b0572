// ProviderKeys: the current keys of the identity provider, and the check of tokens with them. A thread of its own reads
// the keys again: at intervals, after a failure, and for a token whose key is unknown. The last keys of an address are
// kept in the data folder, so a broker also starts while the provider is down. Owned by the Server; used from any thread.
#pragma once

#include "env/disk.h"
#include "sasl/jwt.h"
#include "server/server_config.h"

#include <chrono>
#include <condition_variable>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <thread>

namespace kontiki::server {

class ProviderKeys {
 public:
  // Ends the process (Reason::kUsage) if a file of keys is not usable. The arguments outlive it.
  ProviderKeys(const ServerConfig& config, env::Disk& disk);

  // Once the data folder is the broker's.
  void start();
  void read_again();
  // A sasl::CheckToken.
  Result<sasl::Token, sasl::TokenError> check(std::string_view token, std::int64_t wall_ms);

 private:
  using Clock = std::chrono::steady_clock;
  using Text = Result<std::string, std::string>;

  void run(const std::stop_token& stop);
  bool renew(const std::stop_token& stop);
  Text read(const std::stop_token& stop) const;
  Text get(const std::string& url, const std::stop_token& stop) const;
  Text discover(const std::stop_token& stop) const;
  Result<std::size_t, std::string> take(const Text& text);  // returns the number of keys
  std::string copy_heading() const;
  void keep_copy();

  const OauthConfig& config_;
  const std::string& data_dir_;
  env::Disk& disk_;
  const bool is_file_;

  // Of the thread.
  std::string text_;          // of keys_
  bool has_copy_ = false;     // of text_
  std::size_t failures_ = 0;  // in a row

  std::mutex mutex_;  // guards what is below
  std::condition_variable_any woken_;
  std::shared_ptr<const sasl::KeySet> keys_ = std::make_shared<sasl::KeySet>();
  bool is_due_ = true;             // the thread has to read them
  bool is_awaited_ = true;         // logins with an unknown key wait for that
  Clock::time_point next_search_;  // for an unknown key
  std::jthread thread_;
};

}  // namespace kontiki::server
