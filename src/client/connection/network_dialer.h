// NetworkDialer: the connections of a command to a cluster, with TLS and a login. It also finds out why a cluster does not
// answer. Owned by the remote::Client of a Session.
#pragma once

#include "client/connection/cluster_info.h"
#include "posix/tls_client.h"
#include "remote/dialer.h"
#include "remote/login.h"

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace kontiki::client {

// The reason why an address does not serve.
struct Trouble {
  // A later kind says more to the user.
  enum class Kind : std::uint8_t { kSilent, kNobodyListens, kHandshake, kCloses, kFull, kLogin, kNoMajority };
  Kind kind = Kind::kSilent;
  std::string text = {};
};

class NetworkDialer : public remote::Dialer {
 public:
  NetworkDialer(const tasks::Loop& loop, env::Network& network, std::vector<env::Address> first,
                std::optional<posix::TlsClient> tls, std::optional<remote::Credentials> login);

  bool change_home() override;
  bool has_resting_loop() const override { return true; }
  // Every failure is remote::unanswered(). trouble() has the reason.
  tasks::Task<std::unique_ptr<remote::Link>> dial(std::int32_t node) override;
  void learn(std::int32_t node, const env::Address& address) override;

  std::vector<BrokerInfo> brokers() const;  // that answers have named
  // The most telling failure of the latest connection to each address.
  std::optional<Trouble> trouble() const;
  std::optional<Trouble> trouble_with(std::int32_t node) const;
  // Whether each of the first addresses has failed in a way that waiting seldom mends.
  bool is_hopeless() const;
  // Connects to the first addresses, and asks a question that a broker without a majority answers too. It takes two seconds
  // at most, and updates trouble().
  tasks::Task<> probe();
  // The brokers to which this machine cannot connect, and what to do. Empty if it can connect to all. It takes a second at
  // most.
  tasks::Task<std::string> out_of_reach(std::vector<BrokerInfo> brokers);

 private:
  using Connected = Result<std::unique_ptr<env::Connection>, env::NetworkError>;
  tasks::Task<Connected> connect(const env::Address& address, std::int64_t timeout_us);
  tasks::Task<Connected> connect_unless_gone(const remote::Destination& to);
  tasks::Task<remote::Destinations> find_gone(remote::Destinations overdue);
  tasks::Task<std::unique_ptr<remote::Link>> dial_address(env::Address address, std::int32_t node);
  tasks::Task<std::unique_ptr<remote::Link>> dial_any();
  tasks::Task<> greet(remote::Link& link);
  tasks::Task<> probe_address(env::Address address);
  std::vector<env::Address> homes() const;

  const tasks::Loop& loop_;
  env::Network& network_;
  const std::vector<env::Address> first_;  // of --brokers
  const std::optional<posix::TlsClient> tls_;
  const std::optional<remote::Credentials> login_;

  std::map<std::int32_t, env::Address> addresses_;  // by broker
  std::map<env::Address, Trouble> troubles_;
  std::size_t home_ = 0;  // in homes()
  std::size_t links_ = 0;

  std::unique_ptr<remote::Link>
      informant_;                  // to a broker that says which brokers run; null until one is needed
  std::size_t informants_ = 0;     // dialled so far; the brokers take turns
  remote::Destinations unlisted_;  // by its last answer
  remote::GoneWatch gone_watch_;
};

}  // namespace kontiki::client
