#include "kafka_client/mirrors/inspection.h"

#include <boost/json/value.hpp>

#include <algorithm>
#include <utility>

namespace kontiki::kafka_client {

Task<Inspection> inspect_source(Client& client, const kafka::InspectSourceRequest& request,
                                std::string_view action) {
  co_await client.require_kontiki(action);
  auto step = [&]() -> Task<Inspection> {
    Inspection response = co_await client.ask_any(request, Wait(request.timeout_ms));
    co_await check(response.error_code, action, response.error_message);
    co_return response;
  };
  co_return co_await client.insist(step);
}

bool is_blocked(const Inspection& inspection) {
  return std::ranges::count(inspection.lines, Inspection::Line::kBlocks, &Inspection::Line::verdict) > 0;
}

std::string_view verdict_of(const Inspection::Line& line) {
  return line.verdict == Inspection::Line::kBrings  ? "ok"
         : line.verdict == Inspection::Line::kWarns ? "warning"
                                                    : "problem";
}

boost::json::object inspection_json(const Inspection& inspection) {
  boost::json::array lines;
  for (const Inspection::Line& line : inspection.lines)
    lines.push_back(boost::json::object{
        {"verdict", verdict_of(line)}, {"kind", line.kind}, {"name", line.name}, {"message", line.message}});
  return {{"ok", !is_blocked(inspection)},
          {"lines", std::move(lines)},
          {"omitted_lines", inspection.omitted_lines}};
}

}  // namespace kontiki::kafka_client
