version: 2
updates:
  - package-ecosystem: npm
    directory: /
    schedule:
      interval: weekly
    # Security updates are exempt from the cooldown.
    cooldown:
      default-days: 7
    versioning-strategy: increase
    commit-message:
      prefix: deps
    groups:
      node:
        patterns: ["node-linux-*", "@types/node"]
      fonts:
        patterns: ["@fontsource/*"]
      mantine:
        patterns: ["@mantine/*"]
      trpc:
        patterns: ["@trpc/*"]
      development:
        dependency-type: development
        update-types: [minor, patch]
    ignore:
      # A new major version of Node.js is a planned change, and dependency-cruiser needs TypeScript 6.
      - dependency-name: "node-linux-*"
        update-types: ["version-update:semver-major"]
      - dependency-name: "@types/node"
        update-types: ["version-update:semver-major"]
      - dependency-name: typescript
        update-types: ["version-update:semver-major"]

  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: monthly
    commit-message:
      prefix: ci
