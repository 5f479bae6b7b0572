#include "server/mirror_options.h"

#include "posix/network/web_request.h"
#include "posix/tls/tls_client.h"

#include <functional>
#include <string>

namespace kontiki::server {
namespace {

Result<std::string, std::string> ask_provider_for_mirror(const kafka_client::ProviderLogin& login) {
  const auto answer = posix::send_web_request({.url = login.url,
                                               .form = kafka_client::token_form(login.scope, login.audience),
                                               .user = login.client_id,
                                               .password = login.client_secret,
                                               .authorities_pem = login.authorities_pem});
  if (!answer) return unexpected("cannot get a token: " + answer.error());
  return kafka_client::token_in_answer(login.url, answer->status, answer->body);
}

}  // namespace

mirror::Options mirror_options(const ServerConfig& config, posix::Workers& workers) {
  return {.memory_bytes = config.mirror_memory_bytes,
          .open_encryption = posix::open_encryption,
          .ask_provider = ask_provider_for_mirror,
          .run_aside = std::bind_front(&posix::Workers::add_revocable, &workers)};
}

}  // namespace kontiki::server
