// Lists, adds and deletes the access keys with which users sign requests of SQS. Arguments outlive the Tasks.
#pragma once

#include "kafka/messages/access_keys.h"
#include "kafka_client/client.h"

#include <string>
#include <vector>

namespace kontiki::kafka_client {

struct NewAccessKey {
  std::string id = {};
  std::string secret = {};
};

// An empty `user` stands for all.
Task<std::vector<kafka::AccessKeysResponse::Key>> list_access_keys(Client& client, const std::string& user);
Task<NewAccessKey> add_access_key(Client& client, const std::string& user);
Task<> delete_access_key(Client& client, const std::string& id);

}  // namespace kontiki::kafka_client
