/** The `update-commands` proof runs `update` commands in real Debian guests that have no pending packages. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { MiB, type GuestSpec } from '../../../sim/world/spec.ts';
import type { LabRequest } from '../../cli/request.ts';
import { LabCluster } from '../../cluster/lab-cluster.ts';
import { attachSimulatedCluster } from '../../cluster/simulated-cluster.ts';
import type { LabRun } from '../../isolation/lab-run.ts';
import { installProxroll } from '../../operator/install.ts';
import { waitForServiceEnd } from '../../operator/service.ts';
import { getFirstNodeAddress, runAsOperator, runAsOperatorOrThrow } from '../../operator/terminal.ts';
import { formatVerdicts, printHeading, printSection } from '../../verification/report.ts';
import { createVerdict, type Verdict } from '../../verification/verdict.ts';
import { shopPort } from './packages.ts';
import { bootGuestSystems, type BootedGuestSystem } from './systems.ts';
import { verifyGuest } from './verify-guest.ts';

const runsFile = '/root/update-runs';
const memoryBytes = 512 * MiB;

interface UpdateCommandCase {
  readonly spec: GuestSpec & { readonly name: string };
  readonly update: string;
  readonly snapshot: boolean;
  /** A rollback causes a second boot. */
  readonly boots: number;
  /** A row of the report has the planned work, and then its result. */
  readonly reported: RegExp;
  /** A script that prints `ok` in the guest if the run left it as expected. */
  readonly check: readonly [title: string, script: string];
}

// The brackets keep pgrep from matching its own command line.
const cases: Readonly<Record<number, UpdateCommandCase>> = {
  110: {
    spec: { on: 'pve1', name: 'wiki', kind: 'lxc', memoryBytes },
    update: `echo "\${HOME}" >>${runsFile}; sleep 1001 & sleep 20; echo updated`,
    snapshot: true,
    boots: 1,
    reported: /wiki\) done; (update command \([^)]*\)); \1 changed nothing;/,
    check: [
      'ran its command once although proxroll was killed, and keeps the daemon that it started',
      `[ "$(cat ${runsFile})" = /root ] && pgrep -f '^[s]leep 1001' >/dev/null && echo ok`,
    ],
  },
  120: {
    spec: { on: 'pve1', name: 'till', memoryBytes, config: { agent: '1' } },
    update: 'echo broken >/usr/lib/shop/serve.mjs; systemctl restart shop',
    snapshot: true,
    boots: 2,
    reported: /till.*shop\.service is not running.*the guest was rolled back to its snapshot/,
    check: ['has its old application back', 'grep -q createServer /usr/lib/shop/serve.mjs && echo ok'],
  },
  130: {
    spec: { on: 'pve1', name: 'stuck', kind: 'lxc', memoryBytes },
    update: `setsid sleep 1002 & trap '' TERM; seq $((300 * 1000)); echo waiting; sleep 1003`,
    snapshot: false,
    boots: 1,
    reported: /stuck.*made no progress within its time limit \(deadlines\.update\) and was stopped.*300000 \/ waiting/,
    check: [
      'has no process, unit or large log left of its command',
      `! pgrep -f '^[s]leep 100[23]' && ! systemctl list-units --all | grep proxroll-update && [ "$(du -sk /var/lib/proxroll-update | cut -f1)" -lt 400 ] && echo ok`,
    ],
  },
  140: {
    spec: { on: 'pve1', name: 'notes', kind: 'lxc', memoryBytes },
    update: 'cp /bin/true /usr/local/bin/notes',
    snapshot: true,
    boots: 1,
    reported: /notes\) done; (update command \([^)]*\)); \1;/,
    check: ['has its new program', '/usr/local/bin/notes && echo ok'],
  },
};

export async function proveUpdateCommands(labRun: LabRun, { deb, suite }: LabRequest): Promise<readonly Verdict[]> {
  printHeading(`update commands in guests, ${suite}`);
  const cluster = await LabCluster.make({ suite, nodes: 1, firmwareMs: 2_000 }, labRun);
  await cluster.start();
  const entries = Object.entries(cases);
  const world = await attachSimulatedCluster(cluster, Object.fromEntries(entries.map(([vmid, { spec }]) => [vmid, spec])));
  const systems = [...(await bootGuestSystems(cluster, world, labRun)).values()];
  const runInGuest = ({ address }: BootedGuestSystem, script: string) => cluster.ssh.run(address, script);
  const hasCommandRun = async () =>
    (await Promise.all(systems.map((system) => runInGuest(system, `cat ${runsFile} || true`)))).some(Boolean);
  await installProxroll(cluster, { deb });
  const patch = entries.map(
    ([vmid, { spec, update, snapshot }]) => [vmid, { name: spec.name, update, snapshot, checks: [`http://:${shopPort}/`] }] as const,
  );
  const config = {
    guests: { policy: { all: 'shutdown' }, patch: Object.fromEntries(patch) },
    deadlines: { update: 1 },
    keep_snapshot_days: 0,
  };
  await writeFile(join(cluster.node('pve1').host.root, 'etc/proxroll/config.yaml'), JSON.stringify(config));

  await runAsOperator(cluster, 'proxroll check; proxroll run --stage guests --dry-run; proxroll rehearse');
  const verdicts = [createVerdict('check, --dry-run and rehearse run no command', (await hasCommandRun()) ? ['a command ran'] : [])];
  await runAsOperatorOrThrow(
    cluster,
    'proxroll run --yes --stage guests & until systemctl --quiet is-active proxroll; do sleep 0.2; done; sleep 2; kill $!',
  );
  for (const endMs = Date.now() + 5 * 60_000; Date.now() < endMs && !(await hasCommandRun());) await delay(1_000);
  await runAsOperatorOrThrow(
    cluster,
    'systemctl kill -s KILL proxroll; sleep 1; systemctl reset-failed proxroll; systemctl start proxroll',
  );
  const { phase } = await waitForServiceEnd(cluster);

  const { stdout } = await cluster.ssh.try(getFirstNodeAddress(cluster), 'proxroll report --verbose');
  const report = stdout.replaceAll(/\s+/g, ' ');
  verdicts.push(
    createVerdict('the run finished', phase === 'finished' ? [] : [`it is ${phase}`]),
    createVerdict(
      'no snapshot is left but what a rollback has saved',
      world.guests.all.flatMap(({ snapshots }) => snapshots).filter((snapshot) => !snapshot.endsWith('-saved')),
    ),
  );
  for (const system of systems) {
    const { name, vmid } = system.guest;
    const expected = cases[vmid];
    if (expected === undefined) continue;
    const [title, script] = expected.check;
    const printed = await runInGuest(system, `${script} || true`);
    verdicts.push(
      ...(await verifyGuest(system, { release: 'v1', boots: expected.boots }, runInGuest)),
      createVerdict(`${name} ${title}`, printed === 'ok\n' ? [] : [`the check printed "${printed}"`]),
      createVerdict(`${name} is reported with its result`, expected.reported.test(report) ? [] : [expected.reported.source]),
    );
  }
  printSection('proxroll report --verbose', stdout);
  printSection('obligations', formatVerdicts(verdicts));
  return verdicts;
}
