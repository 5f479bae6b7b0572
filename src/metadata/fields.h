// How the nouns of types.h are written in commands and snapshots alike. Pure functions over base/bytes_io.h;
// the readers take hostile bytes and report through the reader's ok(). Private to metadata.
#pragma once

#include "base/bytes_io.h"
#include "metadata/acls.h"
#include "metadata/quotas.h"
#include "metadata/types.h"

#include <string>
#include <utility>
#include <vector>

namespace kontiki::metadata {

// Without its external endpoint: that stands apart, since older programs do not know it.
void write_node(ByteWriter& out, const Node& node);
Node read_node(ByteReader& in);

void write_endpoint(ByteWriter& out, const Endpoint& endpoint);
Endpoint read_endpoint(ByteReader& in);

void write_texts(ByteWriter& out, const std::vector<std::string>& texts);
std::vector<std::string> read_texts(ByteReader& in);

void write_configs(ByteWriter& out, const Configs& configs);
Configs read_configs(ByteReader& in);

void write_replicas(ByteWriter& out, const Replicas& replicas);
Replicas read_replicas(ByteReader& in);

void write_replica_lists(ByteWriter& out, const std::vector<Replicas>& lists);
std::vector<Replicas> read_replica_lists(ByteReader& in);

void write_user(ByteWriter& out, const std::string& name, const ScramCredentials& credentials);
std::pair<std::string, ScramCredentials> read_user(ByteReader& in);

void write_access_key(ByteWriter& out, const AccessKey& key);
AccessKey read_access_key(ByteReader& in);

void write_acls(ByteWriter& out, const std::vector<Acl>& acls);
std::vector<Acl> read_acls(ByteReader& in);

void write_quotas(ByteWriter& out, const Quotas& quotas);
Quotas read_quotas(ByteReader& in);

}  // namespace kontiki::metadata
