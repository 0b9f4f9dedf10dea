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
# shellcheck source=build/test-lanes.sh
. build/test-lanes.sh

# The versions of Spring Boot 3.5 and 4.0. The build's own is the latest.
other_lettuces=(6.6.0.RELEASE 6.8.2.RELEASE)
# The quick tier leaves these to the next. Their POMs set ci.groups accordingly.
late_modules=tests/paddock-compatibility-tests,tests/paddock-kotlin,tests/paddock-spring-boot-compat
late_modules+=,tests/paddock-incident-tests,tests/paddock-jpa-application
late_modules+=,tests/paddock-tutorial,tools/paddock-soak,examples/trending-posts
late_modules+=,paddock-cli,paddock-cli-common,paddock-demo,tools/paddock-simulation
full_only_module=tools/paddock-benchmarks
# Kotlin has no linter here, and is compiled again in every run, so only its tests build it.
kotlin_module=tests/paddock-kotlin
full_steps=(lint tests soak lab boot frameworks jitpack lettuce)
unchecked=(-Dchecks=off -Dspotless.check.skip -Denforcer.skip)
# Compiles the tests, but skips what Maven would do again in the run that executes them.
without_tests=(-DskipTests -DskipITs -Dshade.skip -Dassembly.skipAssembly)
without_tests+=(-Dspring-boot.aot.skip -Dspring-boot.repackage.skip)

refuse() {
  echo "paddock test: $*" >&2
  echo "Usage: ./paddock test [--module NAME] [--lint | --ci [--except NAME] | --full [--only STEP]] [--no-lint]" >&2
  echo "       ./paddock test CLASS[#METHOD] [--module NAME] [--repeat N]" >&2
  exit 2
}

all_modules() {
  sed -n 's:.*<module>\(.*\)</module>.*:\1:p' pom.xml | awk '!seen[$0]++'
}

choose_module() { # NAME, with or without its folder and "paddock-"; OPTION that named it
  local each
  [ -z "$module" ] || refuse "--module can be given only once"
  for each in $(all_modules); do
    case ${1%/} in
      "$each" | "${each##*/}" | "${each##*paddock-}") module=$each ;;
    esac
  done
  [ -n "$module" ] || refuse "${2:---module} takes one of: $(all_modules | sed 's:.*/::; s/^paddock-//' | xargs)"
  # Most tests of the engine need the test kit, which depends on the core.
  [ "$module" != paddock-core ] || module+=,tests/paddock-engine-tests
}

leave_out() { # NAME, as for --module
  local module=
  choose_module "$1" --except
  left_out+=" $(tested_modules | xargs)"
}

choose_remaining_modules() {
  local each
  [[ $tier = ci && -z $module ]] || refuse "--except needs --ci, without --module"
  for each in $(all_modules); do
    [[ "$left_out $full_only_module " == *" $each "* ]] || module+=${module:+,}$each
  done
  [ -n "$module" ] || refuse "--except leaves no module to test"
}

choose_step() { # STEP
  [ -z "$only" ] || refuse "--only can be given only once"
  [[ $1 != *" "* && " ${full_steps[*]} " == *" $1 "* ]] || refuse "--only takes one of: ${full_steps[*]}"
  only=$1
  [ "$only" = lint ] || lint=false
}

find_named_test() { # selects the modules that have the class
  local each class=${name%%#*} found=
  class=${class//.//}
  for each in $(tested_modules); do
    if [ -n "$(find "$each/src/test" -path "*/$class.java" -o -path "*/$class.kt" 2>/dev/null)" ]; then
      found+=,$each
    fi
  done
  [ -n "$found" ] || refuse "there is no test class ${name%%#*}${module:+ in $module}"
  module=${module:-${found#,}}
}

step() { # TITLE COMMAND...: records a failure, and lets the run go on
  local status title=$1
  echo "== $title"
  : >"$step_log"
  # Testing the command with "||" would turn off "set -e" inside it.
  set +e
  (
    set -e
    "${@:2}"
  )
  status=$?
  set -e
  [ "$status" = 0 ] || record_failed_step "$title" "$step_log"
}

logged() { # COMMAND...
  "$@" 2>&1 | tee -a "$step_log" "$log"
}

# Maven ignores failed tests, or it would skip the modules that depend on theirs. record_run fails
# for them instead.
logged_maven() { # ARGUMENT...
  logged mvn -B -ntp --fail-at-end -Dmaven.test.failure.ignore "$@"
}

clear_results() {
  local each
  for each in $(all_modules); do
    rm -rf -- "$each"/target/{surefire-reports,failsafe-reports,selected*}
  done
}

mark_modules() { # MARKER MODULE...: -Dpaddock.selectedOnly=MARKER then tests only these
  local each
  for each in "${@:2}"; do
    mkdir -p "$each/target"
    touch "$each/target/$1"
  done
}

build() { # MAVEN_OPTION...: one Maven run in the current folder
  local selection=()
  clear_results
  if [ -n "$module" ]; then
    selection=(-pl "$module" -am -Dpaddock.selectedOnly=selected)
    # shellcheck disable=SC2046 # one argument per module
    mark_modules selected $(tested_modules)
  fi
  # More threads than cores, because many tests mostly wait for servers.
  logged_maven -T 3 ${selection[@]+"${selection[@]}"} "$@" verify | show_progress
}

verify() { # MAVEN_OPTION...: builds, and records the results of the tests
  local status=0
  build "$@" || status=$?
  record_run "$step_log"
  return "$status"
}

tested_modules() {
  case $module in
    "") all_modules ;;
    # It has no tests of its own, and runs those of paddock-spring-boot.
    *spring-boot-compat*) echo paddock-spring-boot "${module//,/ }" ;;
    *) echo "${module//,/ }" ;;
  esac
}

check_format() {
  logged mvn -B -ntp -T 2 -pl "$(tested_modules | xargs | tr ' ' ,)" -Denforcer.skip -Dformat.phase=validate validate |
    show_progress
}

# The later steps of a run reuse the classes that this compiles.
run_lint() {
  local each options=(-Dspotless.check.skip "${without_tests[@]}")
  step "Format" check_format
  all_steps_passed
  # The linters run inside javac, and Maven would reuse classes that were compiled without them.
  for each in $(tested_modules); do
    rm -rf -- "$each"/target/{classes,test-classes}
  done
  [ -n "$module" ] || options+=(-pl "!$kotlin_module")
  step "Compilation, lint and null checks" build "${options[@]}"
  all_steps_passed
}

in_copy() { # COMMAND...: keeps its build output apart from the checkout's
  local copy
  copy=$(mktemp -d "$scratch/copy.XXXXXX")
  tar --exclude=target --exclude=node_modules -cf - . | tar -C "$copy" -xf -
  cd -- "$copy"
  "$@"
}

test_lab_page() {
  local page=paddock-demo/src/main/resources/dev/paddock/cli/lab/web
  install_npm_packages paddock-demo/web
  (cd paddock-demo/web && npm test && node build.mjs "$scratch/page")
  diff -rq "$page" "$scratch/page" || {
    echo "$page is out of date: run npm run build in paddock-demo/web and commit the result" >&2
    return 1
  }
}

check_lab_page() {
  [[ ,${module:-paddock-demo}, == *,paddock-demo,* ]] || return 0
  if ! command -v npm >/dev/null; then
    record_skip "the lab's JavaScript" "npm is not installed"
    return
  fi
  step "The lab's JavaScript" logged test_lab_page
}

# Unlike the other tiers, this runs the optimizing compiler, whose reorderings can expose races.
check_everything() {
  step "Every test but the soak" verify "${unchecked[@]}" -DexcludedGroups=soak -Dpaddock.clientVersions -Dtest.jit.args=
}

# The soak runs alone, because it starts JVMs on default timeouts and measures recovery in real time.
check_soak() {
  [ "${module:-tools/paddock-soak}" = tools/paddock-soak ] || return 0
  module=tools/paddock-soak name=SoakIT step "The soak" verify_named_test
}

check_boot_versions() {
  [ "${module:-paddock-spring-boot-adopt}" = paddock-spring-boot-adopt ] || return 0
  if ! command -v redis-server >/dev/null || ! command -v "${PADDOCK_ETCD:-etcd}" >/dev/null; then
    record_skip "every version of Spring Boot" "redis-server or etcd is not installed"
    return
  fi
  step "Every version of Spring Boot" logged .ci/consumer --all-versions
}

check_frameworks() {
  [ -z "$module" ] || return 0
  if ! command -v redis-server >/dev/null || ! postgres_folder >/dev/null; then
    record_skip "Quarkus, Micronaut and Vert.x" "redis-server or PostgreSQL is not installed"
    return
  fi
  step "Quarkus, Micronaut and Vert.x" logged .ci/frameworks
}

check_jitpack() {
  [ "${module:-paddock-spring-boot-adopt}" = paddock-spring-boot-adopt ] || return 0
  step "The JitPack build" in_copy logged .ci/jitpack
}

check_other_lettuces() {
  local lettuce
  [ "${module:-paddock-redis-lettuce}" = paddock-redis-lettuce ] || return 0
  for lettuce in "${other_lettuces[@]}"; do
    module=paddock-redis-lettuce step "Lettuce $lettuce" in_copy verify \
      -Dlettuce.version="$lettuce" -Dchecks=off -DexcludedGroups=full
  done
}

verify_named_test() {
  local before tests=$name selection
  before=$(count_results test)
  # The method may be in a nested class.
  [[ $name != *#* ]] || tests+=",${name%%#*}\$*#${name#*#}"
  case ${name%%#*} in
    *IT) selection=(-Dtest=none -Dit.test="$tests") ;;
    *) selection=(-Dtest="$tests" -DskipITs) ;;
  esac
  verify "${unchecked[@]}" "${selection[@]}" -DexcludedGroups= \
    -Dsurefire.failIfNoSpecifiedTests=false -Dfailsafe.failIfNoSpecifiedTests=false
  [ "$(count_results test)" != "$before" ] || {
    logged printf '\n[ERROR] No test matches %s\n' "$name"
    return 1
  }
}

run_named() {
  local run
  for ((run = 1; run <= ${repeat:-1}; run++)); do
    step "$name${repeat:+, run $run of $repeat}" verify_named_test
    all_steps_passed
  done
}

run_quick() {
  # Only the slower tiers run the command's jar.
  local runner=(verify) options=("${unchecked[@]}" -Dshade.skip -Dassembly.skipAssembly)
  record_tier ci
  record_tier full
  if [ -z "$module" ]; then
    record_skip "lint, null checks and the format check" "left to ./paddock test --lint"
    record_skip "${late_modules//,/, }" "left to ./paddock test --ci"
    record_skip "$full_only_module" "left to ./paddock test --full"
    # The lanes keep the cores busy, and each further JVM would load the same classes again.
    runner=(verify_in_lanes "$late_modules,$full_only_module" -DforkCount=1 -Dpaddock.tier=quick)
  fi
  step "Unit tests and embedded servers" "${runner[@]}" "${options[@]}"
}

run_ci() {
  local runner=(verify) options=("${unchecked[@]}" -Dpaddock.tier=ci)
  record_tier full
  if [ -z "$module" ]; then
    record_skip "$full_only_module" "left to ./paddock test --full"
    runner=(verify_in_lanes "$full_only_module")
  fi
  step "Faults, several JVMs, installed programs and slow tests" "${runner[@]}" "${options[@]}"
  check_lab_page
}

run_full() {
  local each
  for each in ${only:-${full_steps[*]}}; do
    case $each in
      lint) ;; # It has run already, as before the other tiers.
      tests) check_everything ;;
      soak) check_soak ;;
      lab) check_lab_page ;;
      boot) check_boot_versions ;;
      frameworks) check_frameworks ;;
      jitpack) check_jitpack ;;
      lettuce) check_other_lettuces ;;
    esac
  done
  [ -f "$step_log" ] || refuse "the step $only did not run: a program is missing, or another option excludes it"
}

finish() {
  local status=$?
  print_summary "$status" "target/test-$tier" || status=1
  rm -rf -- "$scratch"
  exit "$status"
}

tier=quick module='' left_out='' name='' repeat='' only='' lint=true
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
    --except)
      leave_out "${2:-}"
      shift
      ;;
    --except=*) leave_out "${1#*=}" ;;
    --only)
      choose_step "${2:-}"
      shift
      ;;
    --only=*) choose_step "${1#*=}" ;;
    --repeat)
      repeat=${2:-none}
      [ $# = 1 ] || shift
      ;;
    --repeat=*) repeat=${1#*=} ;;
    # Cut short, because the rest may hold a password.
    "" | *[!A-Za-z0-9_.#*+]*) refuse "unknown argument ${1%%[=:]*}" ;;
    *)
      [ -z "$name" ] || refuse "name only one test"
      name=$1
      ;;
  esac
  shift
done
[[ ${repeat:-1} =~ ^[1-9][0-9]{0,5}$ ]] || refuse "--repeat takes a positive number"
[ -z "$repeat" ] || [ -n "$name" ] || refuse "--repeat needs the name of a test"
[ -z "$only" ] || [ "$tier" = full ] || refuse "--only needs --full"
[ -z "$left_out" ] || choose_remaining_modules
if [ -n "$name" ]; then
  [ "$tier" = quick ] || refuse "a named test runs whatever its tier: leave out --$tier"
  find_named_test
  tier=named lint=false
fi
[ "$tier" != lint ] || [ "$lint" = true ] || refuse "choose one of --lint and --no-lint"
[ "$tier" != quick ] || [ -n "$module" ] || lint=false

# Maven's own JIT compiler would compete with the tests for CPU.
export MAVEN_OPTS="-XX:TieredStopAtLevel=1 -XX:ReservedCodeCacheSize=400m ${MAVEN_OPTS:-}"
[[ "$MAVEN_OPTS ${JAVA_TOOL_OPTIONS:-}" == *+Use*GC* ]] || MAVEN_OPTS+=" -XX:+UseParallelGC"
# Kotlin's compiler sets these itself, but they can get lost while other modules build beside it.
MAVEN_OPTS+=" -Didea.plugins.compatible.build=999.SNAPSHOT -Didea.ignore.disabled.plugins=true"
# Huge pages save a JVM some CPU, but this kind of Linux grants them only on request.
if grep -qsF '[madvise]' /sys/kernel/mm/transparent_hugepage/enabled; then
  MAVEN_OPTS+=" -XX:+UseTransparentHugePages -Dtest.memory.args=-XX:+UseTransparentHugePages"
fi
scratch=$(mktemp -d)
log=$home/target/test-$tier.log
step_log=$scratch/step.log
mkdir -p "$home/target"
: >"$log"
echo "Maven's full output goes to target/test-$tier.log"
start_summary "$scratch"
trap finish EXIT
trap 'exit 130' INT TERM
[ "$lint" = false ] || run_lint
case $tier in
  named) run_named ;;
  quick) run_quick ;;
  ci) run_ci ;;
  full) run_full ;;
esac
