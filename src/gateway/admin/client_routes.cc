// The clients that are connected to the brokers.
#include "gateway/admin/handlers.h"
#include "gateway/admin/sorting.h"
#include "kafka_client/connected_clients.h"

#include <utility>

namespace kontiki::gateway {
namespace {

Task<Answer> show_clients(Call& call) {
  const Page wanted = co_await Page::of(call);
  const Sorting sorting = co_await Sorting::of(
      call,
      "user client_id host software broker connections requests_per_second bytes_in_per_second bytes_out_per_second");
  const kafka_client::ConnectedClients listed = co_await kafka_client::list_connected_clients(*call.client);
  Page page = sorting.needed_for(wanted);
  json::array shown;
  for (const kafka_client::ClientAtBroker& one : listed.clients)
    if (one.has_text(wanted.filter) && page.takes_next()) shown.push_back(kafka_client::client_json(one));
  co_return Answer(json::object{{"total", page.total},
                                {"clients", sorting.cut(std::move(shown), wanted)},
                                {"left_out", listed.left_out},
                                {"silent_brokers", ids_json(listed.silent_brokers)}});
}

}  // namespace

void add_client_routes(Routes& routes) {
  routes.add({"GET", "/api/clients", Effect::kReads, "filter skip limit sort", show_clients});
}

}  // namespace kontiki::gateway
