#!/bin/sh
# install-newer.sh PACKAGES STATE: installs a newer version of the package `sealgate`, as root, and does nothing else.
#
# systemd starts it for each connection to sealgate-upgrade.socket. It reads one line, and ends its response with the line `end`.
#
#   offers           offer VERSION …                            newer versions in apt's sources or in the folder PACKAGES
#   last             last VERSION BEGUN_MS running|done|failed  plus `said TEXT` for apt's last lines; empty before any install
#   install VERSION  begun, or: refused TEXT                    continues after responding, even if the caller is stopped
#
# The request is only compared with the available versions. It is never used as a file name, option or command.
# This is a shell script so that it depends on no file of the package that it replaces. Its client is node/host/upgrade/installer.ts.
set -eu
export LC_ALL=C
packages=$1
state=$2

refuse() {
  printf 'refused %s\nend\n' "$1"
  exit 0
}

# Succeeds if no other user can modify or replace this file or folder.
is_protected() {
  [ -n "$(find "$1" -maxdepth 0 ! -type l \( -uid 0 -o -uid "$(id -u)" \) ! -perm /022)" ] || return 1
  parent=$1
  while [ "$parent" != / ]; do
    parent=$(dirname "$parent")
    [ -n "$(find -H "$parent" -maxdepth 0 \( -uid 0 -o -uid "$(id -u)" \) \( ! -perm /022 -o -perm -1000 \))" ] || return 1
  done
}

# Prints one line per version: the version and the argument for apt-get install.
candidates() {
  apt-cache policy sealgate | sed -n 's/^     \([0-9][^ ]*\) [1-9][0-9]*$/\1 sealgate=\1/p'
  if [ ! -d "$packages" ] || ! is_protected "$packages"; then return; fi
  for file in "$packages"/*.deb; do
    case ${file##*/} in *[!A-Za-z0-9._+~%-]*) continue ;; esac
    if [ ! -f "$file" ] || ! is_protected "$file"; then continue; fi
    # shellcheck disable=SC2016 # These are dpkg fields, not shell variables.
    dpkg-deb --show --showformat '${Package} ${Architecture} ${Version}\n' "$file" | while read -r name architecture version; do
      if [ "$name" = sealgate ] && [ "$architecture" = "$(dpkg --print-architecture)" ]; then echo "$version $file"; fi
    done
  done
}

offers() {
  # shellcheck disable=SC2016
  installed=$(dpkg-query --show --showformat '${Version}' sealgate) || return 0
  [ -n "$installed" ] || return 0
  candidates | while read -r version source; do
    if dpkg --compare-versions "$version" gt "$installed"; then echo "$version $source"; fi
  done
}

record_state() {
  echo "$1" >"$state/last.new"
  sync "$state/last.new"
  mv "$state/last.new" "$state/last"
}

report_last() {
  [ -f "$state/last" ] || return 0
  # While this lock is held, no installation is running or can start.
  if flock --shared --nonblock 9; then is_idle=yes; else is_idle=no; fi
  read -r version begun end <"$state/last"
  if [ "$end" = running ] && [ $is_idle = yes ]; then
    echo "last $version $begun failed"
    echo "said the installation was interrupted; run dpkg --configure -a on this machine"
    return
  fi
  echo "last $version $begun $end"
  if [ "$end" = failed ]; then tr -d '\r' <"$state/output" | grep . | tail -n 8 | cut -c 1-200 | sed 's/^/said /'; fi
}

install_offered() {
  flock --wait 2 9 || refuse "another installation is running"
  offers >"$state/offers"
  while read -r version source; do
    if [ "$request" = "install $version" ]; then install "$version" "$source"; fi
  done <"$state/offers"
  refuse "this version is not available"
}

install() {
  begun=$(date +%s%3N)
  record_state "$1 $begun running"
  echo "installing $2" >&2
  (printf 'begun\nend\n') || true # Continue even if the caller has disconnected.
  end='done'
  DEBIAN_FRONTEND=noninteractive NEEDRESTART_SUSPEND=1 apt-get install --quiet --yes --only-upgrade --no-remove \
    --no-install-recommends -o DPkg::Lock::Timeout=300 -o Dpkg::Use-Pty=0 -o Dpkg::Options::=--force-confold \
    "$2" </dev/null >"$state/output" 2>&1 9>&- || end=failed
  record_state "$1 $begun $end"
  cat "$state/output" >&2
  exit 0
}

request=$(timeout 10 head -c 100 | head -n 1)
exec 9>>"$state/lock"
case $request in
offers) offers | sed 's/ .*//; s/^/offer /' | sort -uV ;;
last) report_last ;;
'install '*) install_offered ;;
*) refuse "unknown request" ;;
esac
echo end
