cluster:
  lease: 3s
  copies: 2
  auto_upgrade: true
  auto_voters: true
  auto_balance: true
  auto_split: true
  return_wait: 2m
  journal: written
  recovery_timeout: 2m
  links: us
  redis_events: cluster
namespaces:
  default:
    max_bytes: auto
  jobs:
    max_bytes: 16mb
    eviction: none
    write_concern: insync
    redis_db: 4
    durable: true
  linked:
    max_bytes: 4mb
    ttl_max: 1h
    trusted_outage: none
    link: deletes
users:
  shop:
    writer: [jobs]
