# Copyright The Paddock Authors
# SPDX-License-Identifier: Apache-2.0
#
# Installs the programs that the tests need, and exports their paths. .ci/run sources this file.
# shellcheck shell=bash disable=SC2154

missing=()
need() { # command, package that brings it
  command -v "$1" >/dev/null || missing+=("$2")
}
need redis-server redis-server
need redis-sentinel redis-sentinel
need mariadbd mariadb-server
need pgbouncer pgbouncer
need nutcracker nutcracker
need pg_createcluster postgresql
need etcd etcd-server
need chromium chromium
need ip iproute2
need nft nftables
need shellcheck shellcheck
need git git
need curl curl
need unzip unzip
need openssl openssl

if [ ${#missing[@]} -gt 0 ]; then
  if [ "$(id -u)" = 0 ] && command -v apt-get >/dev/null; then
    export DEBIAN_FRONTEND=noninteractive
    apt-get update
    apt-get install -y --no-install-recommends "${missing[@]}"
  else
    echo "Missing: ${missing[*]}. Install them; tests that need them fail or are left out." >&2
  fi
fi

# Named, it must be there: tests that need it fail without it instead of being skipped.
export PADDOCK_ETCD=${PADDOCK_ETCD:-etcd}
export PADDOCK_CHROMIUM=${PADDOCK_CHROMIUM:-chromium}

# Not under target: the second pass of the tests runs in a copy without it.
export PADDOCK_SERVERS=${PADDOCK_SERVERS:-${XDG_CACHE_HOME:-$HOME/.cache}/paddock-test-servers}
mkdir -p "$PADDOCK_SERVERS"
.ci/other-servers "$PADDOCK_SERVERS" || echo "Some versions of Redis and Valkey are missing." >&2

# Debian has no MySQL: its mysqld is MariaDB.
if [ -z "${PADDOCK_MYSQL:-}" ] && command -v micromamba >/dev/null; then
  mysql=$PADDOCK_SERVERS/conda-mysql
  if [ -x "$mysql/bin/mysqld" ] || micromamba create -q -y -p "$mysql" -c conda-forge mysql-server; then
    export PADDOCK_MYSQL=$mysql/bin/mysqld
  else
    echo "No MySQL to test against." >&2
  fi
fi

# Only unpacked, because installing the package would start a Prometheus server.
unpack_promtool() (
  mkdir -p "$PADDOCK_SERVERS/debian-prometheus" && cd "$PADDOCK_SERVERS/debian-prometheus" &&
    { apt-get download prometheus || { apt-get update && apt-get download prometheus; }; } &&
    dpkg -x prometheus_*.deb . && rm prometheus_*.deb && [ -x usr/bin/promtool ]
)
if [ -z "${PADDOCK_PROMTOOL:-}" ] && ! command -v promtool >/dev/null; then
  promtool=$PADDOCK_SERVERS/debian-prometheus/usr/bin/promtool
  if [ -x "$promtool" ] || unpack_promtool; then
    export PADDOCK_PROMTOOL=$promtool
  else
    echo "No promtool to test the alert rules with." >&2
  fi
fi

if [ "$full" = true ]; then
  # Debian's Gradle is too old to import a BOM.
  if [ -z "${PADDOCK_GRADLE:-}" ] && command -v micromamba >/dev/null; then
    export PADDOCK_GRADLE=$PADDOCK_SERVERS/conda-gradle/bin/gradle
    [ -x "$PADDOCK_GRADLE" ] || micromamba create -q -y --no-deps -p "$PADDOCK_SERVERS/conda-gradle" -c conda-forge gradle
  fi
fi
