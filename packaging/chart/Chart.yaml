apiVersion: v2
name: kontiki
description: A durable, distributed message queue for Kafka clients
version: 0.3.3
appVersion: 0.3.3
kubeVersion: ">=1.25.0-0"
