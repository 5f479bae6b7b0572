#include "mirror/promotion.h"

#include "mirror/promotion_check.h"
#include "mirror/source_ends.h"
#include "mirror/writer_watch.h"

#include <utility>

namespace kontiki::mirror {
namespace {

constexpr std::int64_t kPromotionPatienceUs = 8 * kSecondUs;  // for each step; longer than an election

}  // namespace

Promotion::Promotion(Work& work, const metadata::Mirror& mirror)
    : work_(work), only_(mirror.only), keepers_(work, Scope(only_, "")), running_(run(mirror.attempt)) {}

Task<> Promotion::run(std::int64_t number) {
  const auto taking = take_last_state();
  const auto taken = co_await attempt(taking);
  kafka::MirrorsRequest verdict{
      .action = kafka::MirrorsRequest::kFinishPromotion, .attempt = number, .only = only_};
  if (taken) {
    if (!only_.empty())
      for (const auto& [name, topic] : *taken) verdict.promoted.push_back(topic.id);
    work_.journal.tell(only_.empty()
                           ? "has all records and offsets of its source, and is promoted."
                           : "has all records and offsets of the topics " + only_ + ", and promotes them.");
  } else {
    verdict.action = kafka::MirrorsRequest::kRefusePromotion;
    verdict.refusal = work_.source.trouble_of(taken.error()).reason;
    work_.journal.warn("is not promoted. " + verdict.refusal);
  }
  // The Puller ends the Steward when the metadata has the verdict.
  while (true) {
    const Task<> telling = work_.change_mirror(verdict, "end the promotion");
    const Outcome<> told = co_await attempt(telling);
    if (told) co_return;
    co_await work_.loop.pause(kSecondUs);
    work_.journal.raise("the end of its promotion", work_.source.trouble_of(told.error()));
  }
}

// The jobs are read before the last ends. So a job that moves to another topic meanwhile is in one of them, or in both.
// Returns the copies to promote.
Task<FollowedTopics> Promotion::take_last_state() {
  Client& source = work_.source.client();
  FollowedTopics topics = co_await settled_topics();
  auto look = [this] { return check_promotion(work_, only_, false); };
  Checklist checklist = co_await source.insist(look, kPromotionPatienceUs);
  if (const auto refusal = checklist.refusal()) co_await refuse(Code::kConflict, *refusal);
  co_await reach_ends(topics);
  topics = co_await settled_topics();
  WriterWatch writers(work_, partitions_in(topics));
  co_await writers.begin();
  std::vector<kafka_client::Group> groups;
  auto copy_state = [&]() -> Task<> {
    co_await reach_ends(topics);
    co_await keepers_.copy_offsets(topics, groups, true);
    co_await keepers_.copy_jobs(topics, groups, true);
    for (const auto& companion : keepers_.companions) co_await companion->copy(topics, true);
  };
  co_await source.insist(copy_state, kPromotionPatienceUs);
  co_await writers.judge(checklist);
  if (const auto refusal = checklist.refusal()) co_await refuse(Code::kConflict, *refusal);
  co_await reach_ends(topics);
  co_await writers.judge(checklist);
  if (const auto refusal = checklist.refusal()) co_await refuse(Code::kConflict, *refusal);
  const ViewRef view = co_await work_.current_view();
  const Scope scope(only_, "");
  for (const auto& [name, copy] : view->mirrors.at(work_.id).copies)
    if (copy.copy.stop == states::kDeleted && scope.has(name)) topics[name].id = copy.id;
  co_return topics;
}

// A source with another history may end where the copy does. A partition that cannot be compared yet may have a clearer fault.
Task<> Promotion::reach_ends(const FollowedTopics& topics) {
  const std::vector<TopicPartition> partitions = partitions_in(topics);
  const HistoryGuard::Doubts doubts = co_await keepers_.guard.doubts(topics, partitions);
  for (const auto& doubt : doubts)
    if (doubt.second.code == Code::kConflict) co_await unexpected(doubt.second);
  co_await reach_source_ends(work_, topics);
  auto confirm = [&] { return keepers_.guard.confirm(topics, partitions); };
  co_await work_.source.client().insist(confirm, kPromotionPatienceUs);
}

Task<FollowedTopics> Promotion::settled_topics() {
  const std::int64_t since_us = work_.loop.now_us();
  while (true) {
    const auto following = keepers_.of_topics.round();
    auto topics = co_await attempt(following);

    const std::optional<std::string> unsettled = keepers_.of_topics.unsettled();
    if (const auto diverged = keepers_.of_topics.diverged()) co_await refuse(Code::kConflict, *diverged);
    if (topics && !unsettled) co_return std::move(*topics);
    const bool is_late = work_.loop.now_us() - since_us >= kPromotionPatienceUs;
    if (topics && is_late) co_await refuse(Code::kConflict, *unsettled);
    if (!topics && (is_late || !topics.error().passes() ||
                    work_.source.trouble_of(topics.error()).state == states::kLoginRefused))
      co_await unexpected(topics.error());
    co_await work_.loop.pause(250 * kMillisecondUs);
  }
}

}  // namespace kontiki::mirror
