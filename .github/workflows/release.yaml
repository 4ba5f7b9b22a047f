# Attaches the files of packaging/release to a draft release. Publishing it is a manual step.
name: Release
on:
  push:
    tags: ["v*"]
permissions:
  contents: write
jobs:
  release:
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/setup-java@v4
        with:
          distribution: temurin
          java-version: "17"
      - name: Install podman and the ARM emulator
        run: sudo apt-get update && sudo apt-get install -y podman qemu-user-static
      - name: Test
        run: ./mvnw -B verify
      - name: Build
        run: packaging/release amd64 arm64
      - name: Check that the tag names this version
        run: test -f "target/release/mqtt-dq-${GITHUB_REF_NAME#v}.jar"
      - name: Create the draft
        env:
          GH_TOKEN: ${{ github.token }}
        run: gh release create "$GITHUB_REF_NAME" --draft --verify-tag --notes "See CHANGELOG.md." target/release/*
