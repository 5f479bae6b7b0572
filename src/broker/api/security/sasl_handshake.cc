// SaslHandshake (API key 17) of a client that need not log in, or has done so: see Authenticator for the
// others.

#include "kafka/messages/sasl_handshake.h"

#include "broker/api/handlers.h"
#include "broker/shard/shard_context.h"

namespace kontiki::broker {

void handle(const RequestContext& context, kafka::SaslHandshakeRequest,
            Respond<kafka::SaslHandshakeResponse> respond) {
  kafka::SaslHandshakeResponse response;
  response.error_code = kafka::ErrorCode::kIllegalSaslState;
  context.shard.count_error(response.error_code);
  respond(response);
}

}  // namespace kontiki::broker
