// A newer SDK may send parameters that Kontiki does not know. These functions take them out, and the log names each once.
// Another spelling of a known name stays, and so does a broken item of a known list: the request is then refused.
#pragma once

#include "gateway/calls/call.h"
#include "gateway/sqs/form.h"

namespace kontiki::gateway::sqs {

void drop_unknown_names(Call& call, json::object& object, const Shape& shape);
void drop_unknown_names(Call& call, Form& form, const Shape& shape);

}  // namespace kontiki::gateway::sqs
