// NetworkDialer: the connections of a command or a mirror to a cluster, with TLS and a login. It refuses a Kontiki
// below metadata::kLevelMin, and finds out why a cluster does not answer. Owned by a Client.
#pragma once

#include "env/encryption.h"
#include "kafka_client/dialer.h"
#include "kafka_client/login.h"

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace kontiki::kafka_client {

struct BrokerInfo {
  std::int32_t id = 0;
  std::string address;
};

// HOST:PORT,... as librdkafka takes them: a protocol in front means nothing, and the port may be missing. Empty if one is wrong.
std::vector<env::Address> parse_brokers(const std::string& brokers);

// The reason why an address does not serve.
struct Trouble {
  // A later kind says more to the user.
  enum class Kind : std::uint8_t {
    kSilent,
    kNobodyListens,
    kHandshake,
    kCloses,
    kFull,
    kLogin,
    kNoMajority,
    kTooOld
  };
  Kind kind = Kind::kSilent;
  std::string text = {};
};

class NetworkDialer : public Dialer {
 public:
  struct Options {
    std::vector<env::Address> first = {};
    env::Encrypt encrypt = {};  // empty: no TLS
    std::optional<Credentials> login = {};
    const char* client_id = "kontiki";
    bool has_resting_loop = true;
  };
  NetworkDialer(const Loop& loop, env::Network& network, Options options);

  std::string_view user() const override {
    return options_.login ? options_.login->user : std::string_view();
  }
  bool change_home() override;
  bool has_resting_loop() const override { return options_.has_resting_loop; }
  // A Kontiki that is too old gives a Problem that does not pass. Every other failure is unanswered(), and trouble() has
  // the reason.
  Task<std::unique_ptr<Link>> dial(std::int32_t node) override;
  void learn(std::int32_t node, const env::Address& address) override;

  std::vector<BrokerInfo> brokers() const;  // that answers have named
  // The most telling failure of the latest connection to each address.
  std::optional<Trouble> trouble() const;
  std::optional<Trouble> trouble_with(std::int32_t node) const;
  // Whether each of the first addresses has failed in a way that waiting seldom mends.
  bool is_hopeless() const;
  // Connects to the first addresses, and asks a question that a broker without a majority answers too. It takes two seconds
  // at most, and updates trouble().
  Task<> probe();
  // The brokers to which this machine cannot connect, and what to do. Empty if it can connect to all. It takes a second at
  // most.
  Task<std::string> out_of_reach(std::vector<BrokerInfo> brokers);

 private:
  using Connected = Result<std::unique_ptr<env::Connection>, env::NetworkError>;
  Task<Connected> connect(const env::Address& address, std::int64_t timeout_us);
  Task<Connected> connect_unless_gone(const Destination& to);
  Task<Destinations> find_gone(Destinations overdue);
  Task<std::unique_ptr<Link>> dial_address(env::Address address, std::int32_t node);
  Task<std::unique_ptr<Link>> dial_any();
  Task<std::optional<std::uint32_t>> greet(Link& link);  // the feature level; none for Kafka
  Task<> probe_address(env::Address address);
  std::vector<env::Address> homes() const;

  const Loop& loop_;
  env::Network& network_;
  const Options options_;

  std::map<std::int32_t, env::Address> addresses_;  // by broker
  std::map<env::Address, Trouble> troubles_;
  std::size_t home_ = 0;  // in homes()
  std::size_t links_ = 0;

  std::unique_ptr<Link> informant_;  // to a broker that says which brokers run; null until one is needed
  std::size_t informants_ = 0;       // dialled so far; the brokers take turns
  Destinations unlisted_;            // by its last answer
  GoneWatch gone_watch_;
};

}  // namespace kontiki::kafka_client
