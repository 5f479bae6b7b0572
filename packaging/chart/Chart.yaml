apiVersion: v2
name: kontiki
description: A durable, distributed message queue for Kafka clients
version: 0.3.2
appVersion: 0.3.2
kubeVersion: ">=1.25.0-0"
