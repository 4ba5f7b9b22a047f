# Attaches the files of packaging/release to a draft release. Publishing it is a manual step.
name: Release
on:
  push:
    tags: ["v*"]
permissions:
  contents: read
jobs:
  test:
    runs-on: ubuntu-24.04
    # .ci/run installs Debian packages as root, and creates namespaces and mounts.
    container:
      image: node:20-bookworm
      options: --privileged --init
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
          # The upgrade tests build earlier releases from the history.
          fetch-depth: 0
      - name: Check that the tag names this version
        run: |
          version=$(python3 -c 'import xml.etree.ElementTree as xml; print(xml.parse("pom.xml").findtext("{*}version"))')
          if [ "$GITHUB_REF_NAME" != "v$version" ]; then
            echo "::error::The tag is $GITHUB_REF_NAME, but pom.xml has version $version. Correct the tag or the version."
            exit 1
          fi
      - name: Install Java and Maven
        run: |
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
          apt-get update && apt-get install -y --no-install-recommends openjdk-17-jdk-headless maven
      - name: Check the build date
        run: packaging/check-build-date
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - name: Test
        run: .ci/run
  release:
    needs: test
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: "17"
      - name: Install podman, the ARM emulator and mosquitto
        run: sudo apt-get update && sudo apt-get install -y podman qemu-user-static mosquitto mosquitto-clients
      - name: Build
        run: packaging/release amd64 arm64
      - name: Forward a message through the native image
        run: .ci/check-image target/release/mqtt-dq-*-image-amd64.tar
      - name: Create the draft
        env:
          GH_TOKEN: ${{ github.token }}
        run: gh release create "$GITHUB_REF_NAME" --draft --verify-tag --notes "See CHANGELOG.md." target/release/*
