# The settings of this machine's broker. `kontiki server --help` explains them all.
# After a change: systemctl reload kontiki. The log names the settings that need a restart instead.

data: /var/lib/kontiki

# As it is, this broker is alone and serves this machine only. For a cluster, give each broker its own number and name, and
# all of them the same seeds, before any of them is started for the first time. Later changes of the cluster need no edit here.
#node-id: 1
#kafka: node1:9092
#peer: node1:9093
#http: 0.0.0.0:9094
#rack: zone-a
#seeds: [node1:9093, node2:9093, node3:9093]

# For every later broker, also one that replaces a seed: any running brokers of the cluster, instead of the seeds.
#join: [node1:9093, node2:9093, node3:9093]

# Topics that do not say it themselves.
#default-partitions: 1
#default-replication-factor: 3
#auto-create-topics: true
# Older messages are deleted, read or not. -1 keeps them.
#default-retention: 7d

# Clients connect with TLS only, and have to log in. The users' file has a line NAME:PASSWORD for each.
#tls-certificate: /etc/kontiki/node.pem
#tls-key: /etc/kontiki/node.key
#users: /etc/kontiki/users

# Daily backups. The file kontiki.env in this folder takes AWS_REGION, AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, as NAME=VALUE.
#backup-to: s3://my-bucket/kontiki

#log-level: info
