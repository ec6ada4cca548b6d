/** Tests each recorded apt situation from apt's output through the finding to the decision. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { classifyAptFailure } from '../../../../../src/clients/apt/apt-get.ts';
import { parseAptSimulation } from '../../../../../src/clients/apt/simulation.ts';
import { listPackagesInDpkgAudit, formatDpkgRepairCommands } from '../../../../../src/clients/apt/dpkg.ts';
import { knownValue } from '../../../../../src/model/query-result.ts';
import { isEmptyPackageSet } from '../../../../../src/model/packages/package-set.ts';
import { isBlockingFinding } from '../../../../../src/model/run/finding.ts';
import { buildClusterPlan } from '../../../../../src/stages/pve/plan/plan.ts';
import { mayRepairDpkg, listPackagesToReinstall } from '../../../../../src/stages/debian/dpkg-repair.ts';
import { readRecordedText } from '../../../../support/recorded.ts';
import { source } from '../../../../clients/command-results.ts';
import { config, node, packageSet, clusterState } from '../../../../builders/cluster.ts';
import { runCheck } from '../check-table.ts';

/** Parses a recorded apt simulation. A recording that omits lines is completed from its summary line. */
const simulated = (name: string, fix: (text: string) => string = (text) => text) => {
  const text = fix(name.includes('\n') ? name : readRecordedText('debian-12', name).replace(/^# .*\n/gm, ''));
  return parseAptSimulation(text.includes('---- stdout') ? text.slice(text.indexOf('\n', text.indexOf('---- stdout')) + 1) : text, source);
};
const buildCluster = (pending: ReturnType<typeof parseAptSimulation>) =>
  clusterState({ nodes: [node('pve1'), node('pve2', { facts: { pending: knownValue(pending) } }), node('pve3')] });
const inst =
  (...lines: readonly string[]) =>
  (summary: string) =>
    `Calculating upgrade...\n${summary}\n${lines.join('\n')}\n`;

type Decision = 'refused' | 'patched' | 'left alone';
const situations: readonly (readonly [
  situation: string,
  set: ReturnType<typeof parseAptSimulation>,
  finding: RegExp | 'nothing',
  decision: Decision,
])[] = [
  [
    'a plain round of updates',
    simulated('apt-get-s-dist-upgrade', (text) => text.replace(/^129 upgraded/m, `${text.match(/^Inst /gm)?.length ?? 0} upgraded`)),
    'nothing',
    'patched',
  ],
  ['a removal that nobody allowed', simulated('apt-get-s-install-with-remv'), /systemd-timesyncd/, 'refused'],
  ['a purge', simulated('apt-get-s-purge'), /btrfs-progs/, 'refused'],
  [
    'packages that are kept back',
    simulated('apt-get-s-dist-upgrade-held', (text) => text.replace('128 upgraded', '0 upgraded')),
    'nothing',
    'left alone',
  ],
  ['packages that are deferred by phasing', simulated('apt-get-s-dist-upgrade-phased.CONSTRUCTED'), 'nothing', 'patched'],
  [
    'the removal of proxmox-ve',
    simulated(inst('Remv proxmox-ve [9.0.0]')('0 upgraded, 0 newly installed, 1 to remove and 0 not upgraded.')),
    /that the node needs.*proxmox-ve/,
    'refused',
  ],
  [
    'the removal of the kernel that runs',
    simulated(inst('Remv proxmox-kernel-6.14.8-2-pve-signed [6.14.8-2]')('0 upgraded, 0 newly installed, 1 to remove and 0 not upgraded.')),
    /that the node needs.*6\.14\.8-2-pve/,
    'refused',
  ],
  [
    'a downgrade',
    simulated(
      inst('Inst qemu-server [9.0.22] (9.0.9 Proxmox Debian Repository:stable [all])')(
        '0 upgraded, 0 newly installed, 1 downgraded, 0 to remove and 0 not upgraded.',
      ),
    ),
    /would downgrade.*9\.0\.22 to 9\.0\.9/,
    'refused',
  ],
  [
    'the next release of Proxmox VE',
    simulated(
      inst('Inst pve-manager [8.4.14] (9.0.11 Proxmox Debian Repository:stable [all])')(
        '1 upgraded, 0 newly installed, 0 to remove and 0 not upgraded.',
      ),
    ),
    /release of Proxmox VE/,
    'refused',
  ],
  [
    'the next release of Debian',
    simulated(
      inst('Inst base-files [12.4+deb12u11] (13.8+deb13u1 Debian:13.1/stable [amd64])')(
        '1 upgraded, 0 newly installed, 0 to remove and 0 not upgraded.',
      ),
    ),
    /release of Debian/,
    'refused',
  ],
];

for (const [situation, set, finding, decision] of situations)
  test(`${situation}: ${finding === 'nothing' ? 'no finding' : `a finding about ${finding.source}`}, and the node is ${decision}`, () => {
    const seen = buildCluster(set);
    const found = runCheck('packages', { cluster: seen });
    if (finding === 'nothing') assert.deepEqual(found, []);
    else assert.match(found.map(({ headline, evidence: text }) => `${headline}: ${text}`).join(' | '), finding);
    const planned = buildClusterPlan(seen, config(), []).nodePlans.some((nodePlan) => nodePlan.node === 'pve2');
    const decided: Decision = found.some(isBlockingFinding) ? 'refused' : planned ? 'patched' : 'left alone';
    assert.equal(decided, decision);
    if (decision === 'left alone') assert.ok(isEmptyPackageSet(set));
  });

test('distinguishes phased updates from packages that are kept back', () => {
  const { keptBack, phased } = simulated('apt-get-s-dist-upgrade-phased.CONSTRUCTED');
  assert.deepEqual(phased, ['python3-distupgrade', 'ubuntu-release-upgrader-core']);
  assert.deepEqual(keptBack, ['linux-generic', 'linux-headers-generic', 'linux-image-generic', ...phased]);
});

test('treats a dead repository as a permanent failure', () => {
  for (const line of readRecordedText('debian-12', 'apt-get-update-partial-failure')
    .split('\n')
    .filter((each) => each.startsWith('E: Failed')))
    assert.equal(classifyAptFailure({ stdout: '', stderr: line }).kind, 'other');
});

const audit = `The following packages are only half configured, probably due to problems
configuring them the first time.  The configuration should be retried using
dpkg --configure <package> or the configure menu option in dselect:
 pve-manager          Proxmox Virtual Environment Management Tools
 libpam-runtime:amd64 Runtime support for the PAM library`;
const step = {
  id: 'pve/pve2/upgrade',
  kind: 'upgrade',
  machine: 'pve2',
  why: '',
  set: packageSet('pve-manager', 'libpam-runtime'),
} as const;
const ours = { whole: true };

test('names the packages that dpkg reports as half configured', () =>
  assert.deepEqual([listPackagesInDpkgAudit(audit), listPackagesInDpkgAudit('')], [['pve-manager', 'libpam-runtime'], []]));

const untriggered = `${audit}

The following packages have been triggered, but the trigger processing
has not yet been done.  Trigger processing can be requested using
dselect or dpkg --configure --pending (or dpkg --triggers-only):
 man-db               tools for reading manual pages`;
/** This is the audit of dpkg 1.21 for a newly installed package. For an upgraded package, it prints only the first paragraph. */
const reinstallAudit = `The following packages are in a mess due to serious problems during
installation.  They must be reinstalled for them (and any packages
that depend on them) to function properly:
 pve-manager          (no description available)

The following packages are missing the list control file in the
database, they need to be reinstalled:
 pve-manager          (no description available)`;

test('reinstalls only the half-unpacked packages, in the planned version', () => {
  assert.deepEqual(listPackagesToReinstall(reinstallAudit, packageSet('pve-manager', 'bash')), [
    `pve-manager=${packageSet('pve-manager').changes[0]?.to}`,
  ]);
  assert.deepEqual(listPackagesToReinstall(untriggered, packageSet('pve-manager')), []);
  assert.equal(String(formatDpkgRepairCommands(reinstallAudit)), 'dpkg --configure -a; apt-get install --reinstall pve-manager');
  assert.equal(String(formatDpkgRepairCommands(audit)), 'dpkg --configure -a; apt-get -f install');
});

const locked = `Another process has locked the database for writing, and might currently be
modifying it, some of the following problems might just be due to that.
${audit}`;
const auditOf = (dpkgAudit: string) =>
  clusterState({ nodes: [node('pve1'), node('pve2', { facts: { dpkgAudit: knownValue(dpkgAudit) } }), node('pve3')] });
const states = [
  ['before a run, what another program is changing packages is at only tells', locked, { when: 'start' }, ['warning']],
  [
    'once lists are fresh, what another program is changing packages is at is waited for',
    locked,
    { when: 'start', refreshed: true },
    ['blocker'],
  ],
  [
    "before a node's turn, what another program is changing packages is at is waited for",
    locked,
    { when: 'before-node', node: 'pve2', run: 'r', temporaryChanges: [] },
    ['blocker'],
  ],
  ['what nobody is at was interrupted', audit, { when: 'start' }, ['blocker']],
  ['a whole dpkg is nothing to tell', '', { when: 'start' }, []],
] as const;
for (const [obligation, text, scope, severities] of states)
  test(obligation, () => {
    const found = runCheck('dpkg', { cluster: auditOf(text), scope });
    assert.deepEqual(
      found.map(({ severity }) => severity),
      severities,
    );
    for (const { headline, evidence } of found) {
      assert.match(headline, text === locked ? /another program is changing packages/ : /was interrupted/);
      if (text === locked) assert.match(evidence, /pve-manager and libpam-runtime/);
    }
  });

const repairs: readonly (readonly [obligation: string, may: boolean, wanted: boolean])[] = [
  ['what this upgrade left half done is ours', mayRepairDpkg(step, ours, audit, 'own'), true],
  ['what was half done before this upgrade began is not', mayRepairDpkg(step, { ...ours, whole: false }, audit, 'own'), false],
  ['a package that this upgrade did not touch is not', mayRepairDpkg({ ...step, set: packageSet('bash') }, ours, audit, 'own'), false],
  ['triggers wait in packages that no upgrade touched', mayRepairDpkg(step, ours, untriggered, 'own'), true],
  ['repair_dpkg: always asks for no proof', mayRepairDpkg(step, { ...ours, whole: false }, audit, 'always'), true],
  ['repair_dpkg: never repairs nothing', mayRepairDpkg(step, ours, audit, 'never'), false],
];
for (const [obligation, may, wanted] of repairs) test(obligation, () => assert.equal(may, wanted));
