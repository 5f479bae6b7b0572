# Three brokers on one machine: docker compose -f packaging/compose.yaml up --wait
# Programs on the machine connect to localhost:9092, and other containers to kontiki-1:9092. The console is at http://localhost:9094.
name: kontiki

x-broker: &broker
  image: localhost/kontiki:0.8.0
  pull_policy: never
  restart: unless-stopped
  stop_grace_period: 1m

x-settings: &settings
  # They found the cluster. A further service needs only its own id and names, and KONTIKI_JOIN with any running broker.
  KONTIKI_SEEDS: kontiki-1:9093,kontiki-2:9093,kontiki-3:9093
  KONTIKI_EXTERNAL: 0.0.0.0:19092
  # The host reaches the console through the network's gateway. Keep its port published on 127.0.0.1 only.
  KONTIKI_HTTP_LOCAL: localhost,gateway
  # One backup a day, of which seven stay. The volume is on this machine, so copy it elsewhere, or name s3://NAME/PREFIX.
  KONTIKI_BACKUP_TO: /var/lib/kontiki-backups

services:
  kontiki-1:
    <<: *broker
    hostname: kontiki-1
    environment:
      <<: *settings
      KONTIKI_NODE_ID: 1
      KONTIKI_PEER: kontiki-1:9093
      KONTIKI_ADVERTISED: kontiki-1:9092
      KONTIKI_EXTERNAL_ADVERTISED: 127.0.0.1:9092
    ports: ["127.0.0.1:9092:19092", "127.0.0.1:9094:9094"]
    volumes: ["data-1:/var/lib/kontiki", "backups:/var/lib/kontiki-backups"]
  kontiki-2:
    <<: *broker
    hostname: kontiki-2
    environment:
      <<: *settings
      KONTIKI_NODE_ID: 2
      KONTIKI_PEER: kontiki-2:9093
      KONTIKI_ADVERTISED: kontiki-2:9092
      KONTIKI_EXTERNAL_ADVERTISED: 127.0.0.1:9192
    ports: ["127.0.0.1:9192:19092", "127.0.0.1:9194:9094"]
    volumes: ["data-2:/var/lib/kontiki", "backups:/var/lib/kontiki-backups"]
  kontiki-3:
    <<: *broker
    hostname: kontiki-3
    environment:
      <<: *settings
      KONTIKI_NODE_ID: 3
      KONTIKI_PEER: kontiki-3:9093
      KONTIKI_ADVERTISED: kontiki-3:9092
      KONTIKI_EXTERNAL_ADVERTISED: 127.0.0.1:9292
    ports: ["127.0.0.1:9292:19092", "127.0.0.1:9294:9094"]
    volumes: ["data-3:/var/lib/kontiki", "backups:/var/lib/kontiki-backups"]

volumes:
  backups:
  data-1:
  data-2:
  data-3:
