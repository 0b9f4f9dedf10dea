#!/usr/bin/env bash
# Copyright The Paddock Authors
# SPDX-License-Identifier: Apache-2.0
#
# Usage: build/jitpack.sh [MAVEN_OPTION...]
#
# Installs the published modules for JitPack. It uses the wrapper, so that the build does not
# depend on JitPack's version of Maven.
set -euo pipefail
cd -- "$(dirname -- "${BASH_SOURCE[0]}")/.."
source build/project.sh

./mvnw -B -ntp -pl "paddock-bom,$(published_modules . | paste -sd, -)" -am -Papi-docs "${jars_only[@]}" "$@" install
