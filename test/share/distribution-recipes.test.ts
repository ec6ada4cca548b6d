/** Runs the recipes for Arch Linux, openSUSE and Home Assistant OS with a real shell. The programs that they call are stand-ins. */
import assert from 'node:assert/strict';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { after, test } from 'node:test';
import { execa } from 'execa';

const root = mkdtempSync(join(tmpdir(), 'proxroll-distribution-recipes-'));
after(() => rmSync(root, { recursive: true }));

type Files = Readonly<Record<string, string>>;

/** Runs a recipe in a new folder, which takes the place of `/` for the files that the recipe uses. The programs log their arguments. */
async function runRecipe(name: string, programs: Files, files: Files) {
  const cwd = mkdtempSync(join(root, 'case-'));
  const scripts = Object.entries(programs).map(([program, body]) => [program, `#!/bin/sh\necho "${program} $*" >>calls\n${body}\n`]);
  for (const [path = '', text = ''] of [...scripts, ...Object.entries({ calls: '', 'run/.keep': '', 'var/lib/.keep': '', ...files })]) {
    mkdirSync(dirname(join(cwd, path)), { recursive: true });
    writeFileSync(join(cwd, path), text, { mode: 0o755 });
  }
  const shipped = readFileSync(new URL(`../../share/update/${name}`, import.meta.url), 'utf8');
  const recipe = shipped.replaceAll(/\/(run\/|var\/lib\/|proc\/|etc\/|usr\/lib\/|usr \])/g, './$1');
  const { exitCode, stdout } = await execa('/bin/sh', ['-c', recipe], {
    cwd,
    env: { PATH: `${cwd}:/usr/bin:/bin` },
    extendEnv: false,
    reject: false,
  });
  const read = (path: string): string | undefined => (existsSync(join(cwd, path)) ? readFileSync(join(cwd, path), 'utf8') : undefined);
  const listCalls = (pattern: RegExp): string[] => (read('calls') ?? '').split('\n').flatMap((call) => pattern.exec(call)?.[1] ?? []);
  return { outcome: [exitCode, read('run/reboot-required') === undefined ? 'no restart' : 'restart'], stdout, read, listCalls };
}

const replacedLibrary = { 'proc/7/maps': '7f00-7f01 r-xp 00000000 00:43 191   /usr/lib/libssl.so.3 (deleted)\n' };
const deletedMemory = { 'proc/7/maps': '7f00-7f01 rw-s 00000000 00:01 5   /memfd:buffer (deleted)\n' };

const signed = 'PackageRequired PackageTrustedOnly DatabaseOptional DatabaseTrustedOnly';
const changes = 'echo ":: Processing package changes..."';
const scriptError = 'echo "error: command failed to execute correctly" >&2';
const udevError = `echo "cpu0: Failed to write 'change' to '/sys/devices/system/cpu/cpu0/uevent': Permission denied" >&2`;

/** Each value is shell code for one kind of call, or what that call prints. */
function runArch({ refresh = '', keyring = '', upgrade = changes, pending = '', ownLevel = '', level = signed }, files: Files = {}) {
  const programs = {
    'pacman-conf': `case $1 in DBPath) echo db/ ;; --repo-list) echo core ;; --repo) echo ${ownLevel} ;; *) echo ${level} ;; esac`,
    pacman: `case $* in
      *--refresh) echo new >db/sync/core.db; ${refresh} ;;
      *--upgrades) echo '${pending}' ;;
      *archlinux-keyring) ${keyring} ;;
      *--sysupgrade) ${upgrade} ;;
    esac`,
    uname: 'echo 6.1',
  };
  return runRecipe('arch', programs, { 'db/sync/core.db': 'old\n', 'usr/lib/modules/6.1/kernel/.keep': '', ...files });
}

for (const [title, upgrade, files, outcome] of [
  ['there is nothing to do', 'echo " there is nothing to do"', replacedLibrary, [0, 'no restart']],
  ['no replaced code is running', changes, deletedMemory, [0, 'no restart']],
  ['a replaced library is in use', changes, replacedLibrary, [0, 'restart']],
  ['the running kernel is replaced', `${changes}; rm -r usr/lib/modules/6.1`, {}, [0, 'restart']],
  ['a hook fails', `${changes}; ${scriptError}`, replacedLibrary, [1, 'no restart']],
  ['only udev fails, in a container', `${changes}; ${udevError}; ${scriptError}`, {}, [0, 'no restart']],
  ['udev and another hook fail', `${changes}; ${udevError}; ${scriptError}; ${scriptError}`, {}, [1, 'no restart']],
  ['a script is killed', `${changes}; echo "error: command terminated by signal 9: Killed" >&2`, {}, [1, 'no restart']],
  ['pacman fails halfway', `${changes}; exit 1`, {}, [1, 'no restart']],
  ['pacman fails after its first hooks', 'echo ":: Running pre-transaction hooks..."; exit 1', {}, [1, 'no restart']],
] as const)
  test(`arch exits with ${outcome[0]} and asks for ${outcome[1]} if ${title}`, async () => {
    const result = await runArch({ upgrade }, files);
    assert.deepEqual([result.outcome, result.read('db/sync/core.db')], [outcome, 'new\n']);
  });

const newKeyring = 'archlinux-keyring 1-1 -> 2-1';
for (const [pending, calls] of [
  [newKeyring, ['--refresh', 'archlinux-keyring', '--sysupgrade']],
  [`${newKeyring} [ignored]`, ['--refresh', '--sysupgrade']],
  ['gnome-keyring 1-1 -> 2-1', ['--refresh', '--sysupgrade']],
] as const)
  test(`arch runs pacman with ${calls.join(', ')} for "${pending}"`, async () => {
    assert.deepEqual((await runArch({ pending })).listCalls(/^pacman --sync .* (\S+)$/), calls);
  });

for (const step of ['refresh', 'keyring', 'upgrade'])
  test(`arch declines and restores the package lists if the ${step} stops before any change`, async () => {
    const { outcome, stdout, read } = await runArch({ pending: newKeyring, [step]: 'echo "error: no mirror" >&2; exit 1' });
    assert.deepEqual([outcome, read('db/sync/core.db'), read('db/db.lck')], [[75, 'no restart'], 'old\n', undefined]);
    assert.match(stdout, /before the upgrade: error: no mirror$/);
  });

test("arch declines and leaves another program's lock, whenever that appears", async () => {
  const early = await runArch({}, { 'db/db.lck': 'theirs\n' });
  assert.deepEqual([early.outcome[0], early.read('db/db.lck'), early.listCalls(/^(pacman) /)], [75, 'theirs\n', []]);
  const late = await runArch({ upgrade: 'echo theirs >db/db.lck; exit 1' });
  assert.deepEqual([late.outcome[0], late.read('db/db.lck'), late.read('db/sync/core.db')], [75, 'theirs\n', 'new\n']);
});

for (const levels of [
  { level: 'PackageNever DatabaseNever' },
  { ownLevel: 'PackageOptional PackageTrustedOnly DatabaseOptional DatabaseTrustedOnly' },
  { ownLevel: 'PackageRequired PackageTrustAll DatabaseOptional DatabaseTrustedOnly' },
])
  test(`arch declines the signature level ${Object.values(levels).join()}`, async () => {
    const { outcome, listCalls } = await runArch(levels);
    assert.deepEqual([outcome[0], listCalls(/^(pacman) /)], [75, []]);
  });

const installing = 'echo "( 1/12) Installing: glibc-2.41-1.x86_64 [..done]"';
const upgradeCall = /^zypper .*--no-color (\S+)/;

function runOpenSuse(
  { id = 'opensuse-tumbleweed', repository = 'enabled="1" repo_gpgcheck="1"', refresh = '', upgrade = installing, needsRebooting = 0 },
  files: Files = { 'usr/.keep': '' },
) {
  const zypper = `case $* in
    *repos) echo '<repo alias="oss" ${repository} pkg_gpgcheck="0">' ;;
    *' refresh') ${refresh} ;;
    *needs-rebooting) exit ${needsRebooting} ;;
    *) ${upgrade} ;;
  esac`;
  return runRecipe('opensuse', { zypper }, { 'etc/os-release': `ID="${id}"\n`, ...files });
}

for (const [title, settings, exitCode, calls] of [
  ['Tumbleweed', {}, 0, ['dist-upgrade']],
  ['Slowroll', { id: 'opensuse-slowroll' }, 0, ['dist-upgrade']],
  ['Leap', { id: 'opensuse-leap' }, 0, ['update']],
  ['MicroOS', { id: 'opensuse-microos' }, 75, []],
  ['a repository without signature checks', { repository: 'enabled="1" repo_gpgcheck="0"' }, 75, []],
  ['a disabled repository without signature checks', { repository: 'enabled="0" repo_gpgcheck="0"' }, 0, ['dist-upgrade']],
  ['a failed refresh', { refresh: 'exit 4' }, 75, []],
  ["another program's lock", { refresh: 'exit 7' }, 75, []],
  [
    'an update of zypper itself',
    { upgrade: `${installing}; [ -e again ] || { : >again; exit 103; }` },
    0,
    ['dist-upgrade', 'dist-upgrade'],
  ],
  [
    'a conflict after an update of zypper itself',
    { upgrade: `[ ! -e again ] || exit 4; ${installing}; : >again; exit 103` },
    1,
    ['dist-upgrade', 'dist-upgrade'],
  ],
  ['a failed Lua script', { upgrade: `${installing}; echo 'error: lua script failed: [string "%post"]'` }, 1, ['dist-upgrade']],
] as const)
  test(`opensuse exits with ${exitCode} for ${title}`, async () => {
    const { outcome, listCalls } = await runOpenSuse(settings);
    assert.deepEqual([outcome, listCalls(upgradeCall)], [[exitCode, 'no restart'], calls]);
  });

test('opensuse declines if it cannot write to /usr', async () => {
  const { outcome, stdout, listCalls } = await runOpenSuse({}, {});
  assert.deepEqual([outcome[0], listCalls(/^(zypper) /)], [75, []]);
  assert.match(stdout, /transactional-update/);
});

for (const code of [4, 7, 8, 104, 105, 106])
  test(`opensuse declines if zypper exits with ${code} before the first package, and fails after it`, async () => {
    assert.equal((await runOpenSuse({ upgrade: `exit ${code}` })).outcome[0], 75);
    assert.equal((await runOpenSuse({ upgrade: `${installing}; exit ${code}` })).outcome[0], 1);
  });

for (const [title, settings, files, outcome] of [
  ['zypper exits with 100', { upgrade: 'exit 100' }, {}, [0, 'no restart']],
  ['zypper exits with 101', { upgrade: 'exit 101' }, {}, [0, 'no restart']],
  ['zypper exits with 102', { upgrade: 'exit 102' }, {}, [0, 'restart']],
  ['zypper exits with 107', { upgrade: `${installing}; exit 107`, needsRebooting: 102 }, {}, [1, 'no restart']],
  ['needs-rebooting says so', { needsRebooting: 102 }, {}, [0, 'restart']],
  ['a replaced library is in use', {}, replacedLibrary, [0, 'restart']],
  ['there is nothing to do', { upgrade: '' }, replacedLibrary, [0, 'no restart']],
] as const)
  test(`opensuse exits with ${outcome[0]} and asks for ${outcome[1]} if ${title}`, async () => {
    assert.deepEqual((await runOpenSuse(settings, { 'usr/.keep': '', ...files })).outcome, outcome);
  });

/** A part has an update while a file of its name exists. `answers` holds cases of a shell's `case` that replace the usual ones. */
function runHomeAssistant(outdated: readonly string[], answers: string) {
  const ha = `case $* in
    ${answers}
    info) echo 'state: running' ;;
    'network info') echo 'supervisor_internet: true' ;;
    *' info')
      if [ -e "$1" ]; then echo 'update_available: true'; else echo 'update_available: false'; fi
      echo "version_pending: $(cat pending 2>/dev/null || echo null)" ;;
    'os update') rm os; echo '"18.1"' >pending ;;
    *' update'*) rm "$1" ;;
  esac`;
  return runRecipe('home-assistant-os', { ha, sleep: '' }, Object.fromEntries(outdated.map((part) => [part, ''])));
}

const [supervisorUpdate, coreUpdate, osUpdate] = ['supervisor update', 'core update --backup', 'os update'];
const everything = ['supervisor', 'core', 'os'];
for (const [title, outdated, answers, outcome, updates] of [
  ['nothing is outdated', [], '', [0, 'no restart'], []],
  ['Core is outdated', ['core'], '', [0, 'no restart'], [coreUpdate]],
  ['everything is outdated', everything, '', [0, 'restart'], [supervisorUpdate, coreUpdate, osUpdate]],
  ['an earlier update waits for a restart', [], 'refresh-updates) echo 18.1 >pending ;;', [0, 'restart'], []],
  ['it is still booting', ['core'], "info) [ -e booted ] && echo 'state: running'; : >booted ;;", [0, 'no restart'], [coreUpdate]],
  [
    'the update of the CLI ends its own command',
    ['cli', 'core'],
    "'cli update') rm cli; exit 137 ;;",
    [0, 'no restart'],
    ['cli update', coreUpdate],
  ],
  ['the CLI stays outdated', ['cli', 'core'], "'cli update') exit 1 ;;", [75, 'no restart'], ['cli update']],
  ['it has no connection', everything, "'network info') echo 'supervisor_internet: false' ;;", [75, 'no restart'], []],
  ['the refresh fails', everything, 'refresh-updates) exit 1 ;;', [75, 'no restart'], []],
  ['the Supervisor would reboot by itself', ['core', 'os'], "'os info') echo 'update_available: true' ;;", [75, 'no restart'], []],
  ['the new Supervisor does not start', everything, "'supervisor update') ;;", [1, 'no restart'], [supervisorUpdate]],
  ['the Supervisor goes back to the old Core', ['core', 'os'], "'core update'*) ;;", [1, 'no restart'], [coreUpdate]],
  ['the update of the operating system fails', ['os'], "'os update') exit 1 ;;", [1, 'no restart'], [osUpdate]],
] as const)
  test(`home-assistant-os exits with ${outcome[0]} and asks for ${outcome[1]} if ${title}`, async () => {
    const result = await runHomeAssistant(outdated, answers);
    assert.deepEqual([result.outcome, result.listCalls(/^ha (\w+ (update|reboot).*)/)], [outcome, updates]);
  });

test('a recipe says that nothing was changed only if it installed nothing', async () => {
  const idle = [runArch({ upgrade: '' }), runOpenSuse({ upgrade: '' }), runHomeAssistant([], '')];
  for (const { stdout } of await Promise.all(idle)) assert.match(stdout, /nothing was changed$/);
  const busy = [
    runArch({}),
    runArch({ pending: newKeyring, keyring: changes, upgrade: '' }),
    runOpenSuse({}),
    ...everything.map((part) => runHomeAssistant([part], '')),
  ];
  for (const { stdout } of await Promise.all(busy)) assert.doesNotMatch(stdout, /nothing was changed/);
});

for (const [name, run, failure, success] of [
  ['arch', runArch, `${changes}; ${scriptError}`, changes],
  ['opensuse', runOpenSuse, `${installing}; exit 107`, installing],
] as const)
  test(`${name} keeps upgrading after a failed script, but reports it until its marker is removed`, async () => {
    const marker = 'var/lib/proxroll-script-failed';
    assert.equal((await run({ upgrade: failure })).read(marker), '');
    for (const upgrade of ['', success]) {
      const { outcome, stdout, listCalls } = await run({ upgrade }, { [marker]: '', 'usr/.keep': '', ...replacedLibrary });
      assert.deepEqual([outcome, listCalls(/(sysupgrade|dist-upgrade)/).length], [[1, 'no restart'], 1]);
      assert.match(stdout, /script.* failed.*\n.*proxroll-script-failed/);
    }
  });
