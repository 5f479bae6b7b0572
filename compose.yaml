# One broker, built from this source: docker compose up
# Programs on this machine use localhost:9092 and http://localhost:9094. Other containers use kontiki:9092.
# packaging/compose.yaml has three brokers.
services:
  kontiki:
    build: .
    image: localhost/kontiki:0.8.0
    pull_policy: build
    stop_grace_period: 1m
    environment:
      KONTIKI_ADVERTISED: kontiki:9092
      KONTIKI_EXTERNAL: 0.0.0.0:19092
      KONTIKI_EXTERNAL_ADVERTISED: 127.0.0.1:9092
      # This machine comes through the network's gateway.
      KONTIKI_HTTP_LOCAL: localhost,gateway
    # The broker has no logins, so keep its ports on 127.0.0.1.
    ports: ["127.0.0.1:9092:19092", "127.0.0.1:9094:9094"]
    volumes: ["data:/var/lib/kontiki"]

volumes:
  data:
