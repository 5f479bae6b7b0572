// QueuePlanner: turns the creation of a topic, or a change of its settings, into the command that also makes the other
// parts of a queue. It refuses a command that breaks a link between topics. Lives during one call of a handler.
#pragma once

#include "broker/admin/admin_error.h"
#include "broker/admin/topic_plan.h"
#include "metadata/command.h"
#include "metadata/security/acls.h"

#include <functional>
#include <string>

namespace kontiki::broker {

class QueuePlanner {
 public:
  // Whether the user may do this to the topic or group.
  // The error is the message for the user.
  using May = std::function<Result<void, std::string>(metadata::AclOperation, metadata::AclResource,
                                                      const std::string& name)>;

  // The first three outlive the planner.
  QueuePlanner(const metadata::Cluster& cluster, const BrokerOptions& options, TopicPlanner& topics, May may)
      : cluster_(cluster), options_(options), topics_(topics), may_(std::move(may)) {}

  // Adds the defaults of a queue to `topic`.
  AdminResult<metadata::CommandBody> create(metadata::CreateTopic& topic, std::size_t shards);
  AdminResult<metadata::CommandBody> change(metadata::SetTopicConfigs command);

 private:
  AdminResult<void> add_dead_letters(const std::string& queue, const std::string& target,
                                     std::size_t replicas, metadata::MakeQueue& command);
  AdminResult<void> create_dead_letters(const std::string& queue, std::size_t replicas,
                                        metadata::MakeQueue& command);
  AdminResult<void> add_results(const std::string& queue, const metadata::Configs& configs,
                                std::size_t replicas, metadata::MakeQueue& command);
  AdminResult<void> need(metadata::AclOperation operation, std::string_view verb,
                         const std::string& topic) const;
  AdminResult<metadata::CommandBody> checked(metadata::CommandBody command) const;

  const metadata::Cluster& cluster_;
  const BrokerOptions& options_;
  TopicPlanner& topics_;
  const May may_;
};

}  // namespace kontiki::broker
