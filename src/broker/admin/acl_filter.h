// Access rules as the Kafka protocol has them: in numbers that need not mean anything. Pure functions.
#pragma once

#include "broker/admin/admin_error.h"
#include "kafka/messages/create_acls.h"
#include "kafka/messages/delete_acls.h"
#include "metadata/security/acls.h"

#include <cstdint>
#include <vector>

namespace kontiki::broker {

// kInvalidRequest, with what is wrong.
AdminResult<metadata::Acl> acl_of(const kafka::CreateAclsRequest::Creation& creation);

inline std::int8_t pattern_type_of(const metadata::Acl& acl) {
  return acl.is_prefix ? 4 : 3;
}
inline std::int8_t permission_type_of(const metadata::Acl& acl) {
  return acl.allows ? 3 : 2;
}

// Also of DescribeAcls, whose fields are the same. In order.
std::vector<metadata::Acl> find_acls(const metadata::Acls& acls,
                                     const kafka::DeleteAclsRequest::Filter& filter);

}  // namespace kontiki::broker
