// Acls: the access rules of users, with Kafka's meaning: nothing is allowed that no rule allows, and a rule
// that denies wins over any that allows. Values; a part of the Cluster.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace kontiki::metadata {

// The numbers are Kafka's, on the wire and in the log.
enum class AclResource : std::int8_t { kTopic = 2, kGroup = 3, kCluster = 4, kTransactionalId = 5 };
enum class AclOperation : std::int8_t {
  kAll = 2,
  kRead = 3,
  kWrite = 4,
  kCreate = 5,
  kDelete = 6,
  kAlter = 7,
  kDescribe = 8,
  kClusterAction = 9,
  kDescribeConfigs = 10,
  kAlterConfigs = 11,
  kIdempotentWrite = 12
};

inline constexpr std::string_view kClusterName = "kafka-cluster";  // of the only resource of its kind
inline constexpr std::string_view kAnyName = "*";                  // also of users and hosts
inline constexpr std::string_view kUserPrefix = "User:";
inline constexpr std::string_view kGroupPrefix = "Group:";  // of users, as their tokens name it

struct Acl {
  std::string principal;  // "User:alice" or "Group:ops"; "User:*": everybody
  AclResource resource = AclResource::kTopic;
  std::string name;                          // "*": all
  bool is_prefix = false;                    // of names, otherwise it is one
  std::string host = std::string(kAnyName);  // from which the user comes: an address, or a range
  AclOperation operation = AclOperation::kAll;
  bool allows = true;  // otherwise it denies
  friend auto operator<=>(const Acl&, const Acl&) = default;
};

// A client as the rules see it.
struct AclClient {
  AclClient(std::string_view user, std::string_view its_host, const std::vector<std::string>& groups = {});

  std::vector<std::string> principals;  // that stand for it in rules
  std::string host;
};

class Acls {
 public:
  bool add(const Acl& acl);     // false: it is there
  bool remove(const Acl& acl);  // false: it is not
  bool has(const Acl& acl) const;
  std::size_t size() const { return size_; }
  template <class Visit>
  void for_each(Visit visit) const {
    for (const auto& [principal, acls] : by_principal_)
      for (const Acl& acl : acls) visit(acl);
  }

  // Whether the client may do this to the resource.
  bool allow(const AclClient& client, AclOperation operation, AclResource resource,
             std::string_view name) const;
  // The same of any resource of the kind.
  bool allow_any(const AclClient& client, AclOperation operation, AclResource resource) const;
  // Whether a rule is about the resource, for any principal and operation.
  bool mention(AclResource resource, std::string_view name) const;

  friend bool operator==(const Acls&, const Acls&) = default;

 private:
  const std::set<Acl>& of(std::string_view principal) const;

  std::map<std::string, std::set<Acl>, std::less<>> by_principal_;  // none empty
  std::size_t size_ = 0;                                            // Invariant: of all; bounded by kAclsMax
  // Derived: the number of rules for each name, by the kind of resource and by Acl::is_prefix. None is 0 or empty.
  std::map<std::pair<AclResource, bool>, std::map<std::string, std::size_t, std::less<>>> names_;
};

// Returns true if a rule denies the operation. The mere lack of a rule that allows it gives false.
bool is_denied(const Acls& acls, const AclClient& client, AclOperation operation, AclResource resource,
               std::string_view name);

}  // namespace kontiki::metadata
