# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154 # ./verify sets $long and $verbose
# Sourced by ./verify: runs its stages, keeps their log, and reports their times and failures.

log=target/verify.log
steps=target/verify.steps
stage_start=target/verify.stage
mkdir -p target
: >"$log"
: >"$steps"
begun=$(git rev-parse HEAD 2>/dev/null || true)
now=
since=0
logged=0
stage_logged=0
running=
failures=
left_out=

step() {
  [ -z "$now" ] || printf '%5d s  %s\n' $((SECONDS - since)) "$now" >>"$steps"
  now=${1-}
  since=$SECONDS
  logged=$(wc -c <"$log")
  [ -z "$now" ] || printf '\n== %s (after %d s)\n' "$now" "$SECONDS"
}

# What this machine cannot run stands in the summary too.
skip() { echo "SKIPPED: $1" | tee -a "$steps"; }

# Notes what failed in the running stage, before a later one writes over its reports.
note_failures() {
  failures+=$(scripts/failures <(tail -c +$((stage_logged + 1)) "$log") "$stage_start" ${long:+--long} || true)$'\n'
  if [[ $running == "part "* ]]; then
    failures+=$'\n'"Again with the same servers and versions: ./verify ${long:+--long }${running#part }"$'\n'
  fi
}

# Runs a command. If it fails the run is red, but later stages still run.
stage() {
  local status
  step
  running=$*
  stage_logged=$logged
  touch "$stage_start"
  # Not "( … ) || …": there bash would ignore every failure inside.
  set +e
  (
    set -e
    trap step EXIT
    "$@"
  )
  status=$?
  set -e
  # Maven ends with 0 after a failed test if MAVEN_OPTS or a profile sets maven.test.failure.ignore.
  ! grep -aqE '<<< (FAILURE|ERROR)! -- in' <(tail -c +$((stage_logged + 1)) "$log") || status=1
  [ "$status" -eq 0 ] || note_failures
  running=
}

# Adds up the line with which Maven ends the tests of each module.
count_tests() {
  awk -F '[:,] ' '/^\[[A-Z]+\] Tests run: [0-9]+, Failures: [0-9]+, Errors: [0-9]+, Skipped: [0-9]+$/ {
    run += $2; failed += $4 + $6; skipped += $8
  } END { printf "Tests: %d passed, %d failed, %d skipped\n", run - failed - skipped, failed, skipped }' "$log"
}

# The last lines name what failed, also where a log was cut off before.
finish() {
  local status=$?
  step
  printf '\n'
  cat "$steps"
  [ -z "$running" ] || note_failures
  if [ "$status" -eq 0 ] && [ -z "$failures" ]; then
    printf '%5d s  in all: green\n' "$SECONDS"
  else
    printf '%s\nNot green after %d s. The whole output is in %s\n' "$failures" "$SECONDS" "$log"
    [ "$status" -ne 0 ] || status=1
  fi
  [ -z "$left_out" ] || echo "$left_out"
  count_tests
  exit "$status"
}
trap finish EXIT
trap 'exit 130' INT # or a run that was ended would look green
trap 'exit 143' TERM

# Of a command's output: each module as it starts, failures as they happen, and results.
progress() {
  local line module='^\[INFO\] Building (.*[^ ]) +[^ ]+ +(\[[0-9]+/[0-9]+\])$'
  local others='<<< (FAILURE|ERROR)! -- in|^\[INFO\] .* (FAILURE \[.*|SKIPPED)$|^(SKIPPED|RESULT|Passed)'
  { grep -aE --line-buffered "$module|$others" || true; } | while IFS= read -r line; do
    [[ ! $line =~ $module ]] || line="${BASH_REMATCH[2]} ${BASH_REMATCH[1]}"
    printf '%5d s  %s\n' "$SECONDS" "${line#'[INFO] '}"
  done
}

record() { if [ -n "$verbose" ]; then tee -a "$log"; else tee -a "$log" | progress; fi; }

# Maven is green when a filter matches nothing: each of these classes must have run a test in this step.
require_run() {
  local class
  for class in ${1//,/ }; do
    if ! grep -aq "Tests run: [1-9].* in .*[.]$class\b" <(tail -c +$((logged + 1)) "$log"); then
      echo "[ERROR] No test of $class ran. Check the name; a test of the long tier needs --long" | tee -a "$log"
      exit 1
    fi
  done
}

# What a contributor's machine may lack, CI must have.
skip_unless_ci() {
  [ -z "${CI-}" ] || { echo "[ERROR] CI may not skip this: $1" | tee -a "$log"; exit 1; }
  skip "$1"
}

# Writes the commit to this file if no stage has failed. Only a clean tree is what its commit says.
remember() {
  [ -z "$long" ] || ! grep -q '^SKIPPED' "$steps" || return 0
  if [ -z "$failures" ] && [ -n "$begun" ] && [ -z "$(git status --porcelain)" ] &&
    [ "$begun" = "$(git rev-parse HEAD)" ]; then
    echo "$begun" >"target/$1"
  fi
}
