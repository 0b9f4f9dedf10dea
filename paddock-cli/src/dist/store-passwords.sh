# Copyright The Paddock Authors
# SPDX-License-Identifier: Apache-2.0
#
# Every JVM prints the options that it takes from the environment. So the launchers source this file,
# which moves the passwords of the key store and the trust store to variables that the CLI reads.
# shellcheck shell=bash

hide_store_passwords() { # in the variable of this name
  local rest=${!1:-} kept='' option unquoted
  local first_option="^[[:space:]]*((\"[^\"]*\"|'[^']*'|[^[:space:]\"'])+)"
  [[ $rest = *StorePassword=* ]] || return 0
  while [[ $rest =~ $first_option ]]; do
    option=${BASH_REMATCH[1]}
    rest=${rest:${#BASH_REMATCH[0]}}
    unquoted=$(sed -E "s/\"([^\"]*)\"|'([^']*)'/\1\2/g" <<<"$option")
    case $unquoted in
      -Djavax.net.ssl.keyStorePassword=*) export PADDOCK_KEY_STORE_PASSWORD=${unquoted#*=} ;;
      -Djavax.net.ssl.trustStorePassword=*) export PADDOCK_TRUST_STORE_PASSWORD=${unquoted#*=} ;;
      *) kept+="$option " ;;
    esac
  done
  export "$1=$kept$rest"
}

# As in the JVM, a later variable overrides an earlier one.
hide_store_passwords JAVA_TOOL_OPTIONS
hide_store_passwords JDK_JAVA_OPTIONS
hide_store_passwords _JAVA_OPTIONS
