apiVersion: v2
name: kontiki
description: A durable, distributed message queue for Kafka clients
version: 0.8.0
appVersion: 0.8.0
kubeVersion: ">=1.25.0-0"
