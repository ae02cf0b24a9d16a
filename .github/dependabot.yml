# Scheduled dependency updates. The cooldown leaves time for a bad release to be withdrawn.
version: 2
updates:
  - package-ecosystem: npm
    directory: /
    schedule: { interval: weekly }
    cooldown: { default-days: 7 }
    groups:
      runtime: { dependency-type: production, update-types: [minor, patch] }
      development: { dependency-type: development, update-types: [minor, patch] }
    ignore:
      # These types describe the oldest supported Node.js.
      - dependency-name: "@types/node"
        update-types: ["version-update:semver-major"]

  - package-ecosystem: npm
    directory: /test/frameworks
    schedule: { interval: weekly }
    cooldown: { default-days: 7 }
    # The ranges are the supported versions, including older ones.
    versioning-strategy: lockfile-only
    groups:
      frameworks: { patterns: ["*"] }

  - package-ecosystem: github-actions
    directory: /
    schedule: { interval: monthly }
    cooldown: { default-days: 7 }
    groups:
      actions: { patterns: ["*"] }
