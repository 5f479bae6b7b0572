#include "server/server_keys.h"

#include "base/limits.h"
#include "server/key_types.h"
#include "server/local_clients.h"

#include <limits>

namespace kontiki::server {
namespace {

using enum Quantity;

constexpr std::int64_t kIntMax = std::numeric_limits<std::int32_t>::max();  // of Kafka's settings
constexpr std::int64_t kMinuteMs = 60'000;
constexpr std::int64_t kHourMs = 60 * kMinuteMs;
constexpr std::int64_t kDayMs = 24 * kHourMs;

#define KONTIKI_FIELD(field)                                                                         \
  NumberField {                                                                                      \
    [](const ServerConfig& c) { return static_cast<std::int64_t>(c.field); },                        \
        [](ServerConfig& c, std::int64_t value) { c.field = static_cast<decltype(c.field)>(value); } \
  }
#define KONTIKI_TEXT(read, field) [](ServerConfig& c, const std::string& text) { return read(c.field, text); }

std::vector<ServerKey> cluster_keys() {
  return {
      number_key({{"node-id"}, {"node.id"}, {"broker.id"}}, {kCount, 0, kIntMax},
                 KONTIKI_FIELD(node_id.value),
                 "The number of this broker. It is unique in the cluster and never changes."),
      {{{"data"}, {"log.dir"}, {"log.dirs"}},
       "DIR",
       "./kontiki-data",
       "The folder for all data of this broker.",
       set_data},
      text_key(
          {{"seeds"}}, "HOST:PORT,...", "this broker alone",
          "The peer addresses of the brokers that found the cluster, including this one. Give each the same list. "
          "After the founding they are only addresses to try.",
          [](ServerConfig& c, const std::string& text) { return set_seeds(c, text, false); }),
      text_key(
          {{"join"}}, "HOST:PORT,...", "none",
          "The peer addresses of any brokers of an existing cluster. Use it instead of --seeds for every later broker: "
          "it never founds a cluster.",
          [](ServerConfig& c, const std::string& text) { return set_seeds(c, text, true); }),
      text_key(
          {{"rack"}, {"broker.rack"}}, "NAME", "none",
          "The rack or zone of this broker. The replicas of a new partition go to different racks. Consumers with this client.rack read here.",
          set_rack),
      number_key({{"shards"}}, {kCount, 1, 256}, KONTIKI_FIELD(shards),
                 "The threads that serve partitions. A data folder keeps its number.",
                 "one per processor and 512MiB of memory"),
      live_key({{"heal-after", Spelling::kNeedsUnit}, {"heal.after.ms"}}, kDuration),
      live_key({{"balance"}, {"balance.replicas"}}),
      live_key({{"scrub-every", Spelling::kNeedsUnit}, {"scrub.every.ms"}}, kDuration),
      live_key({{"scrub-bytes-per-second"}, {"scrub.bytes.per.second"}}, kSize),
      live_key({{"erase-within", Spelling::kNeedsUnit}, {"erase.within.ms"}}, kDuration),
      live_key({{"keep-recovered", Spelling::kNeedsUnit}, {"keep.recovered.ms"}}, kDuration),
      live_key({{"move-bytes-per-second"}, {"move.bytes.per.second"}}, kSize),
      bool_key(
          {{"accept-old-copy"}}, KONTIKI_FIELD(accept_old_copy),
          "Starts with an old copy of the data folder. Messages acknowledged since the copy may be lost, and their offsets are skipped. Use it for one start."),
      bool_key({{"rejoin"}}, KONTIKI_FIELD(rejoin),
               "Lets a broker that was removed from the cluster join it again with its old data folder."),
  };
}

std::vector<ServerKey> address_keys() {
  return {
      text_key({{"kafka"}}, "HOST:PORT", "localhost:9092", "Listens here for Kafka clients.",
               KONTIKI_TEXT(set_address, kafka)),
      text_key({{"advertised"}}, "HOST:PORT", "that of --kafka", "Tells clients to use this address.",
               KONTIKI_TEXT(set_advertised, advertised)),
      text_key({{"external"}}, "HOST:PORT", "none", "Listens here for Kafka clients from a second network.",
               KONTIKI_TEXT(set_address, external.emplace())),
      text_key({{"external-advertised"}}, "HOST:PORT", "that of --external",
               "Tells the clients of the second network to use this address.",
               KONTIKI_TEXT(set_advertised, external_advertised)),
      text_key({{"peer"}}, "HOST:PORT", "localhost:9093",
               "Listens here for other brokers, if --seeds or --join is set.",
               KONTIKI_TEXT(set_address, peer)),
      text_key({{"http"}}, "HOST:PORT", "localhost:9094",
               "Serves /live, /ready, /metrics, the console and the HTTP API here.",
               KONTIKI_TEXT(set_address, http)),
  };
}

std::vector<ServerKey> topic_keys() {
  return {
      live_key({{"auto-create-topics"}, {"auto.create.topics.enable"}}),
      live_key({{"default-partitions"}, {"num.partitions"}}),
      live_key({{"default-replication-factor"}, {"default.replication.factor"}}, kCount,
               "3, or fewer with fewer brokers"),
      live_key({{"default-retention", Spelling::kNeedsUnit},
                {"log.retention.ms"},
                {"log.retention.minutes", kMinuteMs},
                {"log.retention.hours", kHourMs}},
               kDuration),
      live_key({{"default-retention-bytes"}, {"log.retention.bytes"}}, kSize),
      live_key({{"log.segment.bytes"}}, kSize),
      live_key({{"message.max.bytes"}}, kSize),
      live_key({{"log.message.timestamp.after.max.ms"}}, kDuration),
      live_key({{"log.message.timestamp.type"}}),
      live_key({{"log.roll.ms"}, {"log.roll.hours", kHourMs}}, kDuration),
      live_key({{"log.cleanup.policy"}}),
      live_key({{"compression.type"}}),
      live_key({{"min.insync.replicas"}}),
  };
}

std::vector<ServerKey> security_keys() {
  return {
      text_key({{"tls-certificate"}}, "FILE", "none",
               "Requires TLS from clients. The file holds this broker's certificate chain (PEM).",
               KONTIKI_TEXT(set_file, client_tls.certificate)),
      text_key({{"tls-key"}}, "FILE", "none", "The private key of --tls-certificate (PEM, no pass phrase).",
               KONTIKI_TEXT(set_file, client_tls.key)),
      text_key({{"tls-client-ca"}}, "FILE", "none",
               "Requires from each client a certificate signed by one of these CAs (PEM).",
               KONTIKI_TEXT(set_file, client_tls.authorities)),
      choice_key(
          {{"tls-client-user"}}, "WORD", {"none", "common-name", "subject"},
          KONTIKI_FIELD(access.certificate_user),
          "Logs in a Kafka client without SASL by this part of its certificate: none, common-name or subject."),
      text_key({{"peer-tls-certificate"}}, "FILE", "none",
               "Requires TLS between brokers. The file holds this broker's certificate chain (PEM).",
               KONTIKI_TEXT(set_file, peer_tls.certificate)),
      text_key({{"peer-tls-key"}}, "FILE", "none", "The private key of --peer-tls-certificate.",
               KONTIKI_TEXT(set_file, peer_tls.key)),
      text_key(
          {{"peer-tls-ca"}}, "FILE", "none",
          "Accepts as a broker every certificate signed by these CAs (PEM). They must sign nothing else.",
          KONTIKI_TEXT(set_file, peer_tls.authorities)),
      bool_key({{"peer-tls-optional"}}, KONTIKI_FIELD(peer_tls_optional),
               "Also accepts brokers without TLS. Use it only while you turn TLS on."),
      bool_key(
          {{"peer-open"}}, KONTIKI_FIELD(peer_open),
          "Allows a peer address without TLS although clients must log in. Only brokers may be able to reach that address."),
      text_key(
          {{"users"}}, "FILE", "none",
          "Requires clients to log in (SASL). The file has one line NAME:PASSWORD for each administrator. "
          "`kontiki user add` makes further users.",
          KONTIKI_TEXT(set_file, users_file)),
      choice_key(
          {{"acls"}}, "WORD", {"false", "true", "prepare"},
          {[](const ServerConfig& c) -> std::int64_t { return c.access.prepares_acls ? 2
                                                              : c.acls               ? 1
                                                                                     : 0; },
           [](ServerConfig& c, std::int64_t chosen) {
             c.acls = chosen == 1;
             c.access.prepares_acls = chosen == 2;
           }},
          "With true, the broker enforces the rules of `kontiki acl`. The users of --users may still do everything. "
          "With prepare it only stores rules, and with false it refuses them."),
      bool_key(
          {{"accept-weaker-access"}}, KONTIKI_FIELD(access.accepts_weaker),
          "Starts without --users, --acls or --tls-client-ca although the cluster has them. Use it only while you turn them off."),
      bool_key(
          {{"allow.everyone.if.no.acl.found"}}, KONTIKI_FIELD(access.allows_without_rule),
          "Allows every user everything on a resource that no rule is about. That includes the cluster, and so the rules."),
      number_key(
          {{"connections.max.reauth.ms"}}, {kDuration, 0, 365 * kDayMs}, KONTIKI_FIELD(access.login_ms_max),
          "A SASL client must log in again after this time, or is disconnected. With 0 only a token ends a login."),
      text_key({{"audit-log"}}, "FILE", "none",
               "Appends a line of JSON for each login, refusal and change. SIGHUP opens the file again.",
               KONTIKI_TEXT(set_file, audit_file)),
      bool_key(
          {{"http-open"}}, KONTIKI_FIELD(http_open),
          "Serves the console and the HTTP API beyond localhost without a login. With --users a login is always required."),
      text_key(
          {{"http-local"}}, "CLIENT,...", "localhost",
          "The clients that get the console and the HTTP API without a login: localhost, IP addresses, or none. "
          "The word gateway stands for the default route, which is the host of a Docker container.",
          set_local_clients),
      bool_key(
          {{"http-read-only"}}, KONTIKI_FIELD(http_read_only),
          "Refuses every change through the console and the HTTP API, and also producers, consumers and workers."),
      bool_key({{"sqs-accept-unenforced"}}, KONTIKI_FIELD(sqs_accept_unenforced),
               "Lets SQS store and show the attributes Policy, KmsMasterKeyId, KmsDataKeyReusePeriodSeconds "
               "and SqsManagedSseEnabled. They have no effect."),
      bool_key({{"open-inside"}}, KONTIKI_FIELD(only_external_log_in),
               "Requires TLS and logins on --external only, and not on --kafka."),
  };
}

std::vector<ServerKey> oauth_keys() {
  return {
      text_key(
          {{"oauth-issuer"}, {"sasl.oauthbearer.expected.issuer"}}, "URL,...", "none",
          "Takes the tokens of these identity providers, by OAUTHBEARER and over HTTP. One must equal a token's claim iss.",
          KONTIKI_TEXT(set_oauth_text, oauth.rules.issuer)),
      text_key({{"oauth-audience"}, {"sasl.oauthbearer.expected.audience"}}, "NAME,...", "none",
               "The claim aud of a token must have one of these. Required with --oauth-issuer.",
               KONTIKI_TEXT(set_oauth_audiences, oauth)),
      text_key({{"oauth-audience-claim"}}, "NAME", "aud",
               "The claim that takes the place of aud. Cognito's is client_id.",
               KONTIKI_TEXT(set_oauth_text, oauth.rules.audience_claim)),
      text_key({{"oauth-keys"}, {"sasl.oauthbearer.jwks.endpoint.url"}}, "URL",
               "the jwks_uri that the issuer publishes",
               "The address or the file of the provider's keys (JWKS).",
               KONTIKI_TEXT(set_oauth_text, oauth.keys)),
      text_key({{"oauth-keys-token"}}, "FILE", "none",
               "The bearer token for each fetch of the keys. Kubernetes' API server needs one.",
               KONTIKI_TEXT(set_oauth_text, oauth.keys_token)),
      number_key(
          {{"oauth-keys-refresh", Spelling::kNeedsUnit}, {"sasl.oauthbearer.jwks.endpoint.refresh.ms"}},
          {kDuration, 1000, 7 * kDayMs}, KONTIKI_FIELD(oauth.refresh_ms),
          "Fetches the keys this often, and also for a token with an unknown key. A file is read every ten seconds."),
      text_key({{"oauth-ca"}}, "FILE", "those of the system", "The CAs for the provider's HTTPS (PEM).",
               KONTIKI_TEXT(set_oauth_text, oauth.authorities)),
      text_key({{"oauth-user-claim"}, {"sasl.oauthbearer.sub.claim.name"}}, "NAME", "sub",
               "The claim that names the user. Its owner must not be able to choose it.",
               KONTIKI_TEXT(set_oauth_text, oauth.rules.user_claim)),
      text_key(
          {{"oauth-groups-claim"}}, "NAME", "groups",
          "The claim that lists the user's groups, such as scope or realm_access.roles. Rules name them as Group:NAME.",
          KONTIKI_TEXT(set_oauth_text, oauth.rules.groups_claim)),
      text_key(
          {{"oauth-name-prefix"}}, "TEXT", "none",
          "Goes before the user and the groups of a token. Several issuers need it, to keep their names apart.",
          KONTIKI_TEXT(set_oauth_text, oauth.rules.name_prefix)),
      number_key({{"oauth-clock-skew", Spelling::kNeedsUnit}, {"sasl.oauthbearer.clock.skew.seconds", 1000}},
                 {kDuration, 0, kHourMs}, KONTIKI_FIELD(oauth.rules.skew_ms),
                 "Takes a token for so long before its start and after its end."),
      text_key(
          {{"oauth-console-client"}}, "ID", "none",
          "People sign in to the console at the provider, where it has this client id. Needs --acls true.",
          KONTIKI_TEXT(set_oauth_text, oauth.console.client)),
      text_key({{"oauth-console-secret"}}, "FILE", "none",
               "Holds the secret of that client, if it has one. Each login reads the file.",
               KONTIKI_TEXT(set_file, oauth.console.secret_file)),
      text_key(
          {{"oauth-console-url"}}, "URL", "none",
          "The address at which people open the console. The provider must allow api/session/callback below it as a redirect URI.",
          KONTIKI_TEXT(set_console_url, oauth.console)),
      text_key({{"oauth-console-issuer"}}, "URL", "the only issuer",
               "The provider at which people sign in. Required with several issuers.",
               KONTIKI_TEXT(set_oauth_text, oauth.console.issuer)),
      text_key({{"oauth-console-scopes"}}, "TEXT", "openid profile email",
               "The scopes that the console asks for. Some providers give groups only for a further scope.",
               KONTIKI_TEXT(set_console_scopes, oauth.console)),
      number_key({{"oauth-console-session", Spelling::kNeedsUnit}}, {kDuration, 300'000, 7 * kDayMs},
                 KONTIKI_FIELD(oauth.console.session_ms),
                 "A person stays signed in for so long, also if the provider removes the account meanwhile."),
  };
}

std::vector<ServerKey> limit_keys() {
  constexpr NumberRange kBudget{kSize, kBudgetBytesMin, 1ll << 40};
  constexpr std::string_view kBudgetDefault = "512MiB, at most an eighth of the memory; 16MiB or more";
  return {
      live_key({{"max.connections"}}),
      live_key({{"max.connections.per.ip"}}, kCount, "no limit"),
      live_key({{"connections.max.idle.ms"}}, kDuration),
      number_key({{"socket.request.max.bytes"}}, {kSize, 64 << 10, 1 << 30},
                 KONTIKI_FIELD(limits.request_size_max),
                 "The largest request. A client that sends a larger one is disconnected. "
                 "Unless this is set, requests above a sixteenth of the memory are refused, too."),
      number_key({{"queued.max.request.bytes"}}, kBudget, KONTIKI_FIELD(limits.request_bytes_max),
                 "Memory for requests in service. Above it, the broker stops reading requests.",
                 kBudgetDefault),
      number_key({{"queued.max.response.bytes"}}, kBudget, KONTIKI_FIELD(limits.answer_bytes_max),
                 "Memory for large responses that clients have not read yet. Above it, fetches wait.",
                 kBudgetDefault),
      number_key(
          {{"state.memory.bytes"}}, {kSize, 1 << 20, 1ll << 42}, KONTIKI_FIELD(limits.state_bytes_max),
          "Memory for the unique ids, tokens, batches, steps and delayed records of all partitions. Above it, new ones are refused.",
          "a quarter of the memory"),
      number_key({{"mirror.memory.bytes"}}, {kSize, 1 << 20, kIntMax}, KONTIKI_FIELD(mirror_memory_bytes),
                 "Memory for the messages that mirrors have fetched and not written yet."),
      number_key({{"producer.id.expiration.ms"}}, {kDuration, kMinuteMs, kIntMax},
                 KONTIKI_FIELD(limits.producer_id_expiration_ms),
                 "Forgets an idempotent producer that sends nothing for this long."),
      live_key({{"transaction.max.timeout.ms"}}, kDuration),
  };
}

std::vector<ServerKey> group_keys() {
  return {
      number_key({{"group.initial.rebalance.delay.ms"}}, {kDuration, 0, kDayMs},
                 KONTIKI_FIELD(groups.initial_rebalance_delay_ms),
                 "A new consumer group waits this long for further members."),
      number_key({{"group.min.session.timeout.ms"}}, {kDuration, 1, kDayMs},
                 KONTIKI_FIELD(groups.session_timeout_min_ms),
                 "The shortest session timeout that a member may ask for."),
      number_key({{"group.max.session.timeout.ms"}}, {kDuration, 1, kDayMs},
                 KONTIKI_FIELD(groups.session_timeout_max_ms),
                 "The longest session timeout that a member may ask for."),
      number_key({{"group.max.size"}}, {kCount, 1, limits::kGroupMembersMax},
                 KONTIKI_FIELD(groups.group_size_max), "The most members of one consumer group."),
      number_key(
          {{"offsets.retention.minutes", kMinuteMs}}, {kDuration, kMinuteMs, 36'500 * kDayMs},
          KONTIKI_FIELD(groups.offsets_retention_ms),
          "Keeps the offsets of a group without members for this long. Unless it is set, they then stay until their messages are deleted, a year at most."),
      number_key({{"offsets.topic.num.partitions"}}, {kCount, 1, 1000}, KONTIKI_FIELD(coordinators),
                 "The number of group coordinators. It is fixed when the first group is created."),
      number_key({{"offsets.topic.replication.factor"}}, {kCount, 1, broker::kReplicationFactorMax},
                 KONTIKI_FIELD(coordinator_replication),
                 "The replicas of each group coordinator when the first group is created.",
                 "3, or fewer with fewer brokers"),
      live_key({{"group.consumer.migration.policy"}}),
      live_key({{"group.consumer.session.timeout.ms"}}, kDuration),
      live_key({{"group.consumer.min.session.timeout.ms"}}, kDuration),
      live_key({{"group.consumer.max.session.timeout.ms"}}, kDuration),
      live_key({{"group.consumer.heartbeat.interval.ms"}}, kDuration),
      live_key({{"group.consumer.min.heartbeat.interval.ms"}}, kDuration),
      live_key({{"group.consumer.max.heartbeat.interval.ms"}}, kDuration),
      live_key({{"group.share.session.timeout.ms"}}, kDuration),
      live_key({{"group.share.min.session.timeout.ms"}}, kDuration),
      live_key({{"group.share.max.session.timeout.ms"}}, kDuration),
      live_key({{"group.share.heartbeat.interval.ms"}}, kDuration),
      live_key({{"group.share.min.heartbeat.interval.ms"}}, kDuration),
      live_key({{"group.share.max.heartbeat.interval.ms"}}, kDuration),
      live_key({{"group.share.max.size"}}),
      live_key({{"group.share.delivery.count.limit"}}),
      live_key({{"group.share.partition.max.record.locks"}}),
      live_key({{"group.share.record.lock.duration.ms"}}, kDuration),
      live_key({{"group.share.max.record.lock.duration.ms"}}, kDuration),
      live_key({{"group.share.max.release.backoff.ms"}}, kDuration),
      live_key({{"errors.deadletterqueue.auto.create.topics.enable"}}),
      text_key(
          {{"errors.deadletterqueue.topic.name.prefix"}}, "TEXT", "dlq.",
          "The name of a share group's dead-letter topic must begin with this. Give each broker the same.",
          KONTIKI_TEXT(set_topic_prefix, group_defaults.dead_letter_prefix)),
      number_key(
          {{"feature-level"}}, {kCount, metadata::kLevelMin, metadata::kLevelMax}, KONTIKI_FIELD(known_level),
          "The highest feature level that this broker offers. The cluster rises to the lowest offer and never "
          "falls. With the level of the release before, you can go back to that release."),
  };
}

ConfigResult set_backup_place(std::string& into, const std::string& text) {
  if (!bucket::is_url(text)) return set_file(into, text);
  if (const auto address = bucket::Address::parse(text); !address) return wrong(address.error());
  into = text;
  return {};
}

ConfigResult set_bucket_endpoint(std::string& into, const std::string& text) {
  into = text;
  return bucket::check_endpoint(text);
}

std::vector<ServerKey> backup_keys() {
  return {
      text_key(
          {{"backup-to"}}, "PLACE", "none",
          "Makes backups with all messages in this folder, or in the bucket s3://NAME/PREFIX. Give each broker the same.",
          KONTIKI_TEXT(set_backup_place, backups.place)),
      number_key({{"backup-every", Spelling::kNeedsUnit}}, {kDuration, 1000, 365 * kDayMs},
                 KONTIKI_FIELD(backups.every_ms), "Makes a backup when the newest whole one is so old."),
      number_key({{"backup-keep"}}, {kCount, 1, 1000}, KONTIKI_FIELD(backups.keep),
                 "Keeps so many whole backups of this cluster, and deletes older ones."),
      bool_key(
          {{"backup-tiered"}}, KONTIKI_FIELD(backups.saves_tiered),
          "With false, a backup leaves out the messages that tiered topics have in the bucket. A restore then needs --bucket."),
      text_key({{"bucket-endpoint"}}, "URL", "AWS, in AWS_REGION", "The S3-compatible server of the bucket.",
               KONTIKI_TEXT(set_bucket_endpoint, backups.access.endpoint)),
      text_key({{"bucket-keys"}}, "FILE", "those of the AWS_ variables",
               "The keys of the bucket, in the format of AWS's credentials file.",
               KONTIKI_TEXT(set_file, backups.access.keys_file)),
      bool_key({{"bucket-instance-role"}}, KONTIKI_FIELD(backups.access.uses_instance_role),
               "Takes the keys of the bucket from the role of this EC2 instance."),
  };
}

ConfigResult set_tier_bucket(std::string& into, const std::string& text) {
  if (!text.starts_with("s3://"))
    return wrong("must be s3://NAME/PREFIX, since only a bucket can hold tiered topics");
  if (const auto address = bucket::Address::parse(text); !address) return wrong(address.error());
  into = text;
  return {};
}

std::vector<ServerKey> tiering_keys() {
  return {
      text_key(
          {{"bucket"}}, "ADDRESS", "none",
          "Keeps the messages of topics with remote.storage.enable=true at s3://NAME/PREFIX. Give each broker the same. "
          "The flags of backups say how the bucket is reached.",
          KONTIKI_TEXT(set_tier_bucket, tier_bucket)),
      number_key({{"bucket-cache"}}, {kSize, 4 << 20, 1ll << 40}, KONTIKI_FIELD(tier.cache_bytes),
                 "Memory for the downloads of all consumers of old messages."),
      number_key({{"bucket-object-size"}}, {kSize, 64 << 10, 32 << 20}, KONTIKI_FIELD(tier.object_bytes),
                 "A partition uploads an object when so many bytes wait."),
      number_key({{"bucket-upload-every", Spelling::kNeedsUnit}}, {kDuration, 1000, 7 * kDayMs},
                 KONTIKI_FIELD(tier.upload_every_ms),
                 "A partition uploads an object when a message has waited so long."),
  };
}

std::vector<ServerKey> monitoring_keys() {
  return {
      live_key({{"log-level"}, {"log.level"}}),
      choice_key(
          {{"log-format"}}, "WORD", {"auto", "text", "json", "journal"}, KONTIKI_FIELD(log_format),
          "The format of the log: text, json or journal. auto is journal under systemd, and text elsewhere."),
      live_key({{"metrics.topics.max"}}),
      live_key({{"metrics.groups.max"}}),
  };
}

#undef KONTIKI_FIELD
#undef KONTIKI_TEXT

}  // namespace

std::span<const KeySection> key_sections() {
  static const std::vector<KeySection> kSections = {
      {"Cluster", cluster_keys()},       {"Addresses", address_keys()},
      {"Topics", topic_keys()},          {"Security", security_keys()},
      {"Single sign-on", oauth_keys()},  {"Limits", limit_keys()},
      {"Groups", group_keys()},          {"Backups", backup_keys()},
      {"Tiered topics", tiering_keys()}, {"Log and metrics", monitoring_keys()}};
  return kSections;
}

}  // namespace kontiki::server
