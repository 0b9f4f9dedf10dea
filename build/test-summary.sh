# shellcheck shell=bash
# Copyright The Paddock Authors
# SPDX-License-Identifier: Apache-2.0
#
# Prints the progress of build/test.sh, and collects and prints the summary that ends every run.

# Reads Maven's output, and prints a line for each module and every failure in full.
show_progress() { # [TESTED_MODULES]: a lane names only these, and not their dependencies
  local line name time failing=
  while IFS= read -r line; do
    line=${line//$'\e[0m'/}
    case $line in
      "[INFO] Building "*"["*/*"]")
        name=${line#"[INFO] Building "}
        name=${name%% *}
        printf -v time '  %2d:%02d' $((SECONDS / 60)) $((SECONDS % 60))
        if [ $# = 0 ]; then
          echo "$time  [${line##*[} $name"
        elif [[ $1, == *"$name",* ]]; then
          echo "$time  testing $name"
        fi
        failing=
        ;;
      # The compiler reports as warnings what then fails the build.
      "[WARNING] "*.java:* | "[WARNING] "*.kt:* | "[ERROR]"*)
        echo "$line"
        failing=yes
        ;;
      "[INFO]"* | "[WARNING]"*) failing= ;;
      # Stack traces and assertion messages have no prefix.
      *) [ -z "$failing" ] || echo "$line" ;;
    esac
  done
}

start_summary() { # FOLDER for the collected parts
  summary=$1
  touch "$summary"/{results,causes}
}

record_skip() { # WHAT REASON
  printf 'skipped\t%s: %s\n' "$1" "$2" >>"$summary/results"
}

record_tier() { # TAG: records the suites that have tests in a slower tier
  local each suite
  for each in $(tested_modules); do
    grep -rls "@Tag(\"$1\")" "$each/src/test" || true
  done | sed 's:.*/::; s/\..*//' | while read -r suite; do
    record_skip "$suite" "left to ./paddock test --$1, in whole or in part"
  done
}

record_failed_step() { # TITLE STEP_LOG: keeps Maven's first errors, or else the last lines
  printf 'step\t%s\n' "$1" >>"$summary/results"
  {
    echo "From the output of the step \"$1\":"
    { grep -m 4 '^\[ERROR\]' "$2" || tail -n 10 "$2"; } | sed 's/^/  /'
  } >>"$summary/causes"
}

all_steps_passed() {
  [ "$(count_results step)" = 0 ]
}

record_run() { # MAVEN_LOG: reads the test reports below the current folder, and fails if a test did
  local before
  before=$(count_results failed)
  find . -path '*/target/*-reports/TEST-*.xml' -exec awk '
    function attribute(name,    value) {
      if (!match($0, " " name "=\"[^\"]*")) return ""
      value = substr($0, RSTART + length(name) + 3, RLENGTH - length(name) - 3)
      gsub(/&apos;/, "\047", value); gsub(/&quot;/, "\"", value)
      return value
    }
    /^ *<testcase / {
      suite = attribute("classname"); sub(/.*\./, "", suite)
      test = attribute("name")
      print "test"
    }
    /^ *<(failure|error)[ >\/]/ {
      print "failed\t" suite "#" test
      message = attribute("message"); gsub(/&#10;|\t/, " ", message)
      if (message != "") print "message\t" suite ": " substr(message, 1, 300)
      module = FILENAME; sub(/\/target\/.*/, "", module); sub(/.*\/(paddock-)?/, "", module)
      class = suite; sub(/[^A-Za-z0-9_].*/, "", class)
      print "repeat\t./paddock test " class " --module " module
    }
    /^ *<skipped/ {
      reason = attribute("message")
      if (reason == "" && match($0, /Exception: /)) reason = substr($0, RSTART + RLENGTH)
      sub(/^(Assumption failed:|.* ==&gt;) /, "", reason)
      print "aborted\t" suite ": " (reason == "" ? "no reason given" : reason)
    }' {} + >>"$summary/results"
  # A test JVM that dies leaves no report.
  [ "$(count_results failed)" = "$before" ] &&
    ! grep -Eq '^\[ERROR\].*(There are test failures|There was a timeout|forked (VM|process))' "$1"
}

count_results() { # KIND
  grep -c "^$1" "$summary/results" || true
}

results() { # KINDS
  { grep -E "^($1)" "$summary/results" || true; } | cut -f 2 | sort -u
}

# Also writes PREFIX-skipped.log, and PREFIX-failed.log for .ci/run. The latter has the commands that
# repeat the failed tests, and their messages as comments.
print_summary() { # EXIT_STATUS PREFIX: fails unless the run passed
  local failed skipped time
  failed=$(count_results failed)
  skipped=$(count_results aborted)
  time="$((SECONDS / 60)) min $((SECONDS % 60)) s"
  results 'skipped|aborted' >"$2-skipped.log"
  { results repeat; results message | sed -n '1,10s/^/# /p'; } >"$2-failed.log"
  printf '\n== Summary\n'
  [ ! -s "$2-skipped.log" ] ||
    echo "Suites skipped or left to a slower tier: $(cut -d: -f1 "$2-skipped.log" | sort -u | grep -c .), listed in $2-skipped.log"
  cat "$summary/causes"
  if [ "$failed" != 0 ]; then
    echo "Failed (output is in the module's target/*-reports):"
    results failed | sed 's/^/  /'
    echo "To repeat them:"
    sed 's/^/  /' "$2-failed.log"
  fi
  echo "Full output: $2.log"
  echo "$(($(count_results test) - failed - skipped)) passed, $failed failed, $skipped skipped"
  if [ "$1" = 0 ] && all_steps_passed; then
    echo "Finished in $time."
  else
    echo "FAILED after $time$(results step | sed 's/.*/, in the step "&"/' | tr -d '\n')."
    return 1
  fi
}
