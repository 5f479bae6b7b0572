// The answers for features that this broker does not have: those of a Kafka broker on which the feature is
// switched off.
#pragma once

namespace kontiki::broker {

inline constexpr const char* kNoAuthorizer =
    "There are no ACLs here: the broker requires no login (--users), and every client may do everything.";

}  // namespace kontiki::broker
