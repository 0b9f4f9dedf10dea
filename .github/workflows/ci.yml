name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "43 1 * * *" # The nightly run takes --full.
  workflow_dispatch:
    inputs:
      coverage:
        description: Also build the coverage report
        type: boolean

permissions:
  contents: read

jobs:
  plan:
    runs-on: ubuntu-latest
    timeout-minutes: 5
    outputs:
      steps: ${{ github.event_name == 'schedule' && '["full"]' || steps.list.outputs.steps }}
    steps:
      - uses: actions/checkout@v7
      - id: list
        shell: bash # Turns on pipefail.
        run: |
          steps=$(.ci/run --jobs | jq --raw-input --null-input --compact-output '[inputs]')
          echo "steps=$steps" >> "$GITHUB_OUTPUT"

  test:
    name: ${{ matrix.step }}
    needs: plan
    strategy:
      fail-fast: false
      matrix:
        step: ${{ fromJSON(needs.plan.outputs.steps) }}
    runs-on: ubuntu-latest
    timeout-minutes: ${{ matrix.step == 'full' && 300 || 60 }}
    container:
      # Debian 12 with git and Node.js. The steps add the JDK, Maven and micromamba, and
      # .ci/run installs the rest.
      image: node:26-bookworm
      options: --init --shm-size=1g
    env:
      LANG: C.UTF-8
      COVERAGE: ${{ inputs.coverage && matrix.step == 'quick' }}
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # The compatibility checks take the last release from history.
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      # Maven uses the account's home directory, which in a container job is not $HOME.
      - id: account
        run: echo "home=$(getent passwd "$(id -u)" | cut -d':' -f6)" >> "$GITHUB_OUTPUT"
      # Each step downloads other libraries, and a saved cache cannot grow.
      - uses: actions/cache@v6
        with:
          path: |
            ${{ steps.account.outputs.home }}/.m2/repository
            ~/.cache/paddock-build
          key: build-${{ matrix.step }}-${{ hashFiles('**/pom.xml', '.ci/common.sh', 'build/project.sh') }}
          restore-keys: build-${{ matrix.step }}-
      - uses: actions/cache@v6
        with:
          path: ~/.cache/paddock-test-servers
          key: servers-${{ matrix.step == 'full' && 'full' || 'gate' }}-${{ hashFiles('.ci/programs.sh', '.ci/other-servers') }}
      - uses: actions/setup-java@v6
        with:
          distribution: temurin
          java-version: 25
      - name: Put the wrapper's Maven on the PATH
        run: ./mvnw -B --version | sed -n 's|^Maven home. \(.*\)|\1/bin|p' >> "$GITHUB_PATH"
      # .ci/run needs micromamba to install MySQL, Redis 8.8, Valkey 9.1 and Gradle.
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - run: .ci/run ${{ matrix.step == 'full' && '--full' || format('--only {0}', matrix.step) }}
      - if: env.COVERAGE == 'true'
        run: build/coverage.sh
      - if: failure() || env.COVERAGE == 'true'
        uses: actions/upload-artifact@v7
        with:
          name: reports-${{ matrix.step }}
          path: |
            target/test-*.log
            **/target/*-reports
            */target/site/jacoco
