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

# The oldest and the newest supported version. The build's own lies between them.
other_lettuces=(6.6.0.RELEASE 7.9.0.RELEASE)
# Nothing depends on these, and they would be built last. The quick tier leaves them to the next.
# Their POMs set ci.groups accordingly.
late_modules=tests/paddock-compatibility-tests,tests/paddock-kotlin,tests/paddock-spring-boot-compat
late_modules+=,tools/paddock-benchmarks,tests/paddock-tutorial,examples/trending-posts
unchecked=(-Dchecks=off -Dspotless.check.skip -Denforcer.skip)
smoke_modules=paddock-spring-boot,tests/paddock-engine-tests
smoke_tests='dev.paddock.engine.*Test,dev.paddock.leases.*Test,dev.paddock.jackson*.*Test'
smoke_its=PinnedThreadsIT,LettuceFillStoreIT,JedisFillStoreIT,HerdIT,SpringCacheIT

refuse() {
  echo "paddock test: $*" >&2
  echo "Usage: ./paddock test [--module NAME] [--lint | --ci | --full] [--no-lint]" >&2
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
  # Most tests of the engine need the test kit, which depends on the core.
  [ "$module" != paddock-core ] || module+=,tests/paddock-engine-tests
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

# The later steps of a run reuse the classes that this compiles.
run_lint() {
  local each modules options=(-Dspotless.check.skip -DskipTests -DskipITs)
  modules=$(tested_modules | xargs | tr ' ' ,)
  start_step "Format"
  logged mvn -B -ntp -T 2 -pl "$modules" -Denforcer.skip -Dformat.phase=validate validate | show_progress
  # The linters run inside javac, and Maven would reuse classes that were compiled without them.
  for each in $(tested_modules); do
    rm -rf -- "$each"/target/{classes,test-classes}
  done
  # Kotlin has no linter here, and is compiled again in every run.
  [ -n "$module" ] || options+=(-pl '!tests/paddock-kotlin')
  verify "Compilation, lint and null checks" "${options[@]}" \
    -Dassembly.skipAssembly -Dspring-boot.aot.skip -Dspring-boot.repackage.skip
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

check_jitpack() {
  [ "${module:-paddock-spring-boot-adopt}" = paddock-spring-boot-adopt ] || return 0
  start_step "The JitPack build"
  in_copy logged .ci/jitpack
}

run_quick() {
  local options=("${unchecked[@]}")
  record_tier ci "faults, several JVMs, installed programs or slow tests"
  record_tier full "version matrix and long runs"
  if [ -z "$module" ]; then
    record_skip "lint, null checks and the format check" "left to ./paddock test --lint"
    record_skip "${late_modules//,/, }" "left to ./paddock test --ci"
    options+=(-pl "!${late_modules//,/,!}")
  fi
  verify "Unit tests and embedded servers" "${options[@]}"
}

run_ci() {
  record_tier full "version matrix and long runs"
  verify "Faults, several JVMs, installed programs and slow tests" "${unchecked[@]}" -Dpaddock.tier=ci
  check_lab_page
  if [ -z "$module" ] && find_jdk25; then
    verify "Smoke run on JDK 25" "${unchecked[@]}" -pl "$smoke_modules" -am -Djvm="$jdk25/bin/java" \
      -Dtest="$smoke_tests" -Dsurefire.failIfNoSpecifiedTests=false \
      -Dit.test="$smoke_its" -Dfailsafe.failIfNoSpecifiedTests=false
  fi
}

run_full() {
  local lettuce
  verify "Every test" "${unchecked[@]}" -DexcludedGroups= -Dpaddock.clientVersions
  check_lab_page
  check_boot_versions
  check_jitpack
  if [ "${module:-paddock-redis-lettuce}" = paddock-redis-lettuce ]; then
    for lettuce in "${other_lettuces[@]}"; do
      module=paddock-redis-lettuce in_copy verify "Lettuce $lettuce" \
        -Dlettuce.version="$lettuce" -Dchecks=off -DexcludedGroups=full
    done
  fi
  if find_jdk25; then
    JAVA_HOME=$jdk25 in_copy verify "Build, Javadoc and tests on JDK 25" -Papi-docs -DexcludedGroups=any-jdk
  fi
}

finish() {
  local status=$?
  print_summary "$status" "$log" "$step" "$step_log" || status=1
  rm -rf -- "$scratch"
  exit "$status"
}

tier=quick module='' lint=true
while [ $# -gt 0 ]; do
  case $1 in
    --no-lint) lint=false ;;
    --lint | --ci | --full)
      [ "$tier" = quick ] || refuse "choose one of --lint, --ci and --full"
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
[ "$tier" != lint ] || [ "$lint" = true ] || refuse "choose one of --lint and --no-lint"
[ "$tier" != quick ] || [ -n "$module" ] || lint=false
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
[ "$lint" = false ] || run_lint
case $tier in
  quick) run_quick ;;
  ci) run_ci ;;
  full) run_full ;;
esac
