// The routes that write, read and share messages, one function for each file of this folder. A handler's state lives in
// its route.
#pragma once

#include "gateway/calls/routes.h"
#include "kafka_client/taking/jobs.h"

namespace kontiki::gateway {

using StopConsumers = std::function<Task<>()>;  // they commit and leave their groups

void add_produce_routes(Routes& routes);
void add_adding_route(Routes& routes);
void add_waiting_route(Routes& routes);
void add_step_route(Routes& routes);
void add_call_route(Routes& routes);
void add_v3_produce_route(Routes& routes);
void add_proxy_topic_routes(Routes& routes);
StopConsumers add_consumer_routes(Routes& routes, Services& services);
void add_stream_route(Routes& routes, Services& services);
void add_search_route(Routes& routes);
void add_queue_routes(Routes& routes, kafka_client::Takers& takers);

}  // namespace kontiki::gateway
