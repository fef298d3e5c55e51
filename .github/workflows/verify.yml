# SPDX-License-Identifier: Apache-2.0
name: verify

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  verify:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    container:
      # The scripts install the servers from Debian's packages, as root.
      image: debian:12
      # --init reaps the servers that tests kill. The rest allows mounting /proc in RabbitMQ 4's chroot.
      options: --init --cap-add SYS_ADMIN --security-opt apparmor=unconfined
    env:
      LANG: C.UTF-8
    steps:
      - name: Install Git
        run: |
          apt-get -q update
          apt-get -q install -y --no-install-recommends ca-certificates git
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # scripts/released builds earlier commits
      - run: ./verify
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: test-reports
          path: |
            target/verify.log
            **/target/*-reports/*.txt
