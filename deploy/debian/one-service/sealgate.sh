#!/bin/sh
# Without core dumps: an open mail or a key must not end up in one.
ulimit -c 0
[ $# -gt 0 ] || set -- help
# This program looks for its settings only in the current folder, unless it is told.
case " $* " in
  *" --config "* | *" --config="*) ;;
  *) set -- "$@" --config "${SEALGATE_CONFIG:-/etc/sealgate/sealgate.yaml}" ;;
esac
exec /usr/lib/sealgate/node_modules/@NODE@/bin/node /usr/lib/sealgate/node/main.ts "$@"
