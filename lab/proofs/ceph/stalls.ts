/**
 * The `stalls` part of the `ceph` proof reboots every node twice, first with a plain `systemctl reboot` and then with proxroll.
 * It compares how long the client's writes had to wait.
 */
import { pollUntil } from '../../hosts/ssh.ts';
import { readLatestJournalEntries } from '../../verification/journal.ts';
import { formatSeconds, formatTable, printSection } from '../../verification/report.ts';
import { createVerdict, type Verdict } from '../../verification/verdict.ts';
import { waitForHealthyCeph } from './ceph-cluster.ts';
import { verifyCephRestored } from './final-state.ts';
import { startRebootRun, verifyRunEndsAs, type CephFixture } from './fixture.ts';
import type { LabCluster, LabNode } from '../../cluster/lab-cluster.ts';
import type { Interval } from '../../verification/evidence.ts';

/** The period in which one node was prepared, rebooted and recovered. */
interface RebootPeriod extends Interval {
  readonly node: string;
}

/** The longest stalls of one reboot, in milliseconds. */
interface RebootStalls {
  readonly node: string;
  readonly pool: { readonly downMs: number; readonly returnMs: number };
  readonly cephfs: { readonly downMs: number; readonly returnMs: number };
}

export async function compareRebootStalls(fixture: CephFixture): Promise<readonly Verdict[]> {
  const { cluster } = fixture;
  const plainPeriods: RebootPeriod[] = [];
  for (const node of cluster.nodes) plainPeriods.push(await rebootWithoutProxroll(fixture, node));
  const plain = await measureStalls(fixture, plainPeriods);

  await startRebootRun(cluster);
  const ended = await verifyRunEndsAs(cluster, 'finished');
  const restored = await verifyCephRestored(cluster);
  const prepared = await measureStalls(fixture, await readRebootPeriods(cluster));

  const formatRows = (method: string, reboots: readonly RebootStalls[]) =>
    reboots.map(({ node, pool, cephfs }) => [
      method,
      node,
      ...[pool.downMs, cephfs.downMs, pool.returnMs, cephfs.returnMs].map(formatSeconds),
    ]);
  printSection(
    'longest write stall of each reboot',
    formatTable(
      ['reboot', 'node', 'pool, going down', 'CephFS, going down', 'pool, returning', 'CephFS, returning'],
      [...formatRows('plain', plain), ...formatRows('proxroll', prepared)],
    ),
  );
  const findLongestMs = (reboots: readonly RebootStalls[]) => Math.max(0, ...reboots.map(({ pool }) => pool.downMs));
  const [plainMs, preparedMs] = [findLongestMs(plain), findLongestMs(prepared)];
  return [
    ended,
    createVerdict('proxroll rebooted all three nodes', prepared.length === 3 ? [] : [`only ${prepared.length}`]),
    createVerdict(
      `the longest pool stall as a node goes down (${formatSeconds(preparedMs)}) is at most a fifth of a plain reboot's (${formatSeconds(plainMs)})`,
      5 * preparedMs <= plainMs ? [] : ['it is longer'],
    ),
    ...restored,
  ];
}

/** Returns the longest wait of a write in this period. A write that was already waiting counts from the start of the period. */
export function findLongestStallMs(writes: readonly Interval[], period: Interval): number {
  const overlapping = writes.filter(({ fromMs, toMs }) => toMs > period.fromMs && fromMs < period.toMs);
  return Math.max(0, ...overlapping.map(({ fromMs, toMs }) => toMs - Math.max(fromMs, period.fromMs)));
}

/** Reboots a node as a careful administrator does by hand: with `noout` set, and waiting for a healthy Ceph afterwards. */
async function rebootWithoutProxroll({ cluster, client }: CephFixture, node: LabNode): Promise<RebootPeriod> {
  const { name, address } = node;
  const fromMs = Date.now();
  await cluster.ssh.run(address, `ceph osd set-group noout ${name}`);
  // The reboot may close the connection before ssh has the exit code.
  await cluster.ssh.try(address, 'systemctl reboot');
  await pollUntil(`the reboot of ${name}`, 300_000, () => Promise.resolve(cluster.record.boots(name).find(({ atMs }) => atMs > fromMs)));
  await cluster.whole(node, 300_000);
  await cluster.ssh.run(address, `ceph osd unset-group noout ${name}`);
  await waitForHealthyCeph(cluster);
  // A CephFS write can stay blocked after Ceph is healthy again, and must not be counted for the next reboot.
  await client.waitForNewWrites();
  return { node: name, fromMs, toMs: Date.now() };
}

/** Divides the latest run into one period per node. Each starts with the node's first step and ends where the next one starts. */
async function readRebootPeriods(cluster: LabCluster): Promise<readonly RebootPeriod[]> {
  const entries = await readLatestJournalEntries(cluster.node('pve1'));
  const starts = cluster.nodes
    .flatMap(({ name }) => {
      // All nodes refresh and fetch their packages at the start of a run, so those steps do not mark a node's turn.
      const turnStep = new RegExp(`^pve/${name}/(?!refresh|fetch)`);
      const first = entries.find(({ event }) => event.type === 'step.started' && turnStep.test(event.step));
      return first === undefined ? [] : [{ node: name, fromMs: first.at }];
    })
    .sort((a, b) => a.fromMs - b.fromMs);
  return starts.map((start, position) => ({ ...start, toMs: starts[position + 1]?.fromMs ?? Date.now() }));
}

/** Splits each period at the moment when its node was powered on again. Periods without a reboot are left out. */
async function measureStalls({ cluster, client }: CephFixture, periods: readonly RebootPeriod[]): Promise<readonly RebootStalls[]> {
  await client.waitForNewWrites();
  const [poolWrites, cephfsWrites] = [await client.readWrites('pool'), await client.readWrites('cephfs')];
  return periods.flatMap(({ node, fromMs, toMs }) => {
    const poweredOn = cluster.record.entries.find(({ type, host, atMs }) => type === 'powered-on' && host === node && atMs > fromMs);
    if (poweredOn === undefined) return [];
    const split = (writes: readonly Interval[]) => ({
      downMs: findLongestStallMs(writes, { fromMs, toMs: poweredOn.atMs }),
      returnMs: findLongestStallMs(writes, { fromMs: poweredOn.atMs, toMs }),
    });
    return [{ node, pool: split(poolWrites), cephfs: split(cephfsWrites) }];
  });
}
