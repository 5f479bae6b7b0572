#include "kafka_client/provider_login.h"

#include "base/printable.h"
#include "sasl/jose.h"

#include <fmt/format.h>

#include <string_view>

namespace kontiki::kafka_client {

std::vector<std::pair<std::string, std::string>> token_form(const std::string& scope,
                                                            const std::string& audience) {
  std::vector<std::pair<std::string, std::string>> form{{"grant_type", "client_credentials"}};
  if (!scope.empty()) form.emplace_back("scope", scope);
  if (!audience.empty()) form.emplace_back("audience", audience);
  return form;
}

Result<std::string, std::string> token_in_answer(const std::string& url, long status,
                                                 const std::string& body) {
  const boost::json::object fields = sasl::parse_object(body).value_or(boost::json::object());
  const std::string_view issued = sasl::text_in(fields, "access_token");
  if (status == 200 && !issued.empty()) return std::string(issued);
  std::string why;
  for (const char* name : {"error", "error_description"})
    if (const std::string_view text = sasl::text_in(fields, name); !text.empty())
      why += ", " + printable(short_text(text, 300));
  return unexpected(fmt::format(
      "cannot get a token: {} answers with status {}{}; check sasl.oauthbearer.* in the client file", url,
      status, why));
}

}  // namespace kontiki::kafka_client
