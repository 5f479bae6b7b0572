// SaslAuthenticate (API key 36) of a client that need not log in, or has done so: see Authenticator for the
// others.

#include "kafka/messages/sasl_authenticate.h"

#include "broker/api/handlers.h"
#include "broker/shard/shard_context.h"

namespace kontiki::broker {

void handle(const RequestContext& context, kafka::SaslAuthenticateRequest,
            Respond<kafka::SaslAuthenticateResponse> respond) {
  kafka::SaslAuthenticateResponse response;
  response.error_code = kafka::ErrorCode::kIllegalSaslState;
  response.error_message = "The client has logged in already, or this broker requires no login.";
  context.shard.count_error(response.error_code);
  respond(response);
}

}  // namespace kontiki::broker
