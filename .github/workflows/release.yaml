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
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - name: Check that the tag names this version
        run: |
          version=$(python3 -c 'import xml.etree.ElementTree as xml; print(xml.parse("pom.xml").findtext("{*}version"))')
          if [ "$GITHUB_REF_NAME" != "v$version" ]; then
            echo "::error::The tag is $GITHUB_REF_NAME, but pom.xml has version $version. Correct the tag or the version."
            exit 1
          fi
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: "17"
      - name: Install podman and the ARM emulator
        run: sudo apt-get update && sudo apt-get install -y podman qemu-user-static
      - name: Test
        run: ./mvnw -B verify
      - name: Build
        run: packaging/release amd64 arm64
      - name: Create the draft
        env:
          GH_TOKEN: ${{ github.token }}
        run: gh release create "$GITHUB_REF_NAME" --draft --verify-tag --notes "See CHANGELOG.md." target/release/*
