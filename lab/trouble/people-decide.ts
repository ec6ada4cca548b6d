/** What people decide: the plan that the timer may carry out, a pause after a node, and windows in which it goes on. */
import { putBack } from '../afterwards.ts';
import { packageChanges } from '../evidence.ts';
import { told } from '../operator.ts';
import { packagesOf } from '../release.ts';
import { untilOver } from '../service.ts';
import { until } from '../ssh.ts';
import { verdict } from '../verdict.ts';
import { statusOf } from './carry-on.ts';
import { untilNoted } from './journal.ts';
import { endedWell, nothingOnLoan } from './obligations.ts';
import { showEvidence } from './shown.ts';
import { configure, makeStage, onCarrier, say } from './stage.ts';
import type { RunEvent } from '../../src/model/run/event.ts';
import type { Verdict } from '../verdict.ts';
import type { Stage, TroublePlan } from './stage.ts';

/** It is published when all others of the release are approved. */
const late = 'pve-firewall';

export async function provePeopleDecide(plan: TroublePlan): Promise<readonly Verdict[]> {
  const stage = await makeStage(plan, { upgrade: false });
  const { cluster, carrier, world } = stage;
  const homes = new Map(world.guests.all.map(({ vmid, node }) => [vmid, node]));
  await configure(stage, withWindow(0, 24));
  await cluster.repository.add(packagesOf('trixie', 'v2').filter(({ name }) => name !== late));
  await told(cluster, 'proxroll approve --yes');
  await cluster.repository.publish('v2');
  const waited = await byTimer(stage);
  const untouched = (await packageChanges(cluster)).map(({ host, name }) => `${name} on ${host}`);

  await told(cluster, 'proxroll approve --yes');
  const startedMs = Date.now();
  const running = byTimer(stage);
  const isUpgrade = (event: RunEvent) => event.type === 'step.started' && /^pve\/\w+\/upgrade$/.test(event.step);
  await untilNoted(carrier, 'the first upgrade', 5 * 60_000, isUpgrade);
  const logs = 'cat /var/lib/proxroll/runs/*/upgrade-*.log 2>/dev/null || true';
  const begun = await until('the log of apt', 60_000, async () => (await onCarrier(stage, logs)).trimEnd() || undefined, 100);
  await told(cluster, 'proxroll pause --after-node');
  await running;
  const whole = await onCarrier(stage, logs);
  const paused = await statusOf(cluster);
  const away = world.guests.all.filter(({ vmid, node }) => homes.get(vmid) !== node).map(({ title }) => title);
  const between = [
    verdict('pause --after-node: the first node is finished, and no other one is begun', [
      ...(paused.phase === 'paused' && paused.paused?.code === 'asked' ? [] : [`it is ${paused.phase} ${paused.paused?.code ?? ''}`]),
      ...(paused.nodes.map(({ status }) => status).join(' ') === 'done waiting waiting' ? [] : [JSON.stringify(paused.nodes)]),
    ]),
    verdict('pause --after-node: no guest is away from home', away),
    ...(await putBack(cluster)),
    await nothingOnLoan(cluster),
  ];

  await configure(stage, withWindow(3, 1));
  await told(cluster, 'proxroll resume');
  const closed = await statusOf(cluster);
  await configure(stage, withWindow(0, 24));
  await byTimer(stage);
  const { phase } = await statusOf(cluster);
  const evidence = await showEvidence(stage, startedMs);
  return [
    verdict('a package that was added since the approval is named, and the timer waits', [
      ...(/has changed since plan \w+ was approved/.test(waited) && waited.includes(`${late} from `) ? [] : [waited]),
      ...untouched,
    ]),
    verdict(
      "apt's log is in the run's folder while it grows",
      whole.startsWith(begun) && whole.trimEnd().length > begun.length ? [] : [`first: ${begun}`, `then: ${whole}`],
    ),
    ...between,
    verdict('outside of its windows the run waits', closed.paused?.code === 'window.closed' ? [] : [JSON.stringify(closed.paused)]),
    ...(await endedWell(stage, evidence, { phase, pauses: [], resumes: 2 })),
  ];
}

/** @param inHours when it opens, from the beginning of this hour on */
function withWindow(inHours: number, hours: number): readonly string[] {
  const from = new Date().getUTCHours() + inHours;
  const clock = (hour: number) => `${String(hour % 24).padStart(2, '0')}:00`;
  return ['timer: approved-plans', 'time_zone: UTC', 'windows:', `  - daily ${clock(from)}-${clock(from + hours)}`];
}

/** Lets the timer start the service at once, and waits for the end. @returns its log */
async function byTimer(stage: Stage): Promise<string> {
  const invocation = () => onCarrier(stage, 'systemctl show --property=InvocationID --value proxroll.service');
  const before = await invocation();
  const now = '[Timer]\\nOnCalendar=\\nOnActiveSec=1\\nAccuracySec=100ms\\n';
  say(stage, 'the time of proxroll.timer has come');
  await onCarrier(
    stage,
    `mkdir -p /run/systemd/system/proxroll.timer.d; printf '${now}' >/run/systemd/system/proxroll.timer.d/lab.conf
systemctl daemon-reload; systemctl restart proxroll.timer`,
  );
  await until('the timer to start the service', 30_000, async () => ((await invocation()) === before ? undefined : true));
  await untilOver(stage.cluster);
  const log = await onCarrier(stage, 'journalctl --unit=proxroll.service --output=cat --no-pager --lines=40');
  console.log(log);
  return log;
}
