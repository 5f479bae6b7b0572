// The answers for features that this broker does not have: those of a Kafka broker on which the feature is
// switched off.
#pragma once

namespace kontiki::broker {

inline constexpr const char* kNoAuthorizer =
    "ACLs are off on this broker, so a rule would have no effect. Start each broker with --users and --acls true. "
    "With --acls prepare you can add the rules before they apply.";

}  // namespace kontiki::broker
