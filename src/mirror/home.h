// Home: the cluster into which a puller copies. The puller reads the metadata inside its own broker, and makes all changes
// as a Kafka client that may do everything. Owned by the Puller.
#pragma once

#include "local_client/local_broker.h"
#include "metadata/types.h"
#include "mirror/imports.h"
#include "mirror/options.h"

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

namespace kontiki::mirror {

struct CopyView {
  TopicId id = {};
  metadata::Copy copy = {};
  std::int32_t partitions = 0;
  metadata::Configs configs = {};
  std::vector<std::int32_t> led = {};       // by this broker, and not stopped
  std::set<std::string> share_groups = {};  // that hold it
};

// A copy that is promoted.
struct MovedTopic {
  metadata::Copy copy = {};
  std::string source_cluster_id = {};  // empty if its mirror is deleted
};

struct MirrorView {
  std::string name = {};
  metadata::Mirror mirror = {};
  std::map<std::string, CopyView> copies = {};
};

// The mirrors that are not promoted, at one moment.
struct View {
  struct Version {
    Index applied = {};
    std::uint64_t led = 0;    // a digest of the partitions that this broker leads
    bool is_steward = false;  // this broker leads the metadata
    friend bool operator==(const Version&, const Version&) = default;
  };
  Version version = {};
  std::map<Uuid, MirrorView> mirrors = {};
  std::set<std::string> topics = {};  // all names
  std::size_t size = 0;               // the topics and partitions that a look reads
  std::map<std::string, MovedTopic> moved = {};
};
using ViewRef = std::shared_ptr<const View>;

class Home {
 public:
  Home(env::Executor& executor, const env::Clock& clock, env::Network& its_sources, env::Network& peers,
       broker::Broker& broker, Options its_options);

  const Options options;
  const Loop loop;
  env::Network& sources;
  std::size_t feeds = 0;  // that fetch now; they share the memory

  local_client::LocalBroker& broker() { return broker_; }
  Client& client() { return client_; }
  // As it is now. The pointer stays the same while nothing changes.
  Task<ViewRef> view();

 private:
  class OwnDialer;

  local_client::LocalBroker broker_;
  std::size_t links_ = 0;
  Budget answers_{loop, 0};  // the client never reads records
  Client client_;
  ViewRef view_ = std::make_shared<const View>();
};

// For each request to the own cluster: a missing answer must not look like a source that is away.
template <class T>
Task<T> at_home(Task<T> asking) {
  Outcome<T> outcome = co_await attempt(asking);
  if (!outcome && kafka_client::is_unanswered(outcome.error()))
    outcome = unexpected(Problem(Code::kUnavailable, "A broker of this cluster does not answer.",
                                 ErrorCode::kRequestTimedOut));
  co_return co_await std::move(outcome);
}

}  // namespace kontiki::mirror
