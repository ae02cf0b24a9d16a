apiVersion: v2
name: holdfast
description: A distributed, replicated cache that rebalances automatically when scaled
type: application
version: 1.0.0-rc.4
appVersion: "1.0.0-rc.4"
kubeVersion: ">=1.25.0-0"
keywords: [cache, raft, redis]
