// A redriven job does not take its unique id again, so letters with one id would run side by side.
#pragma once

#include "kafka_client/jobs/letters.h"

#include <string>

namespace kontiki::kafka_client {

// Counts such letters among the first 100,000 of a redrive, within a second. The warning is empty if there are none.
// Arguments outlive the Task.
Task<std::string> twins_warning(Client& client, const std::string& topic, const LetterChoice& choice);

}  // namespace kontiki::kafka_client
