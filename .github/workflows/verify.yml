# SPDX-License-Identifier: Apache-2.0
name: verify

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 2 * * 6"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  unit:
    runs-on: ubuntu-latest
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
          cache: maven
      - uses: stCarolas/setup-maven@v5
        with:
          maven-version: 3.10.3
      # Linting and the checks against the last release are part of the full check below.
      - run: mvn -B -ntp -T 2 package
      - if: failure()
        uses: actions/upload-artifact@v6
        with:
          name: test-reports-unit
          path: "**/target/*-reports/*.txt"

  verify:
    strategy:
      fail-fast: false
      matrix:
        # A change gets the full check. The schedule and a start by hand run each part of the long tier.
        part: >-
          ${{ fromJSON(contains(fromJSON('["push", "pull_request"]'), github.event_name) && '["full"]'
          || '["unit", "kafka", "rabbitmq", "rocketmq", "stores", "tools", "newest-rabbitmq", "mysql", "servers",
          "frameworks", "drills", "browser", "demos", "clients", "launchers", "windows", "install", "release"]') }}
    runs-on: ubuntu-latest
    timeout-minutes: ${{ matrix.part == 'full' && 90 || 300 }}
    container:
      # The scripts install the servers from Debian's packages, as root.
      image: debian:12
      # --init reaps the servers that tests kill. The rest allows mounting /proc in RabbitMQ 4's chroot.
      options: --init --cap-add SYS_ADMIN --security-opt apparmor=unconfined
    env:
      LANG: C.UTF-8
    steps:
      - name: Install Git, and what the actions below and a release need
        run: |
          apt-get -q update
          apt-get -q install -y --no-install-recommends ca-certificates git gnupg unzip
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # scripts/released builds the last release
      - name: Cache Maven's downloads
        uses: actions/cache@v5
        with:
          # Not ~, which is /github/home in a container: Java takes root's home from /etc/passwd.
          path: /root/.m2/repository
          key: maven-${{ matrix.part }}-${{ hashFiles('**/pom.xml') }}
          restore-keys: maven-${{ matrix.part }}-
      - name: Install micromamba, with which scripts/mongodb installs MongoDB
        uses: mamba-org/setup-micromamba@v3
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
      - uses: stCarolas/setup-maven@v5
        with:
          maven-version: 3.10.3
      - if: matrix.part == 'install' || matrix.part == 'release'
        uses: gradle/actions/setup-gradle@v5
        with:
          gradle-version: 9.3.1
      - if: matrix.part == 'full'
        run: .ci/run
      - if: matrix.part != 'full'
        run: ./verify --long ${{ matrix.part }}
      - if: failure()
        uses: actions/upload-artifact@v6
        with:
          name: test-reports-${{ matrix.part }}
          path: |
            target/verify.log
            **/target/*-reports/*.txt
