apiVersion: v2
name: holdfast
description: A distributed, replicated cache that rebalances automatically when scaled
type: application
version: 0.7.0
appVersion: "0.7.0"
kubeVersion: ">=1.25.0-0"
keywords: [cache, raft, redis]
