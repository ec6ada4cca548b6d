#!/usr/bin/env bash
# The one door: from a fresh clone on Debian 12 or 13 to the package, the demo and the proofs.
#
#   ./build.sh              make proxroll_<version>_all.deb
#   ./build.sh repository   put it into a signed apt repository; with the ADDRESS of the web server that will hold it
#   ./build.sh demo         a whole rolling run on the embedded simulated cluster, watched live
#   ./build.sh test         types, lint, unit and simulated tests, package, lab: what a change must pass
#   ./build.sh test all     the same with more worlds and places, and every proof of the lab: what a release must pass
#   ./build.sh lab          the lab alone: booted hosts with real apt, ssh, systemd and reboots (needs root)
#
# What is missing on the machine is installed when this runs as root, and otherwise named (exit 2).
set -euo pipefail
cd "$(dirname "$(readlink -f "$0")")"
export LC_ALL=C.UTF-8 NO_COLOR=1

logs=build/logs
version=$(sed -n '1s/^[^(]*(\([^)]*\)).*/\1/p' debian/changelog)
deb=proxroll_${version}_all.deb

say() { printf '%s\n' "$*"; }

# Packages for what is not there: pairs of a program and the package that brings it.
need() {
  local missing=() program package
  for pair in "$@"; do
    program=${pair%%=*} package=${pair#*=}
    PATH=$PATH:/usr/sbin:/sbin command -v "$program" >/dev/null || missing+=("$package")
  done
  if ((${#missing[@]} > 0)); then
    if ((EUID != 0)); then
      say "missing on this machine: ${missing[*]}" >&2
      say "as root: apt-get install --no-install-recommends ${missing[*]}" >&2
      exit 2
    fi
    say "installing ${missing[*]}"
    logged apt install_packages "${missing[@]}" || exit 2
  fi
  if ! node -e 'const [major, minor] = process.versions.node.split(".").map(Number); process.exit(major > 18 || (major === 18 && minor >= 19) ? 0 : 1)'; then
    say "Node.js $(node --version) is too old: 18.19 or newer is needed" >&2
    exit 2
  fi
}

install_packages() {
  # What a test needs as a program must not begin to listen as a service, now or at the next boot.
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

for_node=(node=nodejs npm=npm)
for_package=("${for_node[@]}" dpkg-buildpackage=dpkg-dev dh=debhelper lintian=lintian)
# A browser for the report, a terminal for the live view, the other shell for its completion.
for_tests=("${for_package[@]}" chromium=chromium tmux=tmux zsh=zsh
  openssl=openssl curl=curl visudo=sudo sshd=openssh-server promtool=prometheus prometheus-node-exporter=prometheus-node-exporter)
for_keys=(gpg=gpg gpg-agent=gpg-agent)
for_repository=("${for_package[@]}" "${for_keys[@]}" apt-ftparchive=apt-utils)
for_lab=("${for_package[@]}" "${for_keys[@]}" ip=iproute2 ssh=openssh-client unshare=util-linux)

# Runs a command or function with its output in build/logs/<name>.log, and shows the end of it when it fails.
# bash forgets `set -e` in whatever is called this way: the functions below chain their commands with && instead.
logged() {
  local name=$1 status=0
  shift
  mkdir -p "$logs"
  ("$@") >"$logs/$name.log" 2>&1 </dev/null || status=$?
  if ((status != 0)); then
    say "$name failed (exit $status); the end of $logs/$name.log:" >&2
    tail -n 60 "$logs/$name.log" | sed 's/^/  | /' >&2
  fi
  return "$status"
}

# The libraries of the lock file, without their install scripts: none is needed, and ssh2's would look for a compiler.
libraries() {
  local now
  now=$(sha256sum package-lock.json | cut -d ' ' -f 1)
  if [[ ! -d node_modules || $(cat build/libraries 2>/dev/null) != "$now" ]]; then
    say 'fetching the libraries of package-lock.json'
    logged npm npm ci --ignore-scripts --no-audit --no-fund || exit 1
    printf '%s' "$now" >build/libraries
  fi
}

# Builds the package in a copy of the tree under $1, so that nothing but the package is left behind here.
package_in() {
  local tree=$1/proxroll-$version
  rm -rf "$1" && mkdir -p "$tree" &&
    cp -r --preserve=mode,links CHANGELOG.md LICENSE README.md SECURITY.md debian docs esbuild.config.mjs etc package.json share sim src systemd tsconfig.json "$tree" &&
    ln -s "$PWD/node_modules" "$tree/node_modules" &&
    # -d: what the build needs was looked for above, and Node.js may have come from elsewhere than dpkg.
    (cd "$tree" && dpkg-buildpackage -us -uc -b -d)
}

package() {
  package_in build/package &&
    cp "build/package/$deb" "$deb"
}

check_package() {
  package &&
    lintian --allow-root --fail-on error,warning "build/package/proxroll_${version}_"*.changes &&
    # Once more, elsewhere, as somebody else would have it.
    (umask 027 && export TZ=Asia/Tokyo LC_ALL=C && package_in build/once/more) &&
    cmp "build/package/$deb" "build/once/more/$deb" &&
    say 'built twice, byte for byte the same'
}

check_types() { node_modules/.bin/tsc --noEmit; }

check_style() {
  local status=0
  node_modules/.bin/oxlint || status=1
  node_modules/.bin/oxfmt --check || status=1
  if command -v shellcheck >/dev/null; then shellcheck build.sh debian/make-repository .ci/run || status=1; fi
  return "$status"
}

# $1: which part of the longest series of chance, as test/test-sampling.ts reads it.
unit_tests() {
  # One that hangs must be told of, and not take the whole time that there is.
  PROXROLL_TEST_PART=$1 timeout --kill-after=1m 60m node test/all.mjs
}

# Each change tries worlds and places that no other has tried, and the same ones whenever the same files are tested again.
drawn() { printf '%d' "0x$(git rev-parse --short=7 'HEAD^{tree}' 2>/dev/null || echo 1)"; }
# Each in one process, beside the tests: to read the product anew for every core takes longer than it saves.
some_seeds() { node --import ./test/plain.mjs test/seeds.ts "$1" --from "$(drawn)" --share 1/1; }
# $1 places of every $2nd scenario, and of the others at other changes.
some_of_the_sweep() {
  local names=()
  (($2 == 1)) || mapfile -t names < <(printf '%s\n' test/scenarios/* | awk -F / -v of="$2" -v mine="$(($(drawn) % $2))" 'NR % of == mine { print $3 }')
  node --import ./test/plain.mjs test/sweep.ts --sample "$1" --seed "$(drawn)" --share 1/1 "${names[@]}"
}

lab() { node --import ./test/plain.mjs lab/index.ts "$1" "$deb" --seed "$(drawn)"; }

results=()
failed_phases=()

# Runs a phase and notes what became of it, for `over`.
timed() {
  local name=$1 begin=$EPOCHREALTIME outcome=ok
  shift
  logged "$name" "$@" || outcome=FAILED
  printf '%s %s' "$(awk -v from="$begin" -v to="$EPOCHREALTIME" 'BEGIN { printf "%.1f", to - from }')" "$outcome" >"$logs/$name.result"
}

over() {
  local name=$1 seconds outcome
  read -r seconds outcome <"$logs/$name.result" || true
  [[ ${outcome:=FAILED} == ok ]] || failed_phases+=("$name")
  results+=("$(printf '%-8s %8s s  %s' "$name" "${seconds:--}" "$outcome")")
}

phase() {
  say "$1 ..."
  timed "$@"
  over "$1"
}

# Begins a phase that goes on beside the next ones, in a process group of its own: it must end when this ends.
declare -A beside=()
begin() {
  say "$1 ..."
  mkdir -p "$logs"
  set -m
  timed "$@" &
  set +m
  beside[$1]=$!
}
end_beside() {
  local pid
  for pid in "${beside[@]}"; do
    ! kill -- "-$pid" 2>/dev/null || wait "$pid" || true
  done
}
trap end_beside EXIT

finish() {
  wait "${beside[$1]}" || true
  unset "beside[$1]"
  over "$1"
}

left_out() {
  results+=("$(printf '%-8s %8s    %s' "$1" - "left out: $2")")
  say "$1 left out: $2"
}

# Adds up what Node's test runner counted, in the logs that carry such counts.
counted() {
  find "$logs" '(' -name tests.log -o -name lab.log ')' -exec sed -nE "s/^(ℹ|#) $1 ([0-9]+)\$/\2/p" {} + | awk '{ sum += $1 } END { print sum + 0 }'
}

# What failed, by name, once more where nobody has to look for it.
failed_tests() {
  find "$logs" -name tests.log -exec sed -nE '/failing tests:/,$ { /failing tests:/d; s/^✖ /  failed: /p }' {} +
  find "$logs" -name lab.log -exec sed -nE 's/^  FAILED  (.{1,800}).*/  failed: \1/p' {} +
}

test_everything() {
  local seeds=30 part=$(($(drawn) % 3 + 1))/3 sweep=(1 4) proofs=prove
  if [[ $1 == all ]]; then seeds=400 part=1/1 sweep=(5 1) proofs=prove-all; fi
  rm -f "$logs"/*.{log,result}
  begin lint check_style
  phase package check_package
  if ((EUID != 0)); then
    if [[ ${CI:-} == true ]]; then
      left_out lab 'it boots hosts and needs root; under CI=true that is a failure'
      failed_phases+=(lab)
    else
      left_out lab 'it boots hosts and needs root'
    fi
  elif [[ " ${failed_phases[*]} " == *' package '* ]]; then
    left_out lab 'there is no package to install'
  else
    # Its hosts wait more than they work.
    begin lab lab "$proofs"
  fi
  phase types check_types
  begin seeds some_seeds "$seeds"
  begin sweep some_of_the_sweep "${sweep[@]}"
  phase tests unit_tests "$part"
  finish lint
  finish seeds
  finish sweep
  if [[ -n ${beside[lab]:-} ]]; then
    tail -n +1 -f --pid="${beside[lab]}" "$logs/lab.log"
    finish lab
  fi
  local passed failed
  passed=$(counted pass)
  # A phase that counts no tests, or broke before it could, is one failure.
  failed=$(counted fail)
  for name in "${failed_phases[@]}"; do
    [[ $name == tests && $failed -gt 0 ]] || failed=$((failed + 1))
  done
  say ''
  printf '  %s\n' "${results[@]}"
  say ''
  [[ ! -f $deb ]] || say "$deb: $(stat -c %s "$deb") bytes"
  failed_tests
  say "$passed passed, $failed failed"
  ((${#failed_phases[@]} == 0))
}

usage() { sed -n '2,11s/^# \{0,1\}//p' build.sh; }

case ${1:-package} in
  package)
    need "${for_package[@]}"
    libraries
    logged package package || exit 1
    say "$deb: $(stat -c %s "$deb") bytes"
    ;;
  repository)
    need "${for_repository[@]}"
    libraries
    logged package package || exit 1
    debian/make-repository repository "${2:-}" "$deb"
    ;;
  demo)
    shift
    need "${for_node[@]}"
    libraries
    logged bundle node esbuild.config.mjs || exit 1
    exec node dist/proxroll.mjs demo "$@"
    ;;
  test)
    if ((EUID == 0)); then need "${for_tests[@]}" "${for_lab[@]}"; else need "${for_tests[@]}"; fi
    libraries
    test_everything "${2:-}"
    ;;
  lab)
    if ((EUID != 0)); then
      say 'the lab boots hosts and needs root' >&2
      exit 2
    fi
    need "${for_lab[@]}"
    libraries
    logged package package || exit 1
    lab prove-all
    ;;
  help | -h | --help) usage ;;
  *)
    usage >&2
    exit 2
    ;;
esac
