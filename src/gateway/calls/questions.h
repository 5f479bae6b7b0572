// Questions: the gateways of a cluster ask each other in JSON, by PeerCall::kReport. Owned by the Gateway's Services.
#pragma once

#include "gateway/cluster/imports.h"
#include "records/json_fields.h"

#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <optional>
#include <string>

namespace kontiki::gateway {

namespace json = boost::json;

class Questions {
 public:
  using Handler = std::function<Task<json::object>(json::value question)>;

  Questions(const Loop& loop, LocalBroker& broker) : loop_(loop), broker_(broker) {}

  // `handler` answers the questions that have this field. The empty name stands for all other questions.
  void serve(const std::string& field, Handler handler) { handlers_[field] = std::move(handler); }
  void begin();  // once the broker is open
  // The answer of any broker. None: it is down, or does not answer.
  Task<std::optional<json::object>> ask(std::int32_t node, json::object question);

 private:
  using Done = std::move_only_function<void(std::string)>;
  Task<json::object> answer(json::value question) const;
  Task<> answer_peer(std::string question, Done done);
  Task<std::optional<std::string>> ask_peer(std::int32_t node, std::string question);

  const Loop& loop_;
  LocalBroker& broker_;
  std::map<std::string, Handler> handlers_;
  std::list<Task<>> answering_;  // bounded by the requests of the other gateways
};

}  // namespace kontiki::gateway
