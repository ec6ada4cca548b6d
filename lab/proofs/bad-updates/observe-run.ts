/** This file records what each host installed and booted during one run, and compares that with what it should have. */
import type { LabCluster } from '../../cluster/lab-cluster.ts';
import { waitForServiceEnd } from '../../operator/service.ts';
import { getFirstNodeAddress } from '../../operator/terminal.ts';
import { readPackageChanges } from '../../verification/evidence.ts';

interface HostActivity {
  /** The kernel of each boot. */
  readonly boots?: readonly string[];
  /** Each package that was configured, as `NAME VERSION`. */
  readonly installs?: readonly string[];
}

export interface ObservedRun {
  readonly phase: string;
  /** What the service logged. */
  readonly log: string;
  readonly hosts: ReadonlyMap<string, HostActivity>;
}

/** Calls `start`, and waits for the end of the run that it begins, also across a reboot of the node that runs proxroll. */
export async function observeRun(cluster: LabCluster, start: () => Promise<unknown>): Promise<ObservedRun> {
  const fromMs = Date.now();
  await start();
  const { phase } = await waitForServiceEnd(cluster);
  const command = `journalctl --unit=proxroll.service --output=cat --since=@${Math.floor(fromMs / 1000)}`;
  const log = await cluster.ssh.run(getFirstNodeAddress(cluster), command);
  console.log(`\nroot@pve1:~# ${command}\n${log}`);
  const changes = (await readPackageChanges(cluster)).filter(({ atMs, what }) => atMs >= fromMs && what === 'done');
  const hosts = cluster.nodes.map(({ name: host }): [string, HostActivity] => [
    host,
    {
      boots: cluster.record.boots(host).flatMap(({ atMs, kernel }) => (atMs >= fromMs ? [kernel] : [])),
      installs: changes.filter((change) => change.host === host).map(({ name, version }) => `${name} ${version}`),
    },
  ]);
  return { phase, log, hosts: new Map(hosts) };
}

/** Lists every difference from a finished run with exactly this activity. A host that is not named must not have changed. */
export function findUnexpectedRun({ phase, hosts }: ObservedRun, expected: Readonly<Record<string, HostActivity>>): readonly string[] {
  const differences = [...hosts].flatMap(([host, activity]) =>
    (['boots', 'installs'] as const).flatMap((kind) => {
      const [seen, wanted] = [activity, expected[host]].map((each) => [...(each?.[kind] ?? [])].sort().join(', '));
      return seen === wanted ? [] : [`${host} ${kind} [${seen ?? ''}] instead of [${wanted ?? ''}]`];
    }),
  );
  return phase === 'finished' ? differences : [`the run is ${phase}`, ...differences];
}

/** Returns an empty string if no kernel is pinned. */
export async function readKernelPin(cluster: LabCluster, host: string): Promise<string> {
  return (await cluster.ssh.run(cluster.node(host).address, 'f=/etc/kernel/proxmox-boot-pin; [ ! -e $f ] || cat $f')).trim();
}
