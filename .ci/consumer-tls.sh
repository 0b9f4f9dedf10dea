# Copyright The Paddock Authors
# SPDX-License-Identifier: Apache-2.0
#
# Takes a lock over TLS on each store, on an application's class path. A module's own tests have more
# jars, which can hide a wrong exclusion in its POM. .ci/consumer sources this file.
# shellcheck shell=bash disable=SC2154

tls=$work/tls

class_path_of() { # PROJECT
  cat -- "$work/consumer/$1/target/class-path"
}

# The test kit's certificate has no host name, which ZooKeeper's client requires.
create_certificate() {
  expect '' openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=localhost \
    -addext subjectAltName=DNS:localhost,IP:127.0.0.1 -keyout "$tls/key.pem" -out "$tls/cert.pem"
  cat -- "$tls/key.pem" "$tls/cert.pem" >"$tls/both.pem"
  expect '' "${java%java}keytool" -importcert -noprompt -file "$tls/cert.pem" \
    -keystore "$tls/trusted.p12" -storepass changeit
}

# None of these servers has a client port without TLS.
start_tls_servers() {
  local first second third port etcd_port zookeeper_port
  read -r first second third etcd_port zookeeper_port _ < <("$java" "${short_jvm[@]}" tests/consumer/FreePorts.java)
  redis_tls=rediss://127.0.0.1:$first/1
  redlock_tls=redlocks://127.0.0.1:$first,127.0.0.1:$second,127.0.0.1:$third
  etcd_tls=etcds://127.0.0.1:$etcd_port
  zookeeper_tls=zookeeper://localhost:$zookeeper_port

  for port in "$first" "$second" "$third"; do
    serve "redis-$port" 'Ready to accept' redis-server --bind 127.0.0.1 --port 0 --tls-port "$port" --dir "$tls" \
      --save '' --tls-cert-file "$tls/cert.pem" --tls-key-file "$tls/key.pem" --tls-auth-clients no
  done
  cat >"$tls/zoo.cfg" <<EOF
dataDir=$tls/zookeeper
secureClientPortAddress=127.0.0.1
secureClientPort=$zookeeper_port
serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory
ssl.keyStore.location=$tls/both.pem
ssl.clientAuth=none
admin.enableServer=false
EOF
  serve zookeeper-tls 'bound to port' "$java" "${short_jvm[@]}" -cp "$(class_path_of zookeeper-server)" \
    org.apache.zookeeper.server.ZooKeeperServerMain "$tls/zoo.cfg"
  serve etcd-tls 'ready to serve client' "$etcd" --data-dir "$tls/etcd" --listen-peer-urls http://127.0.0.1:0 \
    --listen-client-urls "https://127.0.0.1:$etcd_port" --advertise-client-urls "https://127.0.0.1:$etcd_port" \
    --cert-file "$tls/cert.pem" --key-file "$tls/key.pem"
}

# lock_over_tls PROJECT URI...
lock_over_tls() {
  echo "== Locks over TLS, $1"
  expect "^Locks taken: $(($# - 1))" "$java" "${short_jvm[@]}" -Djava.net.preferIPv4Stack=true \
    -Djavax.net.ssl.trustStore="$tls/trusted.p12" -Djavax.net.ssl.trustStorePassword=changeit \
    -Dzookeeper.client.secure=true -Dzookeeper.clientCnxnSocket=org.apache.zookeeper.ClientCnxnSocketNetty \
    -cp "$tls/classes:$(class_path_of "$1")" TakeLocks "${@:2}"
}

# Beside paddock-etcd, Lettuce and ZooKeeper run on its version of Netty.
lock_on_all_stores() { # PROJECT
  lock_over_tls "$1" "$redis_tls" "$etcd_tls" "$zookeeper_tls"
}

check_tls() {
  mkdir "$tls"
  build_examples spring-boot.version -pl lettuce-only,jedis-only,etcd-only,zookeeper-only,zookeeper-server,etcd-last
  "${java}c" -J-XX:TieredStopAtLevel=1 -proc:none -d "$tls/classes" -cp "$(class_path_of lettuce-only)" \
    tests/consumer/TakeLocks.java
  create_certificate
  start_tls_servers
  lock_over_tls lettuce-only "$redis_tls" "$redlock_tls"
  lock_over_tls jedis-only "$redis_tls"
  lock_over_tls etcd-only "$etcd_tls"
  lock_over_tls zookeeper-only "$zookeeper_tls"
  lock_on_all_stores etcd-last
}

# Follows check_tls. Maven prefers paddock-etcd's path to HTTP/3 to Reactor Netty's, so an exclusion
# there would also remove the native library from an application that uses it.
check_quic() {
  class_path_of etcd-only | grep -qF netty-codec-native-quic ||
    fail "paddock-etcd removes Netty's native QUIC library"
}
