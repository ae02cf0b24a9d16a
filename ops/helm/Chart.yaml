apiVersion: v2
name: holdfast
description: A distributed, replicated cache that rebalances automatically when scaled
type: application
version: 1.0.0-rc.3
appVersion: "1.0.0-rc.3"
kubeVersion: ">=1.25.0-0"
keywords: [cache, raft, redis]
