#include "remote/queue_json.h"

namespace kontiki::remote {

using records::number_json;

records::json::object queue_json(const Queue& queue) {
  const metadata::QueueRules& rules = queue.rules;
  records::json::object shown{{"name", queue.name},
                              {"partitions", queue.partitions},
                              {"paused", rules.is_paused},
                              {"tries", number_json(rules.tries)},
                              {"backoff_ms", rules.backoff_ms},
                              {"backoff_max_ms", rules.backoff_max_ms},
                              {"lock_ms", rules.lock_ms},
                              {"ordered", rules.is_ordered},
                              {"unique_ms", rules.unique_ms},
                              {"dead_letters", nullptr}};
  if (!rules.dead_letter_topic.empty()) shown["dead_letters"] = rules.dead_letter_topic;
  return shown;
}

records::json::object queue_json(const Queue& queue, const JobCounts& counts) {
  records::json::object shown = queue_json(queue);
  shown["ready"] = number_json(counts.ready);
  shown["locked"] = number_json(counts.locked);
  shown["waiting"] = number_json(counts.waiting);
  shown["dead"] = number_json(counts.dead);
  shown["delayed"] = number_json(counts.delayed);
  shown["oldest_ready_ms"] = number_json(counts.oldest_ready_ms);
  shown["written"] = number_json(counts.written);
  shown["blocking_key"] = nullptr;
  if (const auto& blocking = counts.blocking_key)
    shown["blocking_key"] = {
        {"key", blocking->key}, {"partition", blocking->partition}, {"jobs", blocking->jobs}};
  return shown;
}

records::json::object queue_json(const QueueReport& report) {
  records::json::object shown = queue_json(report.queue, report.counts);
  if (report.keep_ms) shown["keep_ms"] = number_json(*report.keep_ms);
  if (report.unfinished_ms >= 0) shown["unfinished_ms"] = report.unfinished_ms;
  if (report.unfinished_bytes >= 0) shown["unfinished_bytes"] = report.unfinished_bytes;
  return shown;
}

}  // namespace kontiki::remote
