# Copyright The Paddock Authors
# SPDX-License-Identifier: Apache-2.0
#
# Runs the README's quickstart on the class paths in tests/frameworks. .ci/consumer sources this file.
# shellcheck shell=bash disable=SC2154

frameworks=$work/frameworks

# build_frameworks MAVEN_ARGUMENT...
build_frameworks() {
  [ -d "$frameworks" ] || cp -R tests/frameworks "$frameworks"
  maven -f "$frameworks/pom.xml" -Dmaven.repo.local="$work/repository" -Dstaging="file://$work/staging" \
    -Dpaddock.version="$version" "$@"
}

libraries_of() { # PROJECT
  cat -- "$frameworks/$1/target/class-path"
}

# compile_quickstart SED_SCRIPT JAVAC_ARGUMENT...
compile_quickstart() {
  # The default timeouts would make this check depend on the machine's speed.
  local patient='.connectTimeout(Duration.ofMinutes(1)).commandTimeout(Duration.ofMinutes(1))'
  sed -e "s/^package .*/package blog;/; $1" \
    -e "s|connect(\"[^)]*)|newBuilder().store(\"redis://127.0.0.1:$redis_port\")$patient.build()|" \
    tests/consumer/src/test/java/plain/Quickstart.java >"$frameworks/Quickstart.java"
  "${java}c" -J-XX:TieredStopAtLevel=1 -proc:none -d "$frameworks/classes" "${@:2}" "$frameworks/Quickstart.java"
}

# quickstart JAVA_ARGUMENT...
quickstart() {
  redis-cli -p "$redis_port" flushall >/dev/null
  expect '^Post\[id=42, ' "$java" "${short_jvm[@]}" "$@"
  # The quickstart would print the post without Redis too.
  expect '^PDK1' redis-cli -p "$redis_port" get posts:42
}

quickstart_on() { # PROJECT
  local netty
  netty=$(libraries_of "$1" | grep -Eo '/io/netty/[^/]*/4\.[^/]*' | sed 's:.*/::' | sort -u | xargs)
  [[ $netty != *' '* ]] || fail "$1 mixes Netty versions: $netty"
  quickstart -cp "$frameworks/classes:$(libraries_of "$1")" blog.Quickstart
}

run_quickstarts() {
  local framework lettuce
  build_frameworks generate-sources
  compile_quickstart 's/jackson\.J/jackson2.J/; s/JacksonCodec/Jackson2Codec/' -cp "$(libraries_of no-framework)"
  for framework in dropwizard javalin ktor micronaut quarkus vertx; do
    echo "== The quickstart on the class path of $framework"
    quickstart_on "$framework"
  done
  echo "== The quickstart with Lettuce 7 on Netty 4.1"
  lettuce=$(libraries_of no-framework | tr : '\n' | grep -E 'lettuce-core|redis-authx' | paste -sd: -)
  expect 'Lettuce 7 needs Netty 4.2' bash -c '! "$@"' - \
    "$java" "${short_jvm[@]}" -cp "$frameworks/classes:$lettuce:$(libraries_of quarkus)" blog.Quickstart

  echo "== The quickstart with Jackson 3: on the module path, in frameworks, and on annotations 2.21"
  build_frameworks -Dcodec=paddock-jackson -pl no-framework,dropwizard,micronaut,quarkus generate-sources
  compile_quickstart '' -p "$(libraries_of no-framework)" "$frameworks/no-framework/src/main/java/module-info.java"
  quickstart -p "$frameworks/classes:$(libraries_of no-framework)" --add-modules ALL-MODULE-PATH -m blog/blog.Quickstart
  quickstart_on dropwizard
  quickstart_on micronaut
  expect 'with paddock-jackson2' bash -c '! "$@"' - \
    "$java" "${short_jvm[@]}" -cp "$frameworks/classes:$(libraries_of quarkus)" blog.Quickstart
}
