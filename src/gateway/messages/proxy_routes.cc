#include "gateway/messages/proxy_routes.h"

#include <fmt/format.h>

#include <utility>

namespace kontiki::gateway {
namespace {

Task<Answer> serve_proxy_route(Call& call, const Route& route, const Names& parameters) {
  co_await check_parameters(call, parameters);
  if (route.path.starts_with("/v3/clusters/{}")) {
    const std::string id = co_await call.client->cluster_id();
    if (call.arguments[0] != id)
      co_await refuse(Code::kNotFound,
                      fmt::format("The path names the cluster '{}'. The id of this cluster is {}.",
                                  call.arguments[0], id));
  }
  co_return co_await route.handler(call);
}

}  // namespace

void add_proxy_route(Routes& routes, Route route, const Names& parameters) {
  route.handler = [unchecked = route, parameters](Call& call) {
    return serve_proxy_route(call, unchecked, parameters);
  };
  routes.add(std::move(route));
}

}  // namespace kontiki::gateway
