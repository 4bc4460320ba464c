#!/bin/sh
# Executes the command in a file: variables and arguments as for env(1), one per line. The service's caller writes the file.
file=$1
shift
while IFS= read -r word; do set -- "$@" "$word"; done <"$file" || exit
exec env "$@"
