apiVersion: v2
name: holdfast
description: A distributed cache cluster that grows and shrinks with its number of replicas
type: application
version: 0.4.0
appVersion: "0.4.0"
kubeVersion: ">=1.25.0-0"
keywords: [cache, raft, redis]
