/** Simulates `dnf` and `rpm` in a Fedora guest (recordings `dnf5-*` and `rpm-dnf5`). */
import { writePackage } from '../../guests/disk-writes.ts';
import { applyPackageInstall } from '../../packages/apt.ts';
import type { SimPendingPackage } from '../../packages/apt-state.ts';
import type { SimProcess } from '../../hosts/process.ts';

export function simulateDnf(process: SimProcess): number | Promise<number> {
  const { argv, node, world } = process;
  if (argv.includes('makecache')) return process.wait(world.latencies.aptUpdateMs).then((alive) => (alive ? 0 : 143));
  const { upgradable } = node.apt;
  if (argv.includes('repoquery')) {
    for (const { name, to, origin } of upgradable)
      if (!argv.includes('--security') || /security/i.test(origin)) process.out(`${name} ${withEpoch(to)} updates`);
    return 0;
  }
  if (!argv.includes('upgrade')) return process.fail(2, `Unknown argument "${argv.at(-1) ?? ''}" for command "dnf5".`);
  const wanted = upgradable.filter(({ name, to }) => argv.includes(`${name}-${withEpoch(to)}`));
  const needed = upgradable.filter((item) => !wanted.includes(item) && wanted.some(({ needs }) => needs.includes(item.name)));
  const excluded = needed.find(({ name, to }) => argv.includes(`--exclude=${name}-${withEpoch(to)}`));
  if (excluded !== undefined)
    return process.fail(
      1,
      'Failed to resolve the transaction:',
      `  - package ${excluded.name}-${excluded.to} is filtered out by exclude filtering`,
    );
  if (wanted.length > 0) return runUpgrade(process, [...needed, ...wanted]);
  process.out('Nothing to do.');
  return 0;
}

/** A package counts as installed even if its scriptlet fails. */
async function runUpgrade(process: SimProcess, wanted: readonly SimPendingPackage[]): Promise<number> {
  const { node, world } = process;
  world.log.recordCommand({ action: 'upgrade', machine: node.name });
  for (const pending of wanted) {
    const result = await writePackage(process, pending.bytes);
    if (result === 'killed') return 143;
    if (result === 'no-space')
      return process.fail(
        1,
        `>>> [RPM] unpacking of archive failed: cpio: write failed - No space left on device`,
        'Transaction failed: Rpm transaction failed.',
      );
    applyPackageInstall(world, node, pending);
    if (node.apt.failing.has(pending.name)) process.err(`>>> [RPM] %post(${pending.name}) scriptlet failed, exit status 3`);
  }
  return wanted.some(({ name }) => node.apt.failing.has(name)) ? process.fail(1, 'Transaction failed: Rpm transaction failed.') : 0;
}

export function simulateRpm(process: SimProcess): number {
  const { apt, bootedAtMs } = process.node;
  for (const [name, version] of apt.installed)
    process.out(
      `${name} ${withEpoch(version)} ${Math.floor(((apt.installedAtMs.get(name) ?? bootedAtMs - 86_400_000) + (apt.clockOffsetsAtInstallMs.get(name) ?? 0)) / 1000)}`,
    );
  return 0;
}

/** Adds the epoch and release that an RPM version has and a Debian version may lack. */
function withEpoch(version: string): string {
  const whole = version.includes('-') ? version : `${version}-1`;
  return /^\d+:/.test(whole) ? whole : `0:${whole}`;
}
