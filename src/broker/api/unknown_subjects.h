// Whether this broker's metadata lacks the queue or the schedule of a request, or has the queue only as a mirror's copy.
// Clients take that refusal for final, so the connection brings the metadata up to date first. Pure.
#pragma once

#include "kafka/api.h"
#include "metadata/cluster.h"

namespace kontiki::broker {

bool lacks_subject(const metadata::Cluster& cluster, const kafka::ChangeScheduleRequest& request);
bool lacks_subject(const metadata::Cluster& cluster, const kafka::ListSchedulesRequest& request);
bool lacks_subject(const metadata::Cluster& cluster, const kafka::RunScheduleRequest& request);
bool lacks_subject(const metadata::Cluster& cluster, const kafka::RedriveDeadLettersRequest& request);

template <class Request>
bool lacks_subject(const metadata::Cluster&, const Request&) {
  return false;
}

}  // namespace kontiki::broker
