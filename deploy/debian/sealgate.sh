#!/bin/sh
# Disable core dumps, which could contain keys or decrypted messages.
ulimit -c 0
SEALGATE_CONFIG="${SEALGATE_CONFIG:-/etc/sealgate/sealgate.yaml}"
export SEALGATE_CONFIG
exec /usr/lib/sealgate/node_modules/@NODE@/bin/node /usr/lib/sealgate/dist/main.js "$@"
