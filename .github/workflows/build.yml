name: build

on:
  pull_request:
  push:
    branches: [main]
    tags: ["v*"]

permissions:
  contents: read

env:
  MAVEN_ARGS: --batch-mode

jobs:
  check:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # .ci/lint compares with an old commit.
          persist-credentials: false
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: "25"
          cache: maven
      - name: Install the linters
        run: |
          sudo apt-get update
          sudo apt-get install -y shellcheck
          pipx install mypy==2.3.0
          pipx install ruff==0.16.9
      - run: ./mvnw verify
      - run: .ci/selftest
        if: ${{ !cancelled() }}
      - run: .ci/lint
        if: ${{ !cancelled() }}

  packages:
    if: github.ref_type == 'tag'
    needs: check
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: "25"
      - run: packaging/build
      - name: Check that the tag names this version
        run: ls "target/dist/skep-${GITHUB_REF_NAME#v}.jar"
      - uses: actions/upload-artifact@v6
        with:
          name: packages
          path: target/dist
          if-no-files-found: error
