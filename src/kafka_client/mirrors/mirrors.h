// Creates, shows, changes, promotes and deletes mirrors, for the commands and the HTTP API alike. Arguments outlive the Tasks.
#pragma once

#include "kafka/messages/mirror_progress.h"
#include "kafka/messages/mirrors.h"
#include "kafka_client/client.h"
#include "kafka_client/mirrors/source_access.h"

#include <boost/json/object.hpp>

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace kontiki::kafka_client {

// -1: not known.
struct MirrorStatus {
  struct Topic {
    std::string name = {};
    std::string state = {};  // of kafka::mirror_state
    std::string reason = {};
    std::int32_t partitions = 0;  // 0: it has no copy
    std::int64_t lag = -1;
    std::int64_t lag_ms = -1;
    std::int64_t contact_ms = -1;
    std::int64_t lost_offsets = 0;
    bool may_lack_deletions = false;
    std::vector<std::string> left_out = {};
    std::vector<std::int32_t> stopped_partitions = {};  // empty unless others go on
    std::vector<std::int64_t> cut = {};  // the end of each partition at its promotion; add_cuts() sets it
  };
  kafka::MirrorsResponse::Mirror stored = {};  // without its copies
  std::string state = {};
  std::string reason = {};
  std::int64_t lag = -1;
  std::int64_t lag_ms = -1;
  std::int64_t contact_ms = -1;
  std::size_t troubled_topics = 0;
  std::vector<std::string> notes = {};
  std::vector<Topic> topics = {};  // by name
};

// Whether the state needs an operator, or the source.
bool is_mirror_trouble(std::string_view state);
// Puts the names in place of <mirror> and <topic> in the commands of an advice. The pullers leave that to the reader's
// side, which knows the topics that the user may see.
std::string with_mirror_names(std::string advice, std::string_view mirror,
                              std::span<const std::string> topics);
// Joins the metadata with the answers of the brokers' pullers. Pure.
MirrorStatus joined_status(kafka::MirrorsResponse::Mirror stored,
                           std::span<const kafka::MirrorProgressResponse::Mirror> told);
boost::json::object mirror_json(const MirrorStatus& status);  // without its topics
boost::json::object mirror_topic_json(const MirrorStatus::Topic& topic);

// A value that is left out has its default, or stays as it is.
struct MirrorChange {
  std::optional<std::string> from = {};
  std::optional<std::string> topics = {};
  std::optional<AccessSettings> access = {};
  std::int64_t bytes_per_second = -1;  // 0: unlimited
  std::optional<std::string> exclude = {};
  bool is_forced = false;  // new addresses and settings are stored without a try
  std::optional<bool> copies_schemas = {};
};

// Waits for the first contact. If that fails, it deletes the mirror again, and tells why.
Task<MirrorStatus> create_mirror(Client& client, const std::string& name, const MirrorChange& change);
// It tries new addresses and settings first.
Task<> alter_mirror(Client& client, const std::string& name, const MirrorChange& change);
Task<> delete_mirror(Client& client, const std::string& name);
Task<std::vector<MirrorStatus>> list_mirrors(Client& client);  // by name
Task<MirrorStatus> describe_mirror(Client& client, const std::string& name);

// A running mirror copies a promoted topic again once it is deleted. The sentence is empty for any other topic.
Task<std::string> recopy_warning(Client& client, const std::string& topic);

Task<> add_cuts(Client& client, MirrorStatus& status);

struct WantedPromotion {
  std::string name = {};
  std::string only = {};  // an expression for topics; empty means the whole mirror
  bool is_forced = false;
};
// The copies that it is for.
Task<std::vector<kafka::MirrorsResponse::Copy>> copies_of(Client& client, const WantedPromotion& wanted);
// Returns the attempt. It goes on in the cluster, whatever happens to this client.
Task<std::int64_t> begin_promotion(Client& client, const WantedPromotion& wanted);
// False if the attempt still runs after `patience_us`. Code::kConflict if it is refused.
Task<bool> await_promotion(Client& client, const WantedPromotion& wanted, std::int64_t promotion,
                           std::int64_t patience_us);

}  // namespace kontiki::kafka_client
