// The clients that are connected to the brokers, for `kontiki client list` and the HTTP API.
#pragma once

#include "kafka/messages/describe_clients.h"
#include "kafka_client/client.h"
#include "records/json_fields.h"

#include <cstdint>
#include <vector>

namespace kontiki::kafka_client {

struct ClientAtBroker : kafka::DescribeClientsResponse::Client {
  std::int32_t broker = 0;

  // Whether its user, client id, host or software has the text.
  bool has_text(std::string_view text) const;
};

struct ConnectedClients {
  std::vector<ClientAtBroker> clients = {};       // the throttled ones first, then the busiest
  std::vector<std::int32_t> silent_brokers = {};  // they run, and have not answered
  std::int64_t left_out = 0;                      // the quietest clients of brokers that have too many
};

Task<ConnectedClients> list_connected_clients(Client& client);
boost::json::object client_json(const ClientAtBroker& client);

}  // namespace kontiki::kafka_client
