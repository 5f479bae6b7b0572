// Source: the cluster from which a mirror copies, with its TLS and its login. Owned by a Work.
#pragma once

#include "kafka_client/mirrors/source_access.h"
#include "kafka_client/network_dialer.h"
#include "mirror/home.h"
#include "mirror/trouble.h"

#include <cstdint>
#include <optional>
#include <string>

namespace kontiki::mirror {

// Sources before Kafka 2.8 have no ids.
inline bool may_be_same_topic(const Uuid& one, const Uuid& other) {
  return one.is_zero() || other.is_zero() || one == other;
}

class Source {
 public:
  Source(Home& home, const metadata::Mirror& mirror);

  Client& client() { return *client_; }
  // Every conversation begins with this. It fails if the cluster has another id, unless `cluster_id` is empty.
  // Each new connection is checked against that id, too.
  Task<kafka::MetadataResponse> survey(kafka::MetadataRequest request, std::string cluster_id);
  Trouble trouble_of(const Problem& problem) const;
  std::uint64_t connections() const { return connections_; }  // that were ever opened

 private:
  class VerifyingDialer;
  Outcome<> check_identity(const kafka::MetadataResponse& response, std::int32_t node);
  Outcome<> open(const std::string& secret, kafka_client::NetworkDialer::Options& into);
  Task<> keep_token(kafka_client::ProviderLogin provider);

  Home& home_;
  const std::string from_;
  std::string cluster_id_;           // empty until a broker has told one
  std::optional<Problem> unusable_;  // no connection can succeed
  std::uint64_t connections_ = 0;
  std::string token_;
  bool awaits_token_ = false;
  Signal token_came_{home_.loop};
  Budget answers_{home_.loop, 0};                  // a Feed counts its own
  kafka_client::NetworkDialer* dialer_ = nullptr;  // the client owns it
  std::optional<Client> client_;
  std::int64_t swept_us_ = 0;
  Task<> renewing_;
};

}  // namespace kontiki::mirror
