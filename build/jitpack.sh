#!/usr/bin/env bash
# Copyright The Paddock Authors
# SPDX-License-Identifier: Apache-2.0
#
# Usage: build/jitpack.sh [MAVEN_OPTION...]
#
# Installs the published modules for JitPack. It uses the wrapper, so that the build does not
# depend on JitPack's version of Maven. The POMs are flattened, because JitPack does not change the
# group in <dependencyManagement>: the modules' dependencies on each other would have no version.
set -euo pipefail
cd -- "$(dirname -- "${BASH_SOURCE[0]}")/.."
source build/project.sh

./mvnw -B -ntp -pl "paddock-bom,$(published_modules . | paste -sd, -)" -am -Papi-docs,flat-poms \
  "${jars_only[@]}" "$@" install
