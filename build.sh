#!/usr/bin/env bash
# Builds, demonstrates and tests proxroll from a fresh clone on Debian 12 or 13.
#
#   ./build.sh              build proxroll_<version>_all.deb
#   ./build.sh repository   add the package to a signed apt repository; takes the ADDRESS of the web server that will serve it
#   ./build.sh publish      make a GitHub release with the built package and its checksum; takes the TAG, and needs gh
#   ./build.sh demo         watch a complete rolling run on the built-in simulated cluster
#   ./build.sh test         lint, types, all golden logs and the fast test files: run it for each change
#   ./build.sh test slow    the other test files, saved seeds, old journals, the package and the lab: run it before a merge
#   ./build.sh test all     both unsampled, a simulated year and more lab proofs: run it for a release; it continues where it stopped
#   ./build.sh test failed  what did not pass in the last of these
#   ./build.sh explore      try fresh seeds and fault points, and save each failure as a scenario; a COUNT may follow
#   ./build.sh lab          every lab proof: booted hosts with real apt, ssh, systemd and reboots (needs root)
#   ./build.sh lab changed  only the further proofs whose source has changed since the previous release
#
# As root, missing programs are installed. Otherwise they are listed, and the script exits with 2.
set -euo pipefail
cd "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")"
export LC_ALL=C.UTF-8
# These tell test/runner/checkpoint what has passed before, so they must not come from an outer run.
unset PROXROLL_TESTED_CODE PROXROLL_PASSED_PARTS

logs=build/logs
version=$(sed -n '1s/^[^(]*(\([^)]*\)).*/\1/p' debian/changelog)
deb=proxroll_${version}_all.deb

# The exit status of timeout(1) when the time is up.
timed_out=124

print_line() { printf '%s\n' "$*"; }
format_duration() { printf '%dm%02ds' "$(($1 / 60))" "$(($1 % 60))"; }

# Installs or lists the packages of missing programs. Each argument has the form PROGRAM=PACKAGE.
require_programs() {
  local missing=() program package
  for pair in "$@"; do
    program=${pair%%=*} package=${pair#*=}
    PATH=$PATH:/usr/sbin:/sbin command -v "$program" >/dev/null || missing+=("$package")
  done
  if ((${#missing[@]} > 0)); then
    if ((EUID != 0)); then
      print_line "missing on this machine: ${missing[*]}" >&2
      print_line "as root: apt-get update && apt-get install --no-install-recommends ${missing[*]}" >&2
      exit 2
    fi
    print_line "installing ${missing[*]}"
    run_logged apt install_packages "${missing[@]}" || exit 2
  fi
  if ! node -e 'const [major, minor] = process.versions.node.split(".").map(Number); process.exit(major > 18 || (major === 18 && minor >= 19) ? 0 : 1)'; then
    print_line "Node.js $(node --version) is too old: 18.19 or newer is needed" >&2
    exit 2
  fi
}

install_packages() {
  # The tests only need the programs, so their services must not start now or at the next boot.
  local policy=/usr/sbin/policy-rc.d made='' status=0
  export DEBIAN_FRONTEND=noninteractive
  if [[ ! -e $policy ]]; then
    made=$policy
    printf '#!/bin/sh\nexit 101\n' >"$policy" && chmod 755 "$policy"
  fi
  { apt-get -q -o DPkg::Lock::Timeout=300 update &&
    apt-get -q -y -o DPkg::Lock::Timeout=300 install --no-install-recommends "$@"; } || status=$?
  [[ -z $made ]] || rm -f "$made"
  for package in "$@"; do
    case $package in
      prometheus*) systemctl disable "$package.service" || true ;;
      openssh-server) systemctl disable ssh.service || true ;;
    esac
  done
  return "$status"
}

node_programs=(node=nodejs npm=npm)
package_programs=("${node_programs[@]}" dpkg-buildpackage=dpkg-dev dh=debhelper)
quick_programs=("${node_programs[@]}" openssl=openssl jq=jq curl=curl git=git)
# The tests use chromium for the report, tmux for the live view and zsh for its completion script.
test_programs=("${package_programs[@]}" lintian=lintian chromium=chromium tmux=tmux zsh=zsh busybox=busybox gpg=gpg gpg-agent=gpg-agent apt-ftparchive=apt-utils
  openssl=openssl jq=jq curl=curl git=git visudo=sudo sshd=openssh-server promtool=prometheus prometheus-node-exporter=prometheus-node-exporter)
signing_programs=(gpg=gpg gpg-agent=gpg-agent)
repository_programs=("${package_programs[@]}" "${signing_programs[@]}" apt-ftparchive=apt-utils)
lab_programs=("${package_programs[@]}" "${signing_programs[@]}" ip=iproute2 ssh=openssh-client unshare=util-linux git=git cc=build-essential)

# Runs a command or function with its output in build/logs/<name>.log, and shows the end of it when it fails.
# bash ignores `set -e` in anything called this way, so the functions below chain their commands with &&.
run_logged() {
  local name=$1 status=0
  shift
  mkdir -p "$logs"
  (export NO_COLOR=1 && "$@") >"$logs/$name.log" 2>&1 </dev/null || status=$?
  if ((status != 0)); then
    print_line "$name failed (exit $status); the end of $logs/$name.log:" >&2
    tail -n 60 "$logs/$name.log" | sed 's/^/  | /' >&2
  fi
  return "$status"
}

# Installs the locked dependencies without their install scripts. None is needed, and ssh2's would look for a compiler.
install_dependencies() {
  local now
  now=$(sha256sum package-lock.json | cut -d ' ' -f 1)
  if [[ ! -d node_modules || $(cat build/libraries 2>/dev/null) != "$now" ]]; then
    print_line 'fetching the libraries of package-lock.json'
    run_logged npm npm ci --ignore-scripts --no-audit --no-fund || exit 1
    printf '%s' "$now" >build/libraries
  fi
}

# Copies what the packages are built from to the new folder $1.
copy_sources_to() {
  local tree=$1
  mkdir -p "$tree" &&
    cp -r --preserve=mode,links CHANGELOG.md LICENSE README.md SECURITY.md TESTING.md debian docgen docs esbuild.config.mjs etc package.json share sim src systemd tsconfig.json "$tree" &&
    ln -s "$PWD/node_modules" "$tree/node_modules"
}

# Builds the package in a copy of the tree under $1, so that nothing but the package is left behind here.
build_package_in() {
  local tree=$1/proxroll-$version
  rm -rf "$1" && copy_sources_to "$tree" &&
    # -d skips the dependency check, which was done above. Node.js may not have been installed through dpkg.
    (cd "$tree" && dpkg-buildpackage -us -uc -b -d)
}

package() {
  build_package_in build/package &&
    cp "build/package/$deb" "$deb"
}

# $1 is `all` for a release.
check_package() {
  package &&
    lintian --allow-root --fail-on error,warning "build/package/proxroll_${version}_"*.changes &&
    { [[ $1 != all ]] || check_reproducible; } &&
    check_npm_package
}

# Builds the package again with a different path, umask, time zone and locale.
check_reproducible() {
  (umask 027 && export TZ=Asia/Tokyo LC_ALL=C && build_package_in build/once/more) &&
    cmp "build/package/$deb" "build/once/more/$deb" &&
    print_line 'built twice, byte for byte the same'
}

# Installs the tarball of `npm pack` into a temporary prefix and tests it there. The empty cache shows that it needs no other package.
check_npm_package() {
  local folder status=0
  folder=$(mktemp -d)
  # Packing edits package.json for a moment, and the tests that run meanwhile read that file.
  copy_sources_to "$folder/source" && cp npm-*.mjs "$folder/source" &&
    (cd "$folder/source" && npm pack --pack-destination "$folder") &&
    npm install --global --offline --cache "$folder/cache" --prefix "$folder" "$folder"/proxroll-*.tgz &&
    node --import ./test/plain.mjs test/package/built-packages.ts "$folder" "$deb" || status=$?
  rm -rf "$folder"
  return "$status"
}

publish_release() {
  if [[ $1 != "v$version" ]]; then
    print_line "debian/changelog has the version $version, so the tag must be v$version, not '$1'" >&2
    exit 2
  elif [[ ! -f $deb ]]; then
    print_line "$deb does not exist; build it with: ./build.sh" >&2
    exit 2
  fi
  sha256sum "$deb" >"$deb.sha256"
  awk -v version="$version" '$1 == "##" { wanted = $2 == version; next } wanted' CHANGELOG.md |
    gh release create "$1" "$deb" "$deb.sha256" --verify-tag --title "proxroll $version" --notes-file -
}

check_types() { npm run --silent types; }

check_style() {
  local status=0
  node_modules/.bin/oxlint || status=1
  node_modules/.bin/oxfmt --check || status=1
  if command -v shellcheck >/dev/null; then shellcheck build.sh debian/make-{,release-}repository .ci/run share/{after-service,arm-wake-timer,report-failure,*-web-*} test/runner/checkpoint || status=1; fi
  if command -v actionlint >/dev/null; then actionlint .github/workflows/*.yml || status=1; fi
  return "$status"
}

# $1 selects which part of the longest randomized tests to run (see test/runner/test-sampling.ts), and $2 is the timeout in seconds.
# Further arguments select the test files.
unit_tests() {
  local begin=$SECONDS status=0
  # The timeout reports a hanging test before it uses up the time of the whole job.
  PROXROLL_TEST_PART=$1 timeout --kill-after=1m "$2" node test/all.mjs "${@:3}" &
  # timeout has its own process group, so a signal to this phase does not reach it.
  trap 'kill "$!"' TERM
  wait "$!" || status=$?
  # 137 is also the status of a process that was killed for lack of memory.
  if ((status == timed_out || (status == 137 && SECONDS - begin >= $2))); then
    print_line "The tests were stopped by their timeout of $(format_duration "$2"). A test hangs, or this machine is too slow."
    print_line 'To allow more time, set PROXROLL_TEST_TIMEOUT to a number of seconds.'
    return "$timed_out"
  fi
  return "$status"
}

# A release's seed comes from its version, so that a failure stays until it is fixed.
release_seed() { awk -F '[^0-9]+' '{ printf "%d", 1e9 + $1 * 1e7 + $2 * 1e5 + $3 * 1e3 }' <<<"$version"; }

# Says so and succeeds if the part $1 has passed before.
skip_passed() { test/runner/checkpoint has "$1" && print_line "skipped, passed before: $1"; }

# Runs the part $1, whose command follows, unless it has passed before.
run_part() { skip_passed "$1" || { "${@:2}" && test/runner/checkpoint record "$1"; }; }

# The lab must install the present code, so the package is built even if its checks have passed.
test_package() {
  if skip_passed package; then test/runner/checkpoint has lab || package; else run_part package check_package "$1"; fi
}

run_tool() { node --import ./test/plain.mjs "test/tools/$1.ts" "${@:2}"; }

year_sites=(single-node home-cluster office unconfigured stock-zfs)
# A year takes up to twenty minutes of CPU, so each minor version takes the next site. The benchmarks run them all.
test_year() {
  local site=${year_sites[$(cut -d . -f 2 <<<"$version") % ${#year_sites[@]}]}
  run_part "year on $site" run_tool year "$site"
}

lab() { node --import ./test/plain.mjs lab/index.ts "$1" "$deb" --seed "$seed"; }

results=()
failed_phases=()
progress_seconds=30

# Runs a phase and saves its duration and outcome for `collect_result`.
run_timed() {
  local name=$1 begin=$EPOCHREALTIME status=0 outcome
  shift
  mkdir -p "$logs"
  : >"$logs/$name.result"
  run_logged "$name" "$@" || status=$?
  case $status in
    0) outcome=ok ;;
    "$timed_out") outcome='FAILED: ended by its timeout' ;;
    *) outcome=FAILED ;;
  esac
  printf '%s %s' "$(awk -v from="$begin" -v to="$EPOCHREALTIME" 'BEGIN { printf "%.1f", to - from }')" "$outcome" >"$logs/$name.result"
  # The lab's log is printed in full.
  [[ $name == lab ]] || sed -n '/^skipped, passed before: /p' "$logs/$name.log"
  print_line "$name $outcome after $(format_duration "$((EPOCHSECONDS - ${begin%.*}))")"
}

# Counts the lines of single tests, because the test runner prints its totals only at the end.
count_test_lines() { grep -aE "^ *$1 " "$logs/tests.log" | grep -acv ' end of test/' || true; }

# Prints one line about the phases that are running. Their result files are still empty.
print_progress() {
  local file name line=''
  for file in "$logs"/*.result; do
    [[ -f $file && ! -s $file ]] || continue
    name=$(basename "$file" .result)
    line+="${line:+, }$name"
    [[ $name != tests || ! -f $logs/tests.log ]] || line+=" ($(count_test_lines ✔) passed, $(count_test_lines ✖) failed so far)"
  done
  [[ -z $line ]] || print_line "  $(format_duration "$SECONDS") running: $line"
}

report_progress() {
  while sleep "$progress_seconds"; do print_progress; done
}

collect_result() {
  local name=$1 seconds outcome
  read -r seconds outcome <"$logs/$name.result" || true
  [[ ${outcome:=FAILED} == ok ]] || failed_phases+=("$name")
  results+=("$(printf '%-8s %8s s  %s' "$name" "${seconds:--}" "$outcome")")
}

phase() {
  start_phase "$@"
  wait_for_phase "$1"
}

# Phases run in their own process groups, so that they can be stopped when this script exits.
declare -A background_pids=()
start_phase() {
  print_line "$1 ..."
  start_in_background "$1" run_timed "$@"
}
start_in_background() {
  set -m
  run_until_script_ends "${@:2}" &
  set +m
  background_pids[$1]=$!
}
# After SIGKILL no trap stops a phase. It would then run beside the next start and write to the same logs, so it stops itself.
run_until_script_ends() {
  local group=$BASHPID
  {
    while kill -0 $$ && kill -0 "$group"; do sleep 1; done
    kill -0 $$ || kill -- "-$group"
  } &>/dev/null &
  "$@"
}
stop_background_phases() {
  local pid
  for pid in "${background_pids[@]}"; do
    ! kill -- "-$pid" 2>/dev/null || wait "$pid" || true
  done
  background_pids=()
}
trap stop_background_phases EXIT

wait_for_phase() {
  wait "${background_pids[$1]}" || true
  unset "background_pids[$1]"
  collect_result "$1"
}

skip_phase() {
  results+=("$(printf '%-8s %8s    %s' "$1" - "left out: $2")")
  print_line "$1 left out: $2"
}

# Adds up what Node's test runner counted, in the logs that carry such counts.
sum_test_counts() {
  find "$logs" '(' -name tests.log -o -name lab.log ')' -exec sed -nE "s/^(ℹ|#) $1 ([0-9]+)\$/\2/p" {} + | awk '{ sum += $1 } END { print sum + 0 }'
}

# Repeats the names of the failed tests at the end of the output, where they are easy to find.
print_failed_tests() {
  find "$logs" -name tests.log -exec sed -nE '/failing tests:/,$ { /failing tests:/d; s/^✖ /  failed: /p }' {} +
  find "$logs" -name lab.log -exec sed -nE 's/^  FAILED  /  failed: /p' {} + | cut -b -810
}

# Sets `tests_timeout`, for which $2 is the default, and starts to report the progress of the tier $1.
begin_testing() {
  tests_timeout=${PROXROLL_TEST_TIMEOUT:-$2}
  if [[ ! $tests_timeout =~ ^[1-9][0-9]{0,6}$ ]]; then
    print_line "PROXROLL_TEST_TIMEOUT must be a number of seconds, not $tests_timeout" >&2
    exit 2
  fi
  # Two runs would overwrite each other's logs. The phases inherit the lock, so it lasts until those of a killed run have stopped.
  mkdir -p "$logs"
  if ((EUID != 0)) && [[ -n $(find "$logs/.." -maxdepth 2 -user root ! -writable -print -quit) ]]; then
    print_line "a run as root has left files in build; as root: chown -R $EUID $(printf %q "$PWD/build")" >&2
    exit 2
  fi
  exec 9>"$logs/lock"
  flock --nonblock 9 || { print_line 'waiting for another run of the tests in this folder' && flock 9; }
  rm -f "$logs"/*.{log,result}
  PROXROLL_PASSED_PARTS=$(realpath "$logs/passed")
  export PROXROLL_PASSED_PARTS
  $is_repeat || : >"$PROXROLL_PASSED_PARTS"
  print_line "$1 $EUID" >"$logs/tier"
  print_line "the output of each phase is in $logs"
  start_in_background progress report_progress
}

begin_checkpoints() {
  if [[ ! -e .git ]]; then
    print_line 'this is no git checkout, so an interrupted run cannot be continued'
    return
  fi
  PROXROLL_TESTED_CODE=$(test/runner/checkpoint begin)
  export PROXROLL_TESTED_CODE
  print_line 'each part that passes is recorded in build/passed, and skipped until its code changes; the totals count only this sitting'
}

test_quick() {
  begin_testing quick 2400
  start_phase lint run_part lint check_style
  start_phase types run_part types check_types
  start_phase tests run_part tests unit_tests 1/6 "$tests_timeout" --quick
  wait_for_phase lint
  wait_for_phase types
  wait_for_phase tests
  end_testing
}

test_slow() {
  local seed=1
  begin_testing slow 4200
  # The test files take longest and need no package, so they start first.
  start_phase tests run_part tests unit_tests 1/6 "$tests_timeout" --slow
  phase package test_package slow
  start_lab prove
  wait_for_phase tests
  wait_for_lab
  end_testing
}

test_all() {
  local seed
  seed=$(release_seed)
  begin_testing all 21600
  $is_repeat || begin_checkpoints
  start_phase lint run_part lint check_style
  start_phase tests unit_tests 1/1 "$tests_timeout"
  phase package test_package all
  start_lab prove-release
  phase types run_part types check_types
  phase year test_year
  wait_for_phase tests
  wait_for_phase lint
  wait_for_lab
  end_testing
}

# Starts the lab's command $1 in the background, because its hosts are mostly idle.
start_lab() {
  if ((EUID != 0)); then
    if [[ ${CI:-} == true ]]; then
      skip_phase lab 'it boots hosts and needs root; under CI=true that is a failure'
      failed_phases+=(lab)
    else
      skip_phase lab 'it boots hosts and needs root'
    fi
  elif [[ " ${failed_phases[*]} " == *' package '* ]]; then
    skip_phase lab 'there is no package to install'
  else
    start_phase lab run_part lab lab "$1"
  fi
}

wait_for_lab() {
  [[ -n ${background_pids[lab]:-} ]] || return 0
  # On a busy machine, the phase may not have opened its log yet.
  touch "$logs/lab.log"
  tail -n +1 -f --pid="${background_pids[lab]}" "$logs/lab.log"
  wait_for_phase lab
}

# `test failed` runs the last tier again, and skips whatever has passed in it.
is_repeat=false

# Installs what the tier $1 needs, and runs it.
run_tier() {
  if [[ $1 == quick ]]; then
    require_programs "${quick_programs[@]}"
  elif ((EUID == 0)); then
    require_programs "${test_programs[@]}" "${lab_programs[@]}"
  else
    require_programs "${test_programs[@]}"
  fi
  install_dependencies
  "test_$1"
}

repeat_failed() {
  if [[ ! -s $logs/tier ]]; then
    print_line 'no tests have run in this folder yet; start with: ./build.sh test' >&2
    exit 2
  fi
  local tier user
  read -r tier user <"$logs/tier"
  # Some tests skip without root, so another user's passes do not count.
  ((user != EUID)) || is_repeat=true
  print_line "the last run was of the tier \"$tier\""
  run_tier "$tier"
}

# Prints the result of each phase and the totals, and fails if a phase did.
end_testing() {
  stop_background_phases
  local passed failed
  passed=$(sum_test_counts pass)
  # A phase that counts no tests, or broke before it could, is one failure.
  failed=$(sum_test_counts fail)
  for name in "${failed_phases[@]}"; do
    [[ $name == tests && $(sum_test_counts fail) -gt 0 ]] || failed=$((failed + 1))
  done
  print_line ''
  printf '  %s\n' "${results[@]}"
  print_line ''
  [[ ! -f $logs/package.result || ! -f $deb ]] || print_line "$deb: $(stat -c %s "$deb") bytes"
  sed -n '/^stale durations: /p' "$logs/tests.log"
  print_failed_tests
  if grep -q timeout "$logs/tests.result"; then
    print_line "the tests ended by their timeout of $(format_duration "$tests_timeout"), after $(count_test_lines ✔) had passed; the totals are incomplete"
  fi
  [[ -z ${PROXROLL_TESTED_CODE:-} || ${#failed_phases[@]} -gt 0 ]] || print_line 'every phase marked ok has passed completely for this code; in this sitting:'
  ! $is_repeat || print_line 'only what had not passed was repeated:'
  print_line "$passed passed, $failed failed"
  ((${#failed_phases[@]} > 0)) || return 0
  print_line 'to repeat only what has failed:'
  print_line '    ./build.sh test failed'
  return 1
}

usage() { sed -n '2,/^set /s/^# \{0,1\}//p' build.sh; }
exit_with_usage() {
  usage >&2
  exit 2
}

# test/runner/build-script.test.ts loads the functions without running a command.
[[ ${BASH_SOURCE[0]} == "$0" ]] || return 0

case ${1:-package} in
  package)
    require_programs "${package_programs[@]}"
    install_dependencies
    run_logged package package || exit 1
    print_line "$deb: $(stat -c %s "$deb") bytes"
    ;;
  repository)
    require_programs "${repository_programs[@]}"
    install_dependencies
    run_logged package package || exit 1
    debian/make-repository repository "${2:-}" "$deb"
    ;;
  publish) publish_release "${2:-}" ;;
  demo)
    shift
    require_programs "${node_programs[@]}"
    install_dependencies
    run_logged bundle node esbuild.config.mjs || exit 1
    exec node dist/proxroll.mjs demo "$@"
    ;;
  test)
    case ${*:2} in
      '') run_tier quick ;;
      slow | all) run_tier "$2" ;;
      failed) repeat_failed ;;
      *) exit_with_usage ;;
    esac
    ;;
  explore)
    require_programs "${node_programs[@]}"
    install_dependencies
    exec node --import ./test/plain.mjs test/tools/explore.ts "${@:2}"
    ;;
  lab)
    case ${*:2} in
      '') lab_command=prove-all ;;
      changed) lab_command=prove-changed ;;
      *) exit_with_usage ;;
    esac
    if ((EUID != 0)); then
      print_line 'the lab boots hosts and needs root' >&2
      exit 2
    fi
    require_programs "${lab_programs[@]}"
    install_dependencies
    run_logged package package || exit 1
    seed=$(release_seed)
    lab "$lab_command"
    ;;
  help | -h | --help) usage ;;
  *) exit_with_usage ;;
esac
