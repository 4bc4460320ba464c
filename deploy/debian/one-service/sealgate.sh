#!/bin/sh
# Disable core dumps, which could contain keys or decrypted messages.
ulimit -c 0
[ $# -gt 0 ] || set -- help
# Without --config, this version looks for its settings only in the current folder.
case " $* " in
  *" --config "* | *" --config="*) ;;
  *) set -- "$@" --config "${SEALGATE_CONFIG:-/etc/sealgate/sealgate.yaml}" ;;
esac
exec /usr/lib/sealgate/node_modules/@NODE@/bin/node /usr/lib/sealgate/node/main.ts "$@"
