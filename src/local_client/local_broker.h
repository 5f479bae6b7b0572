// LocalBroker: the broker of this process, as a client on another thread reaches it. The Gateway and the Puller
// each own one.
#pragma once

#include "coro/names.h"
#include "env/network.h"
#include "kafka_client/gone_watch.h"
#include "kafka_client/link.h"
#include "model/scram_credential.h"

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace kontiki::broker {
class Broker;
}

namespace kontiki::local_client {

KONTIKI_USE_TASK_NAMES;

// An HTTP client or a puller, as brokers and their access rules see it.
struct Identity {
  std::string user;    // empty: it needs no login
  std::string remote;  // "host:http"
  std::vector<std::string> groups = {};
  bool has_token = false;  // then the cluster need not store the user
  friend auto operator<=>(const Identity&, const Identity&) = default;
};

class LocalBroker {
 public:
  // `peers`: the network of the brokers.
  LocalBroker(const Loop& loop, env::Network& peers);

  // The other functions need this first. The broker outlives this object.
  void open(broker::Broker& broker) { broker_ = &broker; }
  bool is_open() const { return broker_ != nullptr; }
  std::int32_t id() const;
  std::uint64_t metadata_changes() const;  // rises with each change of the broker's metadata

  // Runs `question` on the broker's shard 0.
  template <class T>
  Task<T> ask(std::move_only_function<void(broker::Broker&, Setter<T>)> question) {
    Future<T> answer(loop_.executor);
    post([question = std::move(question), set = answer.setter()](broker::Broker& broker) mutable {
      question(broker, std::move(set));
    });
    return wait_for(std::move(answer));
  }
  void post(std::move_only_function<void(broker::Broker&)> work);

  // Until then the broker's metadata is incomplete. await_start() waits through an ordinary start, and then fails.
  bool has_started() const { return has_started_; }
  Task<> await_start();
  // Comes before a final refusal by the metadata. It brings that up to date, or fails with kUnavailable.
  Task<> check_metadata();
  Task<bool> is_cut_off();  // it reaches no majority of the brokers
  // Empty if no user has this name.
  Task<ScramCredentials> credentials_of(const std::string& user);
  // A Kafka connection to any broker, on which `client` is logged in. `links` counts it.
  Task<std::unique_ptr<kafka_client::Link>> link_to(std::int32_t node, const Identity& client,
                                                    const char* client_id, std::size_t& links);

 private:
  struct Route {
    std::optional<env::Address> address;  // none: the broker is down
    std::vector<Slice> first_bytes;
  };
  // Null if the broker cannot be reached.
  Task<std::unique_ptr<env::Connection>> connect(std::int32_t node, const Identity& client);
  std::unique_ptr<env::Connection> connect_here(const Identity& client);
  Task<Route> route_to(std::int32_t node, const Identity& client);
  Task<std::unique_ptr<env::Connection>> dial(std::int32_t node, const env::Address& address);
  Task<bool> are_shards_open();
  Task<bool> is_metadata_current();
  Task<> refuse_for_now();
  Task<kafka_client::Destinations> find_gone();

  const Loop& loop_;
  env::Network& peers_;
  broker::Broker* broker_ = nullptr;
  std::size_t next_shard_ = 0;
  bool has_started_ = false;
  kafka_client::GoneWatch gone_watch_;
};

}  // namespace kontiki::local_client
