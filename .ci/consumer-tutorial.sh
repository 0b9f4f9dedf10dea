# Copyright The Paddock Authors
# SPDX-License-Identifier: Apache-2.0
#
# Follows docs/getting-started.md with the staged release. .ci/consumer sources this file.
# shellcheck shell=bash disable=SC2154

# Prints the tutorial's code blocks in the language $1.
tutorial_blocks() {
  sed -n "/^\`\`\`$1\$/,/^\`\`\`\$/{/^\`\`\`/!p;}" docs/getting-started.md
}

run_tutorial() {
  local blog=$work/tutorial first second port startup requests
  echo "== The tutorial"
  mkdir "$blog"
  cp -R examples/tutorial/src "$blog"
  tutorial_blocks xml | sed "s:<version>.*<:<version>$version<:" >"$blog/dependency"
  sed -e "/Add Paddock here/r $blog/dependency" \
    -e "s|</project>|<repositories><repository><id>staging</id><url>file://$work/staging</url></repository></repositories>&|" \
    examples/tutorial/pom.xml >"$blog/pom.xml"
  tutorial_blocks properties >>"$blog/src/main/resources/application.properties"
  maven -f "$blog/pom.xml" -Dmaven.repo.local="$work/repository" package

  redis-cli -p "$redis_port" flushall >/dev/null
  read -r first second _ < <("$java" "${short_jvm[@]}" tests/consumer/FreePorts.java)
  for port in "$first" "$second"; do
    # The tutorial's Redis timeout would make this check depend on the machine's speed.
    serve "blog-$port" 'Started BlogApplication' "$java" "${short_jvm[@]}" -jar "$blog/target/blog.jar" \
      --server.port="$port" --spring.data.redis.port="$redis_port" --spring.data.redis.timeout=1m
  done
  startup=$(tutorial_blocks text | grep '^Paddock protects')
  grep -qF -- "$startup" "$work/blog-$first.log" || fail "the tutorial's application did not log: $startup"
  requests=$(tutorial_blocks sh | grep -F /posts/42)
  expect '^ *40 Post 42, from query 1 ' env no_proxy=localhost bash -c "${requests/8081,8082/$first,$second}"
  expect '"calls" : 20,' curl -fsS --noproxy '*' "http://localhost:$first/actuator/paddock/posts"
}
