/**
 * The `page` proof holds the cluster and approves a plan in the browser, lets the timer meet both, and pauses and resumes the run there. An
 * open tab must come back by itself after its node reboots. The process that faces the network may read only runs, plans and the inventory,
 * and may write nothing.
 */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { LabCluster } from '../../cluster/lab-cluster.ts';
import { installProxroll, publishUpgrade } from '../../operator/install.ts';
import type { LabRun } from '../../isolation/lab-run.ts';
import { getFirstNodeAddress, runAsOperator, runAsOperatorOrThrow, captureAsOperator } from '../../operator/terminal.ts';
import { printHeading, formatSeconds, printSection, formatVerdicts } from '../../verification/report.ts';
import type { LabRequest } from '../../cli/request.ts';
import { waitForServiceEnd } from '../../operator/service.ts';
import { startServiceFromTimer } from '../../operator/timer.ts';
import { pollUntil } from '../../hosts/ssh.ts';
import { createVerdict, type Verdict } from '../../verification/verdict.ts';
import { attachSimulatedCluster, buildDefaultGuests } from '../../cluster/simulated-cluster.ts';
import { createPageVisitor } from './visitor.ts';
import { installFakePvedaemon } from './fake-pvedaemon.ts';
import { verifyOutsideChanges } from './outside-changes.ts';
import { keepOverviewOpen } from './open-tab.ts';

export async function provePage(labRun: LabRun, { deb, suite, nodes }: LabRequest): Promise<readonly Verdict[]> {
  printHeading(`page, ${suite}, ${nodes} nodes`);
  const cluster = await LabCluster.make({ suite, nodes, firmwareMs: 2_000 }, labRun);
  await cluster.start();
  await attachSimulatedCluster(cluster, buildDefaultGuests(nodes));
  await installProxroll(cluster, { deb });
  await publishUpgrade(cluster);
  const { root } = cluster.node('pve1').host;
  await writeFile(
    join(root, 'etc/proxroll/config.yaml'),
    `timer: approved-plans\n${nodes === 1 ? 'guests: { policy: { all: shutdown } }\n' : ''}`,
  );
  await installFakePvedaemon(cluster, root);
  await runAsOperatorOrThrow(cluster, 'systemctl start proxroll.timer && proxroll web on');
  const sandboxAccess = joinLines((await captureAsOperator(cluster, sandboxProbeScript)).stdout);

  const anna = createPageVisitor(getFirstNodeAddress(cluster), 'anna@pam');
  const until = new Date(Date.now() + 30 * 86_400_000).toISOString().slice(0, 10);
  const held = await anna.press('/', 'hold', 60_000, { reason: 'freeze', until });
  await anna.press('/', 'look');
  await anna.press('/plan', 'approve', 180_000);
  const beforeWithdrawal = (await anna.open('/plan')) ?? '';
  await runAsOperatorOrThrow(cluster, 'proxroll approve --withdraw');
  const afterWithdrawal = (await anna.open('/plan')) ?? 'no answer';
  const approved = await anna.press('/plan', 'approve');
  const overview = await pollUntil('the overview', 60_000, () => anna.open('/'));
  await runAsOperator(cluster, 'proxroll updates pve1; proxroll status; echo "exit $?"');
  const partialPlan = await pollUntil('the plan for an account with one node', 60_000, () =>
    createPageVisitor(getFirstNodeAddress(cluster), 'bob@pve').open('/plan'),
  );
  await startServiceFromTimer(cluster);
  const heldStart = await captureAsOperator(
    cluster,
    'while systemctl is-active proxroll | grep -qE "^active|ing$"; do sleep 1; done; journalctl --sync; journalctl -u proxroll --no-pager --output=cat; echo "$(ls /var/lib/proxroll/runs | wc -l) runs"',
  );
  const released = await anna.press('/', 'unhold');
  const tab = await keepOverviewOpen(getFirstNodeAddress(cluster), 'anna@pam');
  await startServiceFromTimer(cluster);
  const beganMs = Date.now();
  const answered: number[] = [];
  let isOver = false;
  const watching = (async () => {
    while (!isOver) {
      if ((await anna.open('/')) !== undefined) answered.push(Date.now());
      await new Promise((resolve) => setTimeout(resolve, 500));
    }
  })();
  let resumed = '';
  if (nodes > 1) {
    await anna.press('/', 'pause', 180_000);
    resumed = await anna.press('/', 'resume', 600_000);
  }
  const ended = await waitForServiceEnd(cluster);
  const last = await pollUntil('the page after the run', 60_000, () => anna.open('/'));
  const tabFaults = await tab.finish();
  const [, runPath] = /href="(\/runs\/[^"]+)"/.exec(last) ?? [];
  const [, upgradeLogPath = '/no-log'] = /href="([^"]+upgrade-pve1\.log)"/.exec((await anna.open(runPath ?? '/runs')) ?? '') ?? [];
  const upgradeLog = (await anna.open(upgradeLogPath)) ?? 'no answer';
  isOver = true;
  await watching;
  const gaps = answered.slice(1).map((atMs, index) => atMs - (answered[index] ?? atMs));
  const outsideChanges = await verifyOutsideChanges(cluster);
  const { stdout: log } = await captureAsOperator(
    cluster,
    'journalctl -u proxroll -u proxroll-resume --no-pager --output=cat | grep -E " by | paused|resumed"',
  );
  await runAsOperator(
    cluster,
    'journalctl -b -u "proxroll-page*" --no-pager | tail -n 30; systemctl --failed --no-legend; proxroll web off',
  );
  const left = (
    await captureAsOperator(
      cluster,
      'find /var/lib/proxroll -group proxroll-page; systemctl is-active proxroll-page.socket proxroll-page-watch.socket | uniq',
    )
  ).stdout.trim();

  const findMismatch = (text: string, wanted: RegExp) => (wanted.test(text) ? [] : [text]);
  const verdicts = [
    createVerdict(
      'the network-facing service can only read runs, plans and the inventory, and cannot write',
      findMismatch(sandboxAccess, /^reads runs; 10 refused; 0 open$/),
    ),
    createVerdict(
      'the sandboxed root process sets and ends a hold',
      findMismatch(`${held}; ${released}`, /^Patching is on hold: no scheduled run will start until \w+ \d.*; The hold was released/),
    ),
    createVerdict(
      'the timer starts nothing during that hold, although a plan is approved',
      findMismatch(heldStart.stdout, /on hold.*freeze, by anna@pam[^]*\b0 runs/),
    ),
    createVerdict('an approval that the terminal withdraws is gone at the next request', [
      ...findMismatch(beforeWithdrawal, /Approved by anna@pam/),
      ...findMismatch(afterWithdrawal, /^(?![^]*Approved by)[^]*Approve the plan/),
    ]),
    createVerdict(
      'a check for updates fills the machine table',
      findMismatch(overview, /(needs? attention|ha(s|ve) updates)[^]*href="\/machines\/node\/pve1"/),
    ),
    createVerdict('an account with one node sees only that node, and cannot start', [
      ...findMismatch(partialPlan, /<b>pve1<\/b>/),
      ...(partialPlan.match(/pve[2-9]|\b(?:vm|ct) \d+|id="do-/g) ?? []),
    ]),
    createVerdict(
      'a plan was approved on the page, which named the hold',
      findMismatch(approved, /The plan is approved, but a hold skips/),
    ),
    createVerdict('the timer ran the approved plan', findMismatch(log, /began on pve1 .* by the timer/)),
    ...(nodes === 1
      ? []
      : [
          createVerdict('the run was paused and resumed on the page, and the user was recorded', [
            ...findMismatch(resumed, /^The run continues/),
            ...findMismatch(log, /resumed by anna@pam/),
          ]),
        ]),
    createVerdict('the run finished', ended.phase === 'finished' ? [] : [`it is ${ended.phase}`]),
    createVerdict('the page reconnected after its node rebooted, and shows the result', findMismatch(last, /Last run: \d+ nodes? patched/)),
    createVerdict('a tab that stayed open did so too', tabFaults),
    createVerdict("the run's page has apt's log", findMismatch(upgradeLog, /<pre class="log">[^]*Setting up/)),
    ...outsideChanges,
    createVerdict('turning the page off leaves nothing listening', left === 'inactive' ? [] : [left]),
  ];
  printSection(
    'figures',
    `  the run took ${formatSeconds(Date.now() - beganMs)}; the page did not answer for ${formatSeconds(Math.max(...gaps))} at most`,
  );
  printSection('obligations', formatVerdicts(verdicts));
  return verdicts;
}

function joinLines(text: string): string {
  return text.trim().replaceAll('\n', '; ');
}

/** This script tries to read and write files as the page's user, in the namespaces of its process and without any capabilities. */
const sandboxProbeScript = `pid=$(systemctl show -p MainPID --value proxroll-page)
inside() { nsenter -t "$pid" -m -n -i setpriv --reuid proxroll-page --regid proxroll-page --clear-groups --bounding-set=-all --no-new-privs -- "$@" 2>/dev/null; }
mkdir -p /var/lib/proxroll/ssh && echo secret >/var/lib/proxroll/ssh/id && echo secret >/var/lib/proxroll/request.env
inside ls /var/lib/proxroll/runs >/dev/null && echo 'reads runs'
refused=0; open=0
try() { if inside "$@" >/dev/null; then open=$((open + 1)); echo "open: $*"; else refused=$((refused + 1)); fi; }
try cat /var/lib/proxroll/ssh/id; try cat /var/lib/proxroll/request.env; try cat /etc/proxroll/config.yaml; try cat /root/.ssh/id_rsa
try cat /etc/pve/local/pve-ssl.key; try ls /etc/pve/priv; try touch /var/lib/proxroll/runs/new; try touch /var/lib/proxroll/plans/new; try touch /var/lib/proxroll/inventory/new; try systemctl start proxroll.service
rm -r /var/lib/proxroll/ssh /var/lib/proxroll/request.env
echo "$refused refused"; echo "$open open"`;
