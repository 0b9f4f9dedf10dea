#!/usr/bin/env bash
# Copyright The Paddock Authors
# SPDX-License-Identifier: Apache-2.0
#
# The test tiers behind ./paddock test. CONTRIBUTING.md describes them.
set -euo pipefail
cd -- "$(dirname -- "${BASH_SOURCE[0]}")/.."
home=$PWD
# shellcheck source=build/project.sh
. build/project.sh
# shellcheck source=build/test-summary.sh
. build/test-summary.sh

# The build compiles against the oldest supported version.
newest_lettuce=7.7.0.RELEASE
# Nothing depends on these, and they would be built last. The quick tier leaves them to the next.
late_modules=tests/paddock-compatibility-tests,tests/paddock-kotlin,tools/paddock-benchmarks,examples/trending-posts
unchecked=(-Dchecks=off -Dspotless.check.skip -Denforcer.skip)
smoke_tests='dev.paddock.engine.*Test,dev.paddock.leases.*Test,dev.paddock.jackson*.*Test'
smoke_its=PinnedThreadsIT,LettuceFillStoreIT,JedisFillStoreIT,HerdIT,SpringCacheIT

refuse() {
  echo "paddock test: $*" >&2
  echo "Usage: ./paddock test [--module NAME] [--ci | --full]" >&2
  exit 2
}

all_modules() {
  sed -n 's:.*<module>\(.*\)</module>.*:\1:p' pom.xml | awk '!seen[$0]++'
}

choose_module() { # NAME, with or without its folder and "paddock-"
  local each
  [ -z "$module" ] || refuse "--module can be given only once"
  for each in $(all_modules); do
    case ${1%/} in
      "$each" | "${each##*/}" | "${each##*paddock-}") module=$each ;;
    esac
  done
  [ -n "$module" ] || refuse "--module takes one of: $(all_modules | sed 's:.*/::; s/^paddock-//' | xargs)"
}

start_step() { # TITLE
  step=$1
  : >"$step_log"
  echo "== $step"
}

logged() { # COMMAND...
  "$@" 2>&1 | tee -a "$step_log" "$log"
}

verify() { # TITLE MAVEN_OPTION...: one Maven run in the current folder
  local each status=0 selection=()
  start_step "$1"
  shift
  for each in $(all_modules); do
    rm -rf -- "$each"/target/{surefire-reports,failsafe-reports,selected}
  done
  if [ -n "$module" ]; then
    selection=(-pl "$module" -am -Dpaddock.selectedOnly)
    for each in $(tested_modules); do
      mkdir -p "$each/target"
      touch "$each/target/selected"
    done
  fi
  # More threads than cores, because many tests mostly wait for servers.
  logged mvn -B -ntp -T 3 --fail-at-end ${selection[@]+"${selection[@]}"} "$@" verify |
    show_progress || status=$?
  record_run "$step" "$step_log"
  return "$status"
}

tested_modules() {
  case $module in
    "") all_modules ;;
    # It has no tests of its own, and runs those of paddock-spring-boot.
    *spring-boot-compat) echo paddock-spring-boot "$module" ;;
    *) echo "${module//,/ }" ;;
  esac
}

# The linters run inside javac, and Maven would reuse classes that were compiled without them.
force_compilation() {
  local each
  for each in $(tested_modules); do
    rm -rf -- "$each"/target/{classes,test-classes}
  done
}

in_copy() { # COMMAND...: keeps its build output apart from the checkout's
  local copy
  copy=$(mktemp -d "$scratch/copy.XXXXXX")
  tar --exclude=target --exclude=node_modules -cf - . | tar -C "$copy" -xf -
  cd -- "$copy"
  "$@"
  cd -- "$home"
}

find_jdk25() {
  for jdk25 in "${PADDOCK_JDK25:-}" /usr/lib/jvm/*25* /Library/Java/JavaVirtualMachines/*25*/Contents/Home; do
    if grep -qs '^JAVA_VERSION="25' "$jdk25/release"; then return; fi
  done
  record_skip "JDK 25" "none found; set PADDOCK_JDK25"
  return 1
}

test_lab_page() {
  local page=paddock-cli/src/main/resources/dev/paddock/cli/lab/web
  install_npm_packages paddock-cli/web
  (cd paddock-cli/web && npm test && node build.mjs "$scratch/page")
  diff -rq "$page" "$scratch/page" || {
    echo "$page is out of date: run npm run build in paddock-cli/web and commit the result" >&2
    return 1
  }
}

check_lab_page() {
  [ "${module:-paddock-cli}" = paddock-cli ] || return 0
  if ! command -v npm >/dev/null; then
    record_skip "the lab's JavaScript" "npm is not installed"
    return
  fi
  start_step "The lab's JavaScript"
  logged test_lab_page
}

check_boot_versions() {
  [ "${module:-paddock-spring-boot-adopt}" = paddock-spring-boot-adopt ] || return 0
  if ! command -v redis-server >/dev/null || ! command -v "${PADDOCK_ETCD:-etcd}" >/dev/null; then
    record_skip "every version of Spring Boot" "redis-server or etcd is not installed"
    return
  fi
  start_step "Every version of Spring Boot"
  logged .ci/consumer --all-versions
}

run_quick() {
  local options=(-Dpaddock.tier=quick)
  record_tier ci "faults, several JVMs, installed programs or slow tests"
  record_tier full "version matrix and long runs"
  if [ -z "$module" ] || [[ $module == *spring-boot-compat ]]; then
    record_skip "integration tests on Spring Boot 3.5" "left to ./paddock test --ci"
  fi
  if [ -z "$module" ]; then
    record_skip "lint, null checks and the format check" "left to ./paddock test --ci"
    record_skip "${late_modules//,/, }" "left to ./paddock test --ci"
    verify "Unit tests and embedded servers" "${options[@]}" "${unchecked[@]}" -pl "!${late_modules//,/,!}"
  else
    force_compilation
    verify "Lint, unit tests and embedded servers" "${options[@]}"
  fi
}

run_ci() {
  record_tier full "version matrix and long runs"
  force_compilation
  verify "Lint, faults, several JVMs, installed programs and slow tests" \
    -Dpaddock.tier=ci -Dgroups=ci -DexcludedGroups=full
  if [ -z "$module" ]; then
    module=$late_modules verify "Quick tests of the remaining modules" "${unchecked[@]}"
  fi
  check_lab_page
  if find_jdk25; then
    verify "Smoke run on JDK 25" "${unchecked[@]}" -Dmaven.main.skip -Djvm="$jdk25/bin/java" \
      -Dtest="$smoke_tests" -Dsurefire.failIfNoSpecifiedTests=false \
      -Dit.test="$smoke_its" -Dfailsafe.failIfNoSpecifiedTests=false
    JAVA_HOME=$jdk25 in_copy verify "Jars and Javadoc on JDK 25" "${unchecked[@]}" \
      -Papi-docs -Dmaven.test.skip=true -DskipITs -Dassembly.skipAssembly
  fi
}

run_full() {
  force_compilation
  verify "Every test" -DexcludedGroups= -Dpaddock.clientVersions
  check_lab_page
  check_boot_versions
  if [ "${module:-paddock-redis-lettuce}" = paddock-redis-lettuce ]; then
    module=paddock-redis-lettuce in_copy verify "Lettuce $newest_lettuce" \
      -Dlettuce.version="$newest_lettuce" -Dchecks=off -DexcludedGroups=full
  fi
  if find_jdk25; then
    JAVA_HOME=$jdk25 in_copy verify "Build and tests on JDK 25" -DexcludedGroups=any-jdk
  fi
}

finish() {
  local status=$?
  print_summary "$status" "$log" "$step" "$step_log" || status=1
  rm -rf -- "$scratch"
  exit "$status"
}

tier=quick module=
while [ $# -gt 0 ]; do
  case $1 in
    --ci | --full)
      [ "$tier" = quick ] || refuse "choose one of --ci and --full"
      tier=${1#--}
      ;;
    --module)
      choose_module "${2:-}"
      shift
      ;;
    --module=*) choose_module "${1#*=}" ;;
    # Cut short, because the rest may hold a password.
    *) refuse "unknown argument ${1%%[=:]*}" ;;
  esac
  shift
done
[ -z "${PADDOCK_JDK25:-}" ] || grep -qs '^JAVA_VERSION="25' "$PADDOCK_JDK25/release" ||
  refuse "PADDOCK_JDK25 is $PADDOCK_JDK25, which is not a JDK 25"

# Maven's own JIT compiler would compete with the tests for CPU.
export MAVEN_OPTS="-XX:TieredStopAtLevel=1 -XX:ReservedCodeCacheSize=400m ${MAVEN_OPTS:-}"
[[ "$MAVEN_OPTS ${JAVA_TOOL_OPTIONS:-}" == *+Use*GC* ]] || MAVEN_OPTS+=" -XX:+UseParallelGC"
scratch=$(mktemp -d)
log=$home/target/test-$tier.log
step=Set-up
step_log=$scratch/step.log
mkdir -p "$home/target"
: >"$log"
: >"$step_log"
echo "Maven's full output goes to $log"
start_summary "$scratch"
trap finish EXIT
trap 'exit 130' INT TERM
case $tier in
  quick) run_quick ;;
  ci) run_ci ;;
  full) run_full ;;
esac
