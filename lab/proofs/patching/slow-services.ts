/** The `slow-services` proof lets real systemd start services slowly or not at all. Only a guest that its update has broken may lose it. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { MiB } from '../../../sim/world/spec.ts';
import type { LabRequest } from '../../cli/request.ts';
import { LabCluster } from '../../cluster/lab-cluster.ts';
import { attachSimulatedCluster } from '../../cluster/simulated-cluster.ts';
import type { LabRun } from '../../isolation/lab-run.ts';
import { installProxroll } from '../../operator/install.ts';
import { waitForServiceEnd } from '../../operator/service.ts';
import { getFirstNodeAddress, runAsOperatorOrThrow } from '../../operator/terminal.ts';
import { formatVerdicts, printHeading, printSection } from '../../verification/report.ts';
import { createVerdict, type Verdict } from '../../verification/verdict.ts';
import { shopPort } from './packages.ts';
import { bootGuestSystems, type BootedGuestSystem } from './systems.ts';
import { verifyGuest } from './verify-guest.ts';

const dropIns = '/etc/systemd/system/shop.service.d';
const serviceMessage = 'unknown option in /etc/shop.conf';
const configure = (lines: string): string =>
  `mkdir -p ${dropIns}; printf '[Service]\\n${lines}\\n' >${dropIns}/update.conf; systemctl daemon-reload`;
const slowStart = configure('TimeoutStartSec=600\\nExecStartPre=/bin/sleep 180');
const crashLoop = configure('Restart=always\\nRestartSec=3\\nExecStartPre=/bin/sh /root/check-config');
const restart = 'systemctl --no-block restart shop';

const cases = [
  { vmid: 110, name: 'slow-boot', update: slowStart, reboot: 'always', boots: 2, isKept: true },
  { vmid: 120, name: 'slow-start', update: `${slowStart}; ${restart}`, reboot: 'never', boots: 1, isKept: true },
  { vmid: 130, name: 'crashing', update: `${crashLoop}; ${restart}`, reboot: 'never', boots: 2, isKept: false },
] as const;

export async function proveSlowServices(labRun: LabRun, { deb, suite }: LabRequest): Promise<readonly Verdict[]> {
  printHeading(`slow and failing services, ${suite}`);
  const cluster = await LabCluster.make({ suite, nodes: 1, firmwareMs: 2_000 }, labRun);
  await cluster.start();
  const specs = cases.map(({ vmid, name }) => [vmid, { on: 'pve1', name, kind: 'lxc', memoryBytes: 512 * MiB }] as const);
  const world = await attachSimulatedCluster(cluster, Object.fromEntries(specs));
  const systems = [...(await bootGuestSystems(cluster, world, labRun)).values()];
  const runInGuest = ({ address }: BootedGuestSystem, script: string): Promise<string> => cluster.ssh.run(address, script);
  for (const system of systems) await runInGuest(system, `echo 'echo ${serviceMessage}; sleep 3; exit 1' >/root/check-config`);
  await installProxroll(cluster, { deb });
  const patch = cases.map(
    ({ vmid, name, update, reboot }) => [vmid, { name, update, reboot, snapshot: true, checks: [`http://:${shopPort}/`] }] as const,
  );
  const config = { guests: { policy: { all: 'shutdown' }, patch: Object.fromEntries(patch) }, keep_snapshot_days: 0 };
  await writeFile(join(cluster.node('pve1').host.root, 'etc/proxroll/config.yaml'), JSON.stringify(config));

  await runAsOperatorOrThrow(
    cluster,
    'proxroll run --yes --stage guests & until systemctl --quiet is-active proxroll; do sleep 0.2; done; sleep 2; kill $!',
  );
  const { phase } = await waitForServiceEnd(cluster);

  const readOnNode = async (command: string): Promise<string> => (await cluster.ssh.try(getFirstNodeAddress(cluster), command)).stdout;
  const savedLog = await readOnNode('cat /var/lib/proxroll/runs/*/journal-ct-130-*.log');
  const verdicts = [
    createVerdict('the run finished', phase === 'finished' ? [] : [`it is ${phase}`]),
    createVerdict(
      'no snapshot is left but what a rollback has saved',
      world.guests.all.flatMap(({ snapshots }) => snapshots).filter((snapshot) => !snapshot.endsWith('-saved')),
    ),
    createVerdict("the saved log has the service's own message", savedLog.includes(serviceMessage) ? [] : ['it is missing']),
  ];
  for (const { vmid, name, boots, isKept } of cases) {
    const system = systems.find(({ guest }) => guest.vmid === vmid);
    if (system === undefined) throw new Error(`guest ${vmid} was not booted`);
    const hasUpdate = (await runInGuest(system, `ls ${dropIns} || true`)).includes('update.conf');
    verdicts.push(
      ...(await verifyGuest(system, { release: 'v1', boots }, runInGuest)),
      createVerdict(`${name} ${isKept ? 'keeps its update' : 'is rolled back'}`, hasUpdate === isKept ? [] : ['the opposite is true']),
    );
  }
  printSection('proxroll report --verbose', await readOnNode('proxroll report --verbose'));
  printSection('saved log', savedLog.split('\n').slice(0, 12).join('\n'));
  printSection('obligations', formatVerdicts(verdicts));
  return verdicts;
}
