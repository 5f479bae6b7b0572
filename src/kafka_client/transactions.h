// Lists, describes and aborts the transactions of producers. Arguments outlive the Tasks.
#pragma once

#include "kafka/messages/describe_transactions.h"
#include "kafka_client/client.h"

#include <map>
#include <string>

namespace kontiki::kafka_client {

using Transaction = kafka::DescribeTransactionsResponse::Transaction;

bool is_unfinished(const std::string& state);
// By transactional id. `with_finished` adds the ids that have no open transaction.
Task<std::map<std::string, Transaction>> list_transactions(Client& client, bool with_finished);
Task<Transaction> describe_transaction(Client& client, const std::string& id);
// Acts like a restart of the producer: the coordinator aborts the open transaction and raises the epoch.
Task<> fence_producer(Client& client, const Transaction& transaction);

}  // namespace kontiki::kafka_client
