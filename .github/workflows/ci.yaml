name: CI
on:
  push:
    branches: ["**"]
  pull_request:
permissions:
  contents: read
concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: true
jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    strategy:
      fail-fast: false
      matrix:
        java: ["17", "25"]
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: ${{ matrix.java }}
          cache: maven
      - name: Install mosquitto, without which most end-to-end tests are skipped
        run: |
          sudo apt-get update && sudo apt-get install -y --no-install-recommends mosquitto mosquitto-clients
          sudo systemctl stop mosquitto
      - name: Test
        run: ./mvnw -B --no-transfer-progress verify
      - name: Run the slow unit tests and the simulation's scenarios
        run: ./mvnw -B --no-transfer-progress surefire:test -DexcludedGroups=system -Dgroups=ci
  lint:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: "17"
          cache: maven
      - uses: actions/setup-node@v5
        with:
          node-version: "20"
      - run: npm ci --prefix src/test/ui
      - run: .ci/lint
