# shellcheck shell=bash
# Copyright The Paddock Authors
# SPDX-License-Identifier: Apache-2.0
#
# Prints the progress of build/test.sh, and collects and prints the summary that ends every run.

show_progress() { # of Maven's output: a line for each module, and every failure in full
  local line name failing=
  while IFS= read -r line; do
    line=${line//$'\e[0m'/}
    case $line in
      "[INFO] Building "*"["*/*"]")
        name=${line#"[INFO] Building "}
        printf '  %2d:%02d  [%s %s\n' $((SECONDS / 60)) $((SECONDS % 60)) "${line##*[}" "${name%% *}"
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
  touch "$summary"/{times,results,tiers}
}

record_skip() { # WHAT REASON
  printf 'skipped\t%s: %s\n' "$1" "$2" >>"$summary/results"
}

record_tier() { # TAG REASON: lists the suites that have tests in a slower tier
  local each suites
  suites=$(for each in $(tested_modules); do
    grep -rls "@Tag(\"$1\")" "$each/src/test" || true
  done | sed 's:.*/::; s/\..*//' | sort -u | xargs)
  [ -z "$suites" ] || {
    echo "Left to ./paddock test --$1, in whole or in part ($2):"
    echo "$suites" | fold -s -w 98 | sed 's/^/  /'
  } >>"$summary/tiers"
}

record_run() { # TITLE MAVEN_LOG: reads the test reports below the current folder
  {
    echo "$1 (modules run in parallel):"
    sed -nE 's/^\[INFO\] (.* \.+ (SUCCESS|FAILURE|SKIPPED).*)/  \1/p' "$2"
  } >>"$summary/times"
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
    /^ *<(failure|error)[ >\/]/ { print "failed\t" suite "#" test }
    /^ *<skipped/ {
      reason = attribute("message")
      if (reason == "" && match($0, /Exception: /)) reason = substr($0, RSTART + RLENGTH)
      sub(/^(Assumption failed:|.* ==&gt;) /, "", reason)
      print "aborted\t" suite ": " (reason == "" ? "no reason given" : reason)
    }' {} + >>"$summary/results"
}

count_results() { # KIND
  grep -c "^$1" "$summary/results" || true
}

list_results() { # HEADING KINDS
  local lines
  lines=$(grep -E "^($2)" "$summary/results" | cut -f 2 | sort -u | sed 's/^/  /') || return 0
  printf '%s\n%s\n' "$1" "$lines"
}

show_cause() { # STEP_LOG: Maven's first errors, or else the last lines
  echo "No test failed. From the output of the last step:"
  { grep -m 4 '^\[ERROR\]' "$1" || tail -n 10 "$1"; } | sed 's/^/  /'
}

print_summary() { # EXIT_STATUS LOG_FILE LAST_STEP STEP_LOG: fails unless the run passed
  local failed skipped time
  failed=$(count_results failed)
  skipped=$(count_results aborted)
  time="$((SECONDS / 60)) min $((SECONDS % 60)) s"
  printf '\n== Summary\n'
  cat "$summary/times" "$summary/tiers"
  list_results "Skipped:" 'skipped|aborted'
  list_results "Failed (output is in the module's target/*-reports):" failed
  [ "$1" = 0 ] || [ "$failed" != 0 ] || show_cause "$4"
  echo "Full output: $2"
  echo "$(($(count_results test) - failed - skipped)) passed, $failed failed, $skipped skipped"
  if [ "$1" = 0 ] && [ "$failed" = 0 ]; then
    echo "Finished in $time."
  else
    echo "FAILED after $time, in the step \"$3\"."
    return 1
  fi
}
