#include "broker/api/serve_request.h"

namespace kontiki::broker {

#define KONTIKI_BROKER_DEFINE(name)                                                             \
  template Result<void, std::string> serve_request<kafka::name##Request>(const RequestContext&, \
                                                                         const Slice&, Reply);
KONTIKI_BROKER_HOT_APIS(KONTIKI_BROKER_DEFINE)
#undef KONTIKI_BROKER_DEFINE

}  // namespace kontiki::broker
