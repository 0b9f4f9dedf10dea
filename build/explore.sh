#!/usr/bin/env bash
# Copyright The Paddock Authors
# SPDX-License-Identifier: Apache-2.0
#
# ./paddock explore. docs/internals/verification.md describes it.
set -euo pipefail
cd -- "$(dirname -- "${BASH_SOURCE[0]}")/.."

log=target/explore.log

refuse() {
  echo "paddock explore: $*" >&2
  echo "Usage: ./paddock explore [--minutes N]" >&2
  exit 2
}

run_tests() { # ADVICE MODULE TESTS PROPERTY...
  local advice=$1 module=$2 tests=$3 each
  shift 3
  # A module that runs no tests would report an earlier run's failure again.
  rm -f -- {*,*/*}/target/failsafe-reports/failsafe-summary.xml
  # Failsafe runs them all, because the build unpacks Redis 6.2 after the unit tests.
  local command=(mvn -B -ntp -pl "$module" -am verify -Dchecks=off -Dspotless.check.skip -DexcludedGroups=
    -Dtest=none -Dsurefire.failIfNoSpecifiedTests=false -Dfailsafe.failIfNoSpecifiedTests=false "$@")
  if ! "${command[@]}" -Dit.test="$tests" >"$log" 2>&1; then
    grep -m 4 -A 5 '^\[ERROR]' "$log" || tail -n 20 "$log"
    printf '\n%s\n' "Maven's full output is in $log." "Replay: ${command[*]} -Dit.test='$tests'"
    if grep -q '^\[ERROR] Tests run' "$log"; then echo "To keep it as a test, $advice."; fi
    exit 1
  fi
  # Maven also succeeds if a name matches no test.
  for each in ${tests//,/ }; do
    grep -q "Tests run: [1-9].*\.${each%%#*}$" "$log" || {
      echo "paddock explore: $each ran no tests; see $log" >&2
      exit 1
    }
  done
}

run_batch() { # NAME SEED
  local seed=$2 by_hand="write the failing input or sequence out as a test of its own"
  echo "== $1, seed $seed"
  case $1 in
    simulation) ./paddock simulate --minutes 1 --first "$seed" ;;
    staleness) ./paddock simulate --world staleness --seeds 600 --first "$seed" ;;
    schedules)
      run_tests "move the file named above to paddock-spring-boot/src/test/schedules/full" \
        paddock-spring-boot 'SchedulesIT#*drawn*' \
        -Dpaddock.schedule.first="$seed" -Dpaddock.schedule.count=8
      ;;
    differential) run_tests "$by_hand" paddock-spring-boot DifferentialIT -Dpaddock.seed="$seed" ;;
    stores)
      run_tests "$by_hand" paddock-testkit \
        RedlockSimulationTest,ModelAgainstServersIT,RedisFillStoreIT,RedisLeaseStoreIT \
        -Dpaddock.redlock.first="$seed" -Dpaddock.model.seed="$seed" -Dpaddock.tck.seed="$seed"
      ;;
    threads) run_tests "$by_hand" tests/paddock-engine-tests FlightStressTest -Dpaddock.stress.seed="$seed" ;;
    near) run_tests "$by_hand" paddock-spring-boot NearCachesTest,NearCacheFaultsIT -Dpaddock.near.seed="$seed" ;;
    endings) run_tests "$by_hand" paddock-spring-boot EarlyEndingsIT -Dpaddock.endings.seed="$seed" ;;
    bystander) run_tests "$by_hand" paddock-spring-boot BystanderIT -Dpaddock.bystander.seed="$seed" ;;
    patterns) run_tests "$by_hand" tests/paddock-engine-tests KeyRangeIT -Dpaddock.glob.seed="$seed" ;;
    values)
      run_tests "$by_hand" paddock-jackson2,paddock-spring-boot \
        JacksonCodecAgainstMapperTest,JacksonCodecRollingDeploymentTest,MultiTypeCodecRandomTest \
        -Dpaddock.values.seed="$seed"
      ;;
    parsers)
      run_tests "$by_hand" paddock-redis,paddock-jdbc,paddock-etcd,paddock-zookeeper,paddock-spring-boot \
        RepliesRandomTest,OutboxMessageTest,EtcdUrisTest,ZooKeeperUrisTest,TypeNamesTest \
        -Dpaddock.parsers.seed="$seed"
      ;;
  esac
}

minutes=10
while [ $# -gt 0 ]; do
  case $1 in
    --minutes)
      minutes=${2:-}
      [ $# = 1 ] || shift
      ;;
    --minutes=*) minutes=${1#*=} ;;
    # Cut short, because the rest may hold a password.
    *) refuse "unknown argument ${1%%[=:]*}" ;;
  esac
  shift
done
case $minutes in
  "" | *[!0-9]* | ??????*) refuse "--minutes takes a whole number from 0 to 99999" ;;
esac

trap 'exit 130' INT TERM
export MAVEN_OPTS="-XX:TieredStopAtLevel=1 ${MAVEN_OPTS:-}"
mkdir -p target
batches=(simulation staleness schedules differential stores threads patterns near endings bystander values parsers)
for ((count = 0; count < ${#batches[@]} || SECONDS < 10#$minutes * 60; count++)); do
  run_batch "${batches[count % ${#batches[@]}]}" $((RANDOM << 30 | RANDOM << 15 | RANDOM))
done
echo "No failures in $count batches and $SECONDS seconds."
