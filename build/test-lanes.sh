# shellcheck shell=bash disable=SC2034,SC2154
# Copyright The Paddock Authors
# SPDX-License-Identifier: Apache-2.0
#
# Tests modules that are already built, in several Maven runs at once. A single run would start each
# module only after the tests of its dependencies. build/test.sh sources this file.

# More lanes than cores, because many quick tests mostly wait for servers.
quick_concurrency=4
# The slower lanes each start several JVMs, which miss their timeouts if too many share a core.
ci_concurrency=$(getconf _NPROCESSORS_ONLN)
# Each lane tests its modules one after another. The longest lanes start first, and "others" stands
# for all modules that no lane names.
quick_lanes=(
  paddock-spring-boot
  "tests/paddock-engine-tests paddock-zookeeper paddock-redis-jedis paddock-micrometer paddock-jackson2 paddock-etcd"
  others
)
# The first of these runs alone. On a busy machine, a run of its model checker can take the 30 seconds
# after which Lincheck reports a hang, and that limit has no setting.
ci_lanes=(
  paddock-core
  paddock-spring-boot
  "tests/paddock-engine-tests paddock-redis-jedis paddock-testkit"
  "tests/paddock-incident-tests paddock-zookeeper paddock-etcd"
  "tests/paddock-compatibility-tests paddock-redis-lettuce"
  others
  "paddock-cli paddock-cli-common paddock-demo tools/paddock-soak"
  tests/paddock-spring-boot-compat
  "tests/paddock-jpa-application examples/trending-posts tests/paddock-tutorial"
)

# Prints a name and the modules of each lane, and marks the modules with a file of that name.
assign_lanes() { # LEFT_OUT LANE...
  local each lane number=0 taken=" ${1//,/ } ${*:2} "
  for lane in "${@:2}"; do
    number=$((number + 1))
    [ "$lane" != others ] ||
      lane=$(for each in $(all_modules); do [[ $taken == *" $each "* ]] || echo "$each"; done | xargs)
    # shellcheck disable=SC2086 # one argument per module
    mark_modules "selected-$number" $lane
    echo "selected-$number ${lane// /,}"
  done
}

run_lane() { # MAVEN_OPTION... NAME MODULES
  local marker=${*: -2:1} modules=${*: -1}
  set -o pipefail
  SECONDS=$(($(date +%s) - started))
  logged_maven -pl "$modules" -am -Dpaddock.selectedOnly="$marker" "${@:1:$#-2}" verify | show_progress "$modules"
}

run_lanes() { # MAVEN_OPTION...; reads the lines of assign_lanes
  local concurrency=${tier}_concurrency
  # Unlike a background job, a process that xargs starts still gets Ctrl-C.
  xargs -n 2 -P "${!concurrency}" bash -c 'run_lane "$@"' lane "$@"
}

verify_in_lanes() { # LEFT_OUT MAVEN_OPTION...
  local assigned status=0 lanes="${tier}_lanes[@]"
  # The lanes share the folders of their dependencies, so they skip each plugin that writes there.
  # Without deployment, the license is not copied. Ant would rewrite its build file to find the commit.
  local read_only=(-Dmaven.main.skip -Dmaven.resources.skip -Dmaven.deploy.skip -Dmaven.antrun.skip)
  read_only+=("-Dsource.commit=$(source_commit "$home")")
  build "${@:2}" -pl "!${1//,/,!},!$kotlin_module" "${without_tests[@]}"
  export -f run_lane logged_maven logged show_progress
  export log step_log started=$(($(date +%s) - SECONDS))
  assigned=$(assign_lanes "$1" "${!lanes}")
  if [ "$tier" = ci ]; then
    run_lanes "${read_only[@]}" "${@:2}" <<<"${assigned%%$'\n'*}" || status=$?
    assigned=${assigned#*$'\n'}
  fi
  run_lanes "${read_only[@]}" "${@:2}" <<<"$assigned" || status=$?
  record_run "$step_log"
  return "$status"
}
