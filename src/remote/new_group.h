// Makes the share group of a worker, if it does not exist. Arguments outlive the Task.
#pragma once

#include "remote/receipt.h"

namespace kontiki::remote {

Task<> prepare_group(Client& client, const QueueName& queue);

}  // namespace kontiki::remote
