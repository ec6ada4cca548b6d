/** In the `update` part of the `ceph` proof, only Ceph's packages are new. Every daemon must restart once, and no guest may move. */
import { runAsOperator } from '../../operator/terminal.ts';
import { startService } from '../../operator/resume.ts';
import { verifySecondRunIsIdle } from '../../verification/after-run.ts';
import { gatherEvidence } from '../../verification/gather-evidence.ts';
import { formatSeconds, formatTable, printSection } from '../../verification/report.ts';
import { createVerdict, type Verdict } from '../../verification/verdict.ts';
import { cephDaemons, getDaemonUnit } from './ceph-cluster.ts';
import { verifyCephRestored } from './final-state.ts';
import { verifyRunEndsAs, type CephFixture } from './fixture.ts';
import { publishCephUpdate } from './packages.ts';
import { findLongestStallMs } from './stalls.ts';
import type { LabCluster } from '../../cluster/lab-cluster.ts';

export async function verifyCephUpdate({ cluster, world, client }: CephFixture): Promise<readonly Verdict[]> {
  const version = await publishCephUpdate(cluster);
  await Promise.all(cluster.nodes.map(({ address }) => cluster.ssh.run(address, 'apt-get -q --error-on=any update')));
  await runAsOperator(cluster, 'proxroll plan');
  const fromMs = Date.now();
  await startService(cluster);
  const ended = await verifyRunEndsAs(cluster, 'finished');
  const run = { fromMs, toMs: Date.now() };
  const restored = await verifyCephRestored(cluster);
  const secondRun = ended.held ? await verifySecondRunIsIdle(cluster, world, await gatherEvidence(cluster, world, fromMs)) : [];

  // The daemons are read after the second run, so that a restart by that run counts too.
  const daemons = await readDaemonProcesses(cluster, fromMs);
  const rows = daemons.map(({ unit, startsMs, program }) => [unit, startsMs.map((ms) => formatSeconds(ms - fromMs)).join(', '), program]);
  printSection('daemons', formatTable(['unit', 'started after', 'program'], rows));
  await client.waitForNewWrites();
  const [poolMs, cephfsMs] = [await client.readWrites('pool'), await client.readWrites('cephfs')].map((all) =>
    findLongestStallMs(all, run),
  );
  printSection(
    'figures',
    `  the run took ${formatSeconds(run.toMs - fromMs)}; longest stall: pool ${formatSeconds(poolMs ?? 0)}, CephFS ${formatSeconds(cephfsMs ?? 0)}`,
  );

  const startOrder = daemons
    .flatMap(({ type, startsMs }) => startsMs.map((atMs) => ({ type, atMs })))
    .sort((a, b) => a.atMs - b.atMs)
    .map(({ type }) => type)
    .filter((type, position, all) => type !== all[position - 1])
    .join(', ');
  return [
    ended,
    createVerdict('every node has the new Ceph packages', await findNodesWithoutVersion(cluster, version)),
    createVerdict(
      'every daemon restarted exactly once',
      daemons.filter(({ startsMs }) => startsMs.length !== 1).map(({ unit, startsMs }) => `${unit}: ${startsMs.length} restarts`),
    ),
    createVerdict(
      'every daemon runs the installed program',
      daemons.filter(({ type, program }) => program !== `/usr/bin/ceph-${type}`).map(({ unit, program }) => `${unit}: ${program}`),
    ),
    createVerdict('the order was monitors, managers, OSDs, metadata servers', startOrder === 'mon, mgr, osd, mds' ? [] : [startOrder]),
    createVerdict(
      'no guest moved or stopped',
      world.log.entries
        .filter(({ atMs, event }) => atMs >= fromMs && (event.type === 'migration.started' || event.type === 'guest.stopped'))
        .map(({ subject, text }) => `${subject} ${text}`),
    ),
    createVerdict(
      'no node rebooted',
      cluster.record.entries.filter(({ type, atMs }) => type === 'went-down' && atMs >= fromMs).map(({ host }) => host),
    ),
    ...restored,
    ...secondRun,
  ];
}

/** systemd logs a message with this ID whenever it has started a unit. */
const unitStartedMessageId = '39f53479d3a045ac8e11786248231fbf';

/** Returns, for each daemon, when systemd has started it since `sinceMs` and which program file it runs now. */
async function readDaemonProcesses(cluster: LabCluster, sinceMs: number) {
  const daemons = [];
  for (const daemon of cephDaemons) {
    const unit = getDaemonUnit(daemon);
    const { address } = cluster.node(daemon.node);
    const log = await cluster.ssh.run(address, `journalctl --quiet --output=short-unix UNIT=${unit} MESSAGE_ID=${unitStartedMessageId}`);
    const startsMs = log
      .split('\n')
      .map((line) => Number.parseFloat(line) * 1_000)
      .filter((atMs) => atMs >= sinceMs);
    const { stdout } = await cluster.ssh.try(address, `readlink /proc/$(systemctl show --property=MainPID --value ${unit})/exe`);
    daemons.push({ type: daemon.type, unit, startsMs, program: stdout.trim() });
  }
  return daemons;
}

async function findNodesWithoutVersion(cluster: LabCluster, version: string): Promise<readonly string[]> {
  const problems: string[] = [];
  for (const { name, address } of cluster.nodes) {
    const packages = await cluster.ssh.run(address, "dpkg-query -W -f='${source:Package} ${Package} ${Version}\\n'");
    const outdated = packages.split('\n').filter((line) => line.startsWith('ceph ') && !line.endsWith(` ${version}`));
    if (outdated.length > 0) problems.push(`${name} has ${outdated.length} old packages`);
  }
  return problems;
}
