#include "kafka_client/connected_clients.h"

#include "base/printable.h"

#include <algorithm>
#include <cmath>
#include <tuple>
#include <utility>

namespace kontiki::kafka_client {

bool ClientAtBroker::has_text(std::string_view text) const {
  return user.contains(text) || client_id.contains(text) || host.contains(text) ||
         (software_name + " " + software_version).contains(text);
}

Task<ConnectedClients> list_connected_clients(Client& client) {
  const auto brokers = co_await client.running_brokers();
  co_await client.require_kontiki("list the clients");
  const kafka::DescribeClientsRequest request;
  std::vector<Task<kafka::DescribeClientsResponse>> asking;
  asking.reserve(brokers.size());
  for (const std::int32_t broker : brokers) asking.push_back(client.call(broker, request));
  ConnectedClients all;
  for (std::size_t i = 0; i < brokers.size(); ++i) {
    auto response = co_await attempt(asking[i]);
    if (!response) {
      all.silent_brokers.push_back(brokers[i]);
      continue;
    }
    co_await client.check_needing(response->error_code, "list the clients", Need(AclOperation::kDescribe));
    all.left_out += response->left_out;
    for (auto& one : response->clients) all.clients.push_back({std::move(one), brokers[i]});
  }
  std::ranges::sort(all.clients, std::less(), [](const ClientAtBroker& one) {
    return std::tuple(!one.is_throttled, -(one.received_byte_rate + one.sent_byte_rate),
                      std::string_view(one.user), std::string_view(one.client_id), one.broker);
  });
  co_return all;
}

boost::json::object client_json(const ClientAtBroker& client) {
  using boost::json::value;
  // A client may send any bytes as its name.
  const auto text = [](const std::string& name) { return name.empty() ? value() : value(printable(name)); };
  const auto bytes = [](double rate) {
    return static_cast<std::int64_t>(std::min(std::round(rate), 0x1p62));
  };
  const auto quota = [&](double rate) { return rate > 0 ? value(bytes(rate)) : value(); };
  return {{"broker", client.broker},
          {"user", text(client.user)},
          {"client_id", printable(client.client_id)},
          {"host", client.host},
          {"software", text(client.software_name)},
          {"version", text(client.software_version)},
          {"connections", client.connections},
          {"requests_per_second", std::round(client.request_rate * 10) / 10},
          {"bytes_in_per_second", bytes(client.received_byte_rate)},
          {"bytes_out_per_second", bytes(client.sent_byte_rate)},
          {"is_throttled", client.is_throttled},
          {"throttled_ms", client.throttled_ms},
          {"producer_byte_rate", quota(client.producer_byte_rate)},
          {"consumer_byte_rate", quota(client.consumer_byte_rate)},
          {"request_percentage", client.request_percentage > 0 ? value(client.request_percentage) : value()}};
}

}  // namespace kontiki::kafka_client
