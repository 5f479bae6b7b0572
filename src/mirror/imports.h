// The names of src/coro, src/kafka_client and src/kafka that a puller uses, as names of this module.
#pragma once

#include "coro/names.h"
#include "kafka/messages/mirror_progress.h"
#include "kafka_client/groups.h"
#include "kafka_client/settings.h"

#include <map>
#include <string>

namespace kontiki::mirror {

KONTIKI_USE_TASK_NAMES;

using kafka::ErrorCode;
using kafka_client::Client;
using kafka_client::entry_for;
using kafka_client::Offsets;
using kafka_client::SettingValues;
using kafka_client::TopicPartition;
using kafka_client::Wait;
namespace states = kafka::mirror_state;

using MirrorProgress = kafka::MirrorProgressResponse::Mirror;
using TopicsProgress = std::map<std::string, kafka::MirrorProgressResponse::Topic>;

}  // namespace kontiki::mirror
