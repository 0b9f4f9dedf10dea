# Copyright The Paddock Authors
# SPDX-License-Identifier: Apache-2.0
#
# The part of .ci/consumer that runs an executable jar with and without Paddock.
# shellcheck shell=bash disable=SC2154

deployed=$work/deployed

# package_deployed BOOT ARTIFACT
package_deployed() {
  rm -rf -- "$deployed"
  cp -R tests/consumer/deployed "$deployed"
  build_deployed "$deployed" "$1" "$2" package
  packaged="$2 on Spring Boot $1"
}

# build_deployed FOLDER BOOT ARTIFACT GOAL...
build_deployed() {
  sed "s/SPRING_BOOT_VERSION/$2/" tests/consumer/deployed/pom.xml >"$1/pom.xml"
  maven -f "$1/pom.xml" -Dmaven.repo.local="$work/repository" -Dstaging="file://$work/staging" \
    -Dpaddock.version="$version" -Dpaddock.artifact="$3" "${@:4}"
}

# run_deployed JVM_OPTION...
run_deployed() {
  echo "== An executable jar with $packaged $*"
  "$java" "${short_jvm[@]}" -cp "$deployed/target/classes:$(<"$deployed/target/class-path")" deployed.driver.DriverKt \
    "$deployed/target" "$redis_port" "$java" "${short_jvm[@]}" -Xmx256m "$@" ||
    fail "the application is worse off with Paddock"
}

# On Spring Boot 3.5, blocking methods do not open the reactive connection, so Paddock's come first.
check_deployed() {
  package_deployed "$(printf '%s\n' "${boot_versions[@]}" | grep '^3\.5\.')" paddock-spring-boot-adopt
  run_deployed
}

# Starts three primaries, and sets cluster_ports. They serve once their gossip has settled.
start_cluster() {
  local ports node first=0
  read -ra ports < <("$java" "${short_jvm[@]}" tests/consumer/FreePorts.java)
  for node in 0 1 2; do
    serve "shard-$node" 'Ready to accept' redis-server --bind 127.0.0.1 --port "${ports[node]}" --dir "$work" --save '' \
      --cluster-enabled yes --cluster-port "${ports[node + 3]}" --cluster-config-file "shard-$node.conf"
    redis-cli -p "${ports[node]}" cluster set-config-epoch $((node + 1)) >/dev/null
    redis-cli -p "${ports[node]}" cluster addslotsrange "$first" $(((node + 1) * 16384 / 3 - 1)) >/dev/null
    [ "$node" = 0 ] || redis-cli -p "${ports[node]}" cluster meet 127.0.0.1 "${ports[0]}" "${ports[3]}" >/dev/null
    first=$(((node + 1) * 16384 / 3))
  done
  cluster_ports=${ports[0]},${ports[1]},${ports[2]}
}

# Follows check_deployed, and packages its classes for the newest Spring Boot, because only Netty 4.2
# keeps direct memory for each thread under such a low limit.
check_image() {
  local image=$work/image port
  echo "== An executable jar on Spring Boot $newest_boot, under the limits of a buildpack image"
  start_cluster
  mkdir -p "$image/target"
  cp -R "$deployed/target/classes" "$image/target"
  build_deployed "$image" "$newest_boot" paddock-spring-boot-adopt jar:jar spring-boot:repackage@repackage spring-boot:repackage@plain
  for port in ${cluster_ports//,/ }; do
    timeout 60 bash -c "until redis-cli -p $port cluster info | grep -q state:ok; do sleep 0.2; done"
  done
  "$java" "${short_jvm[@]}" -cp "$deployed/target/classes:$(<"$deployed/target/class-path")" deployed.driver.ImageKt \
    "$image/target" "$redis_port" "$cluster_ports" "$java" "${short_jvm[@]}" ||
    fail "the application does not fit a buildpack image with Paddock"
}

# Follows check_deployed.
check_all_deployed() {
  local virtual=(-Dspring.threads.virtual.enabled=true -Dreactor.schedulers.defaultBoundedElasticOnVirtualThreads=true)
  run_deployed "${virtual[@]}"
  package_deployed "$newest_boot" paddock-spring-boot-adopt
  run_deployed
  run_deployed "${virtual[@]}"
  package_deployed "$newest_boot" paddock-spring-boot-starter
  run_deployed
  run_deployed "${virtual[@]}"
}
