// ConnectedClient: one connection, as DescribeClients shows it. A value.
#pragma once

#include "kafka/messages/describe_clients.h"

namespace kontiki::broker {

// ShardContext can name this type without the header of the message.
struct ConnectedClient : kafka::DescribeClientsResponse::Client {};

}  // namespace kontiki::broker
