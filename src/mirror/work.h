// Work: what all parts of a puller share for one mirror. It outlives their Tasks.
#pragma once

#include "kafka/messages/copy_topics.h"
#include "kafka/messages/mirrors.h"
#include "mirror/source.h"

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace kontiki::mirror {

struct Work {
  Work(Home& its_home, const MirrorView& view);

  // The view as it is now. It has this mirror: the Task fails once that is promoted or deleted.
  Task<ViewRef> current_view();
  // Sets the name and the id.
  Task<> change_mirror(kafka::MirrorsRequest request, std::string action);
  // The answers, in the order of `topics`.
  Task<std::vector<kafka::CopyTopicsResponse::Topic>> change_copies(
      std::vector<kafka::CopyTopicsRequest::Topic> topics);
  // Stores the trouble in the metadata, and logs it. The partition -1 stands for all.
  Task<> stop_copy(std::string topic, TopicId source_id, Trouble why, std::int32_t partition = -1);

  Home& home;
  const Loop& loop;
  const std::string name;
  const Uuid id;
  Source source;
  Journal journal;
};

// Runs step(0) to step(count - 1), a few at a time. A failure does not stop the others, and the first is the result.
Task<> run_each(std::size_t count, const std::function<Task<>(std::size_t)>& step);

}  // namespace kontiki::mirror
