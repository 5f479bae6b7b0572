#include "gateway/calls/questions.h"

#include "broker/broker.h"
#include "broker/cluster/report_call.h"
#include "gateway/calls/json_text.h"

#include <algorithm>
#include <utility>

namespace kontiki::gateway {

void Questions::begin() {
  broker_.post([this](broker::Broker& broker) {
    broker.reporter() = [this](std::string question, Done done) {
      loop_.executor.post([this, question = std::move(question), done = std::move(done)]() mutable {
        answering_.remove_if([](const Task<>& task) { return task.is_done(); });
        answering_.push_back(answer_peer(std::move(question), std::move(done)));
      });
    };
  });
}

Task<json::object> Questions::answer(json::value question) const {
  for (const auto& [field, handler] : handlers_)
    if (question.is_object() && question.get_object().contains(field)) return handler(std::move(question));
  return handlers_.at("")(std::move(question));
}

Task<> Questions::answer_peer(std::string question, Done done) {
  const Task<json::object> answering = answer(records::parse_json(question).value_or(nullptr));
  const json::object answered = co_await answering;
  broker_.post([text = json_text(answered), done = std::move(done)](broker::Broker&) mutable {
    done(std::move(text));
  });
}

Task<std::optional<std::string>> Questions::ask_peer(std::int32_t node, std::string question) {
  using Text = std::optional<std::string>;
  return broker_.ask<Text>([node, question = std::move(question)](broker::Broker& broker, Setter<Text> set) {
    if (!std::ranges::binary_search(broker.shard(0).alive(), NodeId(node))) return set(std::nullopt);
    broker::ask_broker(broker.shard(0), NodeId(node), broker::ReportCall{question},
                       [set = std::move(set)](broker::CallResult<broker::ReportCall> report) {
                         set(report ? Text(std::move(*report)) : std::nullopt);
                       });
  });
}

Task<std::optional<json::object>> Questions::ask(std::int32_t node, json::object question) {
  if (node == broker_.id()) {
    const Task<json::object> answering = answer(std::move(question));
    json::object answered = co_await answering;
    co_return answered;
  }
  const auto text = co_await ask_peer(node, json_text(question));
  auto parsed = records::parse_json(text.value_or(""));
  if (!parsed || !parsed->is_object()) co_return std::nullopt;
  co_return std::move(parsed->get_object());
}

}  // namespace kontiki::gateway
