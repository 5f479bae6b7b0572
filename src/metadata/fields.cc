#include "metadata/fields.h"

#include <bit>

namespace kontiki::metadata {

void write_node(ByteWriter& out, const Node& node) {
  out.fixed(node.id.value);
  out.uuid(node.incarnation);
  out.text(node.host);
  out.fixed(node.port);
  out.text(node.peer_address);
  out.fixed(node.seed_slot);
  out.text(node.rack);
  out.fixed(node.first_log_id.value);
}

Node read_node(ByteReader& in) {
  Node node;
  node.id = NodeId(in.fixed<std::int32_t>());
  node.incarnation = in.uuid();
  node.host = in.text();
  node.port = in.fixed<std::uint16_t>();
  node.peer_address = in.text();
  node.seed_slot = in.fixed<std::int32_t>();
  node.rack = in.text();
  node.first_log_id = LogId(in.fixed<std::uint64_t>());
  return node;
}

void write_endpoint(ByteWriter& out, const Endpoint& endpoint) {
  out.text(endpoint.host);
  out.fixed(endpoint.port);
}

Endpoint read_endpoint(ByteReader& in) {
  std::string host = in.text();
  return {std::move(host), in.fixed<std::uint16_t>()};
}

void write_texts(ByteWriter& out, const std::vector<std::string>& texts) {
  out.fixed(static_cast<std::uint32_t>(texts.size()));
  for (const std::string& text : texts) out.text(text);
}

std::vector<std::string> read_texts(ByteReader& in) {
  std::vector<std::string> texts;
  const std::size_t count = in.count(4);
  for (std::size_t i = 0; i < count && in.ok(); ++i) texts.push_back(in.text());
  return texts;
}

void write_configs(ByteWriter& out, const Configs& configs) {
  out.fixed(static_cast<std::uint32_t>(configs.size()));
  for (const auto& [name, value] : configs) {
    out.text(name);
    out.text(value);
  }
}

Configs read_configs(ByteReader& in) {
  Configs configs;
  const std::size_t count = in.count(4 + 4);
  for (std::size_t i = 0; i < count && in.ok(); ++i) {
    std::string name = in.text();
    configs[std::move(name)] = in.text();
  }
  return configs;
}

void write_replicas(ByteWriter& out, const Replicas& replicas) {
  out.fixed(static_cast<std::uint32_t>(replicas.size()));
  for (const NodeId node : replicas) out.fixed(node.value);
}

Replicas read_replicas(ByteReader& in) {
  Replicas replicas(in.count(4));
  for (NodeId& node : replicas) node = NodeId(in.fixed<std::int32_t>());
  return replicas;
}

void write_replica_lists(ByteWriter& out, const std::vector<Replicas>& lists) {
  out.fixed(static_cast<std::uint32_t>(lists.size()));
  for (const Replicas& replicas : lists) write_replicas(out, replicas);
}

std::vector<Replicas> read_replica_lists(ByteReader& in) {
  std::vector<Replicas> lists;
  const std::size_t count = in.count(4);
  for (std::size_t i = 0; i < count && in.ok(); ++i) lists.push_back(read_replicas(in));
  return lists;
}

void write_user(ByteWriter& out, const std::string& name, const ScramCredentials& credentials) {
  out.text(name);
  out.fixed(static_cast<std::uint32_t>(credentials.size()));
  for (const auto& [mechanism, credential] : credentials) {
    out.fixed(static_cast<std::uint8_t>(mechanism));
    out.fixed(credential.iterations);
    out.text(credential.salt);
    out.text(credential.stored_key);
    out.text(credential.server_key);
  }
}

std::pair<std::string, ScramCredentials> read_user(ByteReader& in) {
  std::pair<std::string, ScramCredentials> user{in.text(), {}};
  const std::size_t count = in.count(1 + 4 + 4 + 4 + 4);
  for (std::size_t i = 0; i < count && in.ok(); ++i) {
    ScramCredential& credential = user.second[static_cast<ScramMechanism>(in.fixed<std::uint8_t>())];
    credential.iterations = in.fixed<std::int32_t>();
    credential.salt = in.text();
    credential.stored_key = in.text();
    credential.server_key = in.text();
  }
  return user;
}

void write_access_key(ByteWriter& out, const AccessKey& key) {
  out.text(key.user);
  out.text(key.secret);
  out.fixed(key.created_ms);
}

AccessKey read_access_key(ByteReader& in) {
  AccessKey key;
  key.user = in.text();
  key.secret = in.text();
  key.created_ms = in.fixed<std::int64_t>();
  return key;
}

void write_acls(ByteWriter& out, const std::vector<Acl>& acls) {
  out.fixed(static_cast<std::uint32_t>(acls.size()));
  for (const Acl& acl : acls) {
    out.text(acl.principal);
    out.fixed(static_cast<std::uint8_t>(acl.resource));
    out.text(acl.name);
    out.fixed(static_cast<std::uint8_t>(acl.is_prefix));
    out.text(acl.host);
    out.fixed(static_cast<std::uint8_t>(acl.operation));
    out.fixed(static_cast<std::uint8_t>(acl.allows));
  }
}

std::vector<Acl> read_acls(ByteReader& in) {
  std::vector<Acl> acls(in.count(3 * 4 + 4));
  for (Acl& acl : acls) {
    acl.principal = in.text();
    acl.resource = static_cast<AclResource>(in.fixed<std::uint8_t>());
    acl.name = in.text();
    acl.is_prefix = in.fixed<std::uint8_t>() != 0;
    acl.host = in.text();
    acl.operation = static_cast<AclOperation>(in.fixed<std::uint8_t>());
    acl.allows = in.fixed<std::uint8_t>() != 0;
  }
  return acls;
}

void write_quotas(ByteWriter& out, const Quotas& quotas) {
  out.fixed(static_cast<std::uint32_t>(quotas.size()));
  for (const auto& [entity, values] : quotas) {
    for (const QuotaEntity::Name* name : {&entity.user, &entity.client_id}) {
      out.fixed(static_cast<std::uint8_t>(name->has_value()));
      if (*name) out.text(**name);
    }
    for (const std::optional<double>& value : values) {
      out.fixed(static_cast<std::uint8_t>(value.has_value()));
      if (value) out.fixed(std::bit_cast<std::uint64_t>(*value));
    }
  }
}

Quotas read_quotas(ByteReader& in) {
  Quotas quotas;
  const std::size_t count = in.count(2 + kQuotaKinds.size());
  for (std::size_t i = 0; i < count && in.ok(); ++i) {
    QuotaEntity entity;
    for (QuotaEntity::Name* name : {&entity.user, &entity.client_id})
      if (in.fixed<std::uint8_t>() != 0) *name = in.text();
    for (std::optional<double>& value : quotas[entity])
      if (in.fixed<std::uint8_t>() != 0) value = std::bit_cast<double>(in.fixed<std::uint64_t>());
  }
  return quotas;
}

}  // namespace kontiki::metadata
