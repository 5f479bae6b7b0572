// The words and exit codes with which commands report a request that has failed.
#pragma once

#include "coro/problem.h"
#include "kafka_client/needs.h"
#include "toolkit/shared.h"

#include <optional>
#include <string>
#include <string_view>

namespace kontiki::toolkit {

// Names the permission and the user of the client file. None for an error that is not about ACLs.
std::optional<std::string> denial_of(kafka::ErrorCode error, const kafka_client::Need& need);

// "cannot <what>: <reason> (<error>)", with the exit code that fits the error.
Failure refused(std::string_view what, kafka::ErrorCode error, const std::optional<std::string>& reason = {});
// `what` replaces the action that the Problem names. Session::failure() also says why brokers do not answer.
Failure failure_of(const coro::Problem& problem, std::string_view what = {});

}  // namespace kontiki::toolkit
