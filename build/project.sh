# Copyright The Paddock Authors
# SPDX-License-Identifier: Apache-2.0
#
# Facts about the project and its dependencies, for scripts to source.
# shellcheck shell=bash disable=SC2034

released_commit=9ff05c579046863f6f020322b95de2954213345d

# Maven options that build jars without compiling tests or linting.
jars_only=(-Dmaven.test.skip=true -DskipITs -Dchecks=off -Dspotless.check.skip -Denforcer.skip)

# Prints the version of the checkout in $1.
project_version() {
  sed -n 's:^  <version>\(.*\)</version>$:\1:p' "$1/pom.xml"
}

# Prints the commit of the source archive or checkout in $1, or "unknown". Without --git-dir, git
# would find an enclosing repository.
source_commit() {
  sed -n 's/^archive\.commit=//p' "$1/build/archive.properties" | grep -Ex '[0-9a-f]+' ||
    git --git-dir="$1/.git" rev-parse --verify --quiet HEAD 2>/dev/null ||
    echo unknown
}

# Prints the modules that the BOM of the checkout in $1 lists, one per line.
published_modules() {
  sed -n '/<dependencyManagement>/,/<\/dependencyManagement>/s:.*<artifactId>\(paddock-.*\)</artifactId>.*:\1:p' \
    "$1/paddock-bom/pom.xml"
}

# Installs the npm packages of the folder $1, unless they are up to date. Each install needs the
# registry, because the lock files have no download addresses.
install_npm_packages() {
  [ "$1/node_modules/.package-lock.json" -nt "$1/package-lock.json" ] ||
    (cd "$1" && npm ci --ignore-scripts --no-audit --no-fund --loglevel error)
}

# Prints the folder of PostgreSQL's server programs, or fails if they are not installed.
postgres_folder() {
  local initdb
  [ -z "${PADDOCK_POSTGRES:-}" ] || { echo "$PADDOCK_POSTGRES" && return; }
  for initdb in "$(command -v initdb)" /usr/lib/postgresql/*/bin/initdb; do
    [ ! -x "$initdb" ] || { dirname -- "$(readlink -f -- "$initdb")" && return; }
  done
  return 1
}
