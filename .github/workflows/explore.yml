name: Explore

on:
  schedule:
    - cron: "17 3 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  explore:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-java@v6
        with:
          distribution: temurin
          java-version: 25
          cache: maven
      - name: Put the wrapper's Maven on the PATH
        run: ./mvnw -B --version | sed -n 's|^Maven home. \(.*\)|\1/bin|p' >> "$GITHUB_PATH"
      - run: ./paddock explore --minutes 60
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: failure
          path: |
            target/explore.log
            paddock-spring-boot/target/schedules
            **/target/failsafe-reports
