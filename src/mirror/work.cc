#include "mirror/work.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <utility>

namespace kontiki::mirror {
namespace {

Task<> run_next_steps(std::size_t& next, std::size_t count, const std::function<Task<>(std::size_t)>& step,
                      Outcome<>& first) {
  while (next < count) {
    const Task<> running = step(next++);
    Outcome<> outcome = co_await attempt(running);
    if (first) first = std::move(outcome);
  }
}

}  // namespace

Work::Work(Home& its_home, const MirrorView& view)
    : home(its_home),
      loop(its_home.loop),
      name(view.name),
      id(view.mirror.id),
      source(its_home, view.mirror),
      journal(loop, view.name) {}

Task<ViewRef> Work::current_view() {
  ViewRef view = co_await home.view();
  if (!view->mirrors.contains(id)) co_await refuse(Code::kNotFound, "The mirror has ended.");
  co_return view;
}

Task<> Work::change_mirror(kafka::MirrorsRequest request, std::string action) {
  request.name = name;
  request.id = id;
  const auto asking = at_home(home.client().ask_any(request, Wait(request.timeout_ms)));
  const auto response = co_await asking;
  co_await check(response.error_code, action, response.error_message);
}

Task<std::vector<kafka::CopyTopicsResponse::Topic>> Work::change_copies(
    std::vector<kafka::CopyTopicsRequest::Topic> topics) {
  constexpr std::size_t kTopicsAtOnce = 100;
  std::vector<kafka::CopyTopicsResponse::Topic> answers;
  kafka::CopyTopicsRequest request{.mirror_id = id};
  for (std::size_t next = 0; next < topics.size();) {
    request.topics.clear();
    while (next < topics.size() && request.topics.size() < kTopicsAtOnce)
      request.topics.push_back(std::move(topics[next++]));
    const auto asking = at_home(home.client().ask_any(request, Wait(request.timeout_ms)));
    auto response = co_await asking;
    home.client().forget_topics();
    if (response.topics.size() != request.topics.size())
      co_await check(ErrorCode::kUnknownServerError, "change the copies");
    std::ranges::move(response.topics, std::back_inserter(answers));
  }
  co_return answers;
}

Task<> Work::stop_copy(std::string topic, TopicId source_id, Trouble why, std::int32_t partition) {
  std::vector<kafka::CopyTopicsRequest::Topic> one(1);
  one[0] = {.name = topic,
            .source_topic_id = source_id,
            .stop = std::string(why.state),
            .stop_reason = why.reason,
            .stop_partition = partition};
  const auto changing = change_copies(std::move(one));
  const auto answers = co_await changing;
  co_await check(answers[0].error_code, fmt::format("stop the copy '{}'", topic), answers[0].error_message);
  journal.warn(fmt::format("has stopped topic {} ({}){}. {}", topic, why.state,
                           partition < 0 ? "" : fmt::format(" in partition {}", partition), why.reason));
}

Task<> run_each(std::size_t count, const std::function<Task<>(std::size_t)>& step) {
  constexpr std::size_t kStepsAtOnce = 8;
  std::size_t next = 0;
  Outcome<> first;
  std::vector<Task<>> running;
  while (running.size() < kStepsAtOnce && next < count)
    running.push_back(run_next_steps(next, count, step, first));
  for (const Task<>& one : running) co_await one;
  co_await std::move(first);
}

}  // namespace kontiki::mirror
