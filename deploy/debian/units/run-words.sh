#!/bin/sh
# Becomes the command in a file: variables and words as for env(1), one in each line. Whoever starts the service has written them.
file=$1
shift
while IFS= read -r word; do set -- "$@" "$word"; done <"$file" || exit
exec env "$@"
