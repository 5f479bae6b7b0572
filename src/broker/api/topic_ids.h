// Requests that name topics by their ids. Access rules and coordinators work with names, so name_topics() fills
// these in before permit() and the handler see the request. A topic whose id is unknown stays without a name.
#pragma once

#include "kafka/api.h"

namespace kontiki::metadata {
class Cluster;
}

namespace kontiki::broker {

void name_topics(const metadata::Cluster& cluster, kafka::ProduceRequest& request);
void name_topics(const metadata::Cluster& cluster, kafka::FetchRequest& request);
void name_topics(const metadata::Cluster& cluster, kafka::OffsetCommitRequest& request);
void name_topics(const metadata::Cluster& cluster, kafka::OffsetFetchRequest& request);
template <class Request>
void name_topics(const metadata::Cluster&, Request&) {}

}  // namespace kontiki::broker
