// The names of src/coro, src/kafka_client and src/local_client that the gateway uses, as names of this module.
#pragma once

#include "coro/names.h"
#include "kafka_client/groups.h"
#include "kafka_client/produce/producer.h"
#include "kafka_client/reader.h"
#include "kafka_client/settings.h"
#include "local_client/local_broker.h"

namespace kontiki::gateway {

KONTIKI_USE_TASK_NAMES;

using kafka_client::Committed;
using kafka_client::Dialer;
using kafka_client::entry_for;
using kafka_client::Group;
using kafka_client::GroupOffsets;
using kafka_client::is_own;
using kafka_client::Isolation;
using kafka_client::kBeginning;
using kafka_client::kEnd;
using kafka_client::Link;
using kafka_client::Member;
using kafka_client::NewTopic;
using kafka_client::offset_in;
using kafka_client::Offsets;
using kafka_client::only_entry;
using kafka_client::partition_in;
using kafka_client::partitions_of;
using kafka_client::problem_of;
using kafka_client::Producer;
using kafka_client::Reader;
using kafka_client::ResponseTo;
using kafka_client::Setting;
using kafka_client::SettingChanges;
using kafka_client::SettingsOf;
using kafka_client::TopicPartition;
using kafka_client::TopicRef;
using kafka_client::unanswered;
using kafka_client::Wait;
using local_client::Identity;
using local_client::LocalBroker;

}  // namespace kontiki::gateway
