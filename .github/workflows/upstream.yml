name: Upstream

on:
  # Daily, because SECURITY.md allows three days for a critical fix.
  schedule:
    - cron: "23 5 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  upstream:
    name: npm run upstream
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    # The Debian release of the images, so that the report rates their etcd.
    container:
      image: node:24-trixie
      options: --init
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - run: apt-get update && apt-get install -y --no-install-recommends etcd-server
      - name: npm run upstream
        shell: bash # Sets pipefail.
        run: |
          echo '```' >>"$GITHUB_STEP_SUMMARY"
          npm run --silent upstream | tee -a "$GITHUB_STEP_SUMMARY"
