/**
 * The `setup` proof installs the package on a single server, answers `proxroll setup` in a terminal, and lets the next night pass.
 *
 * It does so once for each answer about the nodes, with a purge after each, and the second time it then reverses every answer. Both times begin on a Saturday, because the timer's packaged
 * time is on Sunday. The clock is moved to each start that systemd announces, and the proof never touches a unit.
 */
import { appendFile, cp, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { createSimNtfy } from '../../../sim/services/notification-receivers.ts';
import { MiB, type GuestSpec } from '../../../sim/world/spec.ts';
import type { World } from '../../../sim/world/world.ts';
import type { LabRequest } from '../../cli/request.ts';
import { LabCluster } from '../../cluster/lab-cluster.ts';
import { attachSimulatedCluster } from '../../cluster/simulated-cluster.ts';
import { switchAddress } from '../../hosts/network.ts';
import type { LabRun } from '../../isolation/lab-run.ts';
import { ctrlC, enter, typeInTerminal } from '../../operator/dialogue.ts';
import { prepareBaseFileSystem } from '../../rootfs.ts';
import { prepareTools } from '../../tools.ts';
import { formatVerdicts, printHeading, printSection } from '../../verification/report.ts';
import { createVerdict, findMissingText, type Verdict } from '../../verification/verdict.ts';
import { serveGuestAgentSockets } from '../patching/agents.ts';
import {
  buildMachineLayers,
  createGuestSystem,
  mirrorGuestPowerState,
  routeGuestExecCommands,
  type BootedGuestSystem,
} from '../patching/systems.ts';
import { CalendarNode, getDateInNextYear } from '../schedules/calendar-node.ts';
import { serveOnSwitch } from '../trouble/notification-receivers.ts';

interface Site {
  readonly cluster: LabCluster;
  readonly world: World;
  readonly node: CalendarNode;
  readonly addGuest: (vmid: number, spec: Omit<GuestSpec, 'on'>) => Promise<void>;
  /** Returns the version of `libfix` on each machine, such as `pve1 0, wiki 1`. */
  readonly readFixes: () => Promise<string>;
  readonly typeInGuest: (vmid: number, script: string) => Promise<string>;
  readonly expect: (requirement: string, text: string, pattern: RegExp) => void;
}

const [firstSunday, secondSunday] = [7, 14];
const configFile = '/etc/proxroll/config.yaml';
const scriptMark = '/root/script-has-run';
const installFix = 'apt-get -q update && apt-get -qy install libfix';
const showSettings = `find /etc/proxroll /etc/systemd/system -printf '%p %s %T@\\n' | sort | cksum
systemctl show proxroll.timer -p ActiveState -p UnitFileState -p TimersCalendar`;
/** The lab's own files have `proxroll-lab` in their names, except for its drop-ins on bookworm. */
const showLeftovers = `find / /run -xdev -name '*proxroll*' ! -path '*proxroll*lab*' ! -path /root/proxroll.deb ! -path '/etc/*.service.d'
systemctl list-units --all --no-legend 'proxroll*' | grep -v proxroll-lab`;

export async function proveSetup(labRun: LabRun, { deb, suite }: LabRequest): Promise<readonly Verdict[]> {
  printHeading(`from the installation to the next night, ${suite}`);
  const cluster = await LabCluster.make({ suite, nodes: 1, firmwareMs: 2_000 }, labRun);
  await cluster.start();
  const storages = { zfs: { type: 'zfspool', content: 'rootdir,images' }, local: { type: 'dir', content: 'backup' } };
  const world = await attachSimulatedCluster(cluster, {}, { storages });
  const layers = await buildMachineLayers(await prepareBaseFileSystem(suite, await prepareTools()), cluster, labRun);
  const systems = new Map<number, BootedGuestSystem>();
  mirrorGuestPowerState(world, systems);
  routeGuestExecCommands(cluster, world, systems);
  const verdicts: Verdict[] = [];
  const site: Site = {
    cluster,
    world,
    node: new CalendarNode(cluster),
    addGuest: async (vmid, spec) => {
      const guest = world.addGuest(vmid, { ...spec, on: 'pve1', storage: 'zfs', memoryBytes: 512 * MiB });
      const system = await createGuestSystem(guest, layers, cluster, labRun);
      systems.set(vmid, system);
      await system.switchOn();
      await serveGuestAgentSockets(cluster, world, new Map([[vmid, system]]));
      await cluster.ssh.run(system.address, installFix);
    },
    readFixes: async () => {
      const showFix = "echo -n $(uname -n) $(dpkg-query -W -f='${Version}' libfix)";
      return (await Promise.all([...cluster.nodes, ...systems.values()].map(({ address }) => cluster.ssh.run(address, showFix)))).join(
        ', ',
      );
    },
    typeInGuest: (vmid, script) => cluster.ssh.run(systems.get(vmid)?.address ?? '', script),
    expect: (requirement, text, pattern) => void verdicts.push(createVerdict(requirement, findMissingText(text, pattern))),
  };
  await publishFix(site, 0);
  await cluster.ssh.run(cluster.node('pve1').address, installFix);
  await site.addGuest(110, { name: 'wiki', kind: 'lxc', tags: ['community-script'] });
  await site.node.installClockAndMail();
  await cp(deb, toPath(site, '/root/proxroll.deb'));
  try {
    await verifyManualNodes(site);
    await verifyScheduledNodes(site);
  } finally {
    await site.node.type('journalctl -u "proxroll*" --no-pager --output=cat');
    printSection('obligations', formatVerdicts(verdicts));
  }
  return verdicts;
}

async function verifyManualNodes(site: Site): Promise<void> {
  const { cluster, node, expect } = site;
  const ntfy = createSimNtfy();
  const topic = `http://${switchAddress}:${await serveOnSwitch(ntfy.answer)}/patches`;
  const answers = [enter, `n${enter}`, enter, `${topic}${enter}`];
  await installOnSaturday(site, firstSunday);
  const before = await node.type(showSettings);
  for (const index of answers.keys()) {
    const { questions, exitCode, screen } = await typeInTerminal(cluster, 'proxroll setup', [...answers.slice(0, index), ctrlC]);
    const outcome = `${questions.length} ${exitCode === 0 ? 'succeeded' : 'failed'} ${(await node.type(showSettings)) === before ? 'same' : 'changed'}`;
    expect(
      `Ctrl-C at question ${index + 1} changes nothing`,
      `${outcome} ${screen}`,
      new RegExp(`^${index + 1} failed same .*cancelled`, 's'),
    );
  }
  const { questions, exitCode } = await typeInTerminal(cluster, 'proxroll setup', answers);
  expect('manual: setup succeeds after four questions', `${questions.length} ${exitCode}`, /^4 0$/);
  expect('manual: the test message arrives at ntfy', ntfy.kept.map(({ title }) => title).join('\n'), /^.*test.*$/i);
  expect('only root can read the topic', await node.type('stat -c %a /etc/proxroll/ntfy.secret'), /^600 $/);
  await publishFix(site, 1);
  await passNight(site, firstSunday);
  expect('manual: the next night patches the guest, and not the server', await site.readFixes(), /^pve1 0, wiki 1$/);
  await verifyRepeat(site);
  await publishFix(site, 2);
  await passNight(site, firstSunday + 1);
  expect('manual: the night after the repeat patches the new guest too', await site.readFixes(), /^pve1 0, wiki 2, notes 2$/);
  expect('manual: the server has not rebooted', `${cluster.record.boots('pve1').length}`, /^1$/);
  printSection('ntfy', ntfy.kept.map(({ title, text }) => `${title}\n${text}`).join('\n\n'));
  await verifyPurge(site, 'manual');
}

async function verifyRepeat(site: Site): Promise<void> {
  const { cluster, node, expect } = site;
  const readConfig = (): Promise<string> => readFile(toPath(site, configFile), 'utf8');
  await appendFile(toPath(site, configFile), '# Ask Sam before changing the times.\n');
  await node.waitUntilIdle();
  const before = await readConfig();
  const idle = await typeInTerminal(cluster, 'proxroll setup', Array(4).fill(enter));
  expect(
    'a repeat with the defaults writes nothing',
    `${idle.questions.length} ${idle.exitCode} ${(await readConfig()) === before}`,
    /^4 0 true$/,
  );
  // A new container would need no line, because the first setup has enrolled all future ones.
  await site.addGuest(120, { name: 'notes', config: { agent: '1' } });
  const { questions, exitCode, screen } = await typeInTerminal(cluster, 'proxroll setup', Array(5).fill(enter));
  expect('a repeat offers only the new guest', `${questions.length} ${exitCode} ${screen}`, /^5 0 .*are new: notes\.\n/s);
  expect("a repeat keeps the owner's comment", await readConfig(), /^# Ask Sam before changing the times\.$/m);
}

async function verifyScheduledNodes(site: Site): Promise<void> {
  const { cluster, node, expect } = site;
  await installOnSaturday(site, secondSunday);
  await node.takeMail();
  const { questions, exitCode } = await typeInTerminal(cluster, 'proxroll setup', [enter, `y${enter}`, enter, enter]);
  expect('schedule: setup succeeds after four questions', `${questions.length} ${exitCode}`, /^4 0$/);
  expect("schedule: the test message arrives in root's email", await node.takeMail(), /^To: root$.*^Subject: [^\n]*test/ims);
  await publishFix(site, 3);
  await cluster.repository.publish('v2');
  await passNight(site, secondSunday);
  expect('schedule: the next night patches the guests and the server', await site.readFixes(), /^pve1 3, wiki 3, notes 3$/);
  expect('schedule: the server has rebooted once', `${cluster.record.boots('pve1').length}`, /^2$/);
  expect('schedule: the timer is on after the reboot', await node.type('systemctl is-active proxroll.timer'), /^active $/);
  expect('schedule: the run has finished', await node.type('proxroll status --json | jq -r .phase'), /^finished $/);
  expect('schedule: no unit has failed', await node.type('systemctl --failed --no-legend'), /^$/);
  printSection('mail', (await node.takeMail()).match(/^Subject:.*(\n .*)*/gm)?.join('\n') ?? '');
  await verifyInterruptions(site);
  await verifyReversals(site);
  await verifyStoppedContainer(site);
  await verifyPurge(site, 'schedule');
}

/** The kills come at rising delays after setup has stored its record, which is the last thing before it replaces the file. */
async function verifyInterruptions({ node, expect }: Site): Promise<void> {
  await node.waitUntilIdle();
  const full =
    await node.type(`cp -a /etc/proxroll /root/etc && mount -t tmpfs -o size=16k full /etc/proxroll && cp -a /root/etc/. /etc/proxroll
    cat /dev/zero >/etc/proxroll/filler 2>/dev/null; proxroll setup --guests only-tell --nodes manual 2>&1 | tail -n 4
    cmp /root/etc/config.yaml ${configFile} && echo same; ls /etc/proxroll; systemctl is-active proxroll.timer; umount /etc/proxroll`);
  expect('a full disk leaves the old file, and the timer on', full, /is full .* same config\.yaml filler active $/);
  const killed = await node.type(`proxroll setup --applications yes >/dev/null 2>&1; cp ${configFile} /root/yes
    proxroll setup --applications no >/dev/null 2>&1; cp ${configFile} /root/no
    for delay in 0 0.002 0.005 0.02; do
      touch /root/mark; proxroll setup --applications yes >/dev/null & pid=$!
      while kill -0 $pid && [ ! /var/lib/proxroll/setup.json -nt /root/mark ]; do :; done; sleep $delay; kill -9 $pid; wait $pid 2>/dev/null
      if cmp -s /root/yes ${configFile}; then echo new; elif cmp -s /root/no ${configFile}; then echo old; else echo torn; fi
      proxroll setup --applications no >/dev/null; cmp -s /root/no ${configFile} && echo reversed
    done 2>/dev/null`);
  printSection('the file after each kill', killed);
  expect('a kill leaves the old file or the new one, and setup still owns its lines', killed, /^((old|new) reversed ){4}$/);
}

/** Each step changes answers in the terminal, publishes a fix and lets a night pass. */
async function verifyReversals(site: Site): Promise<void> {
  const { cluster, node, expect } = site;
  const [yes, no] = [`y${enter}`, `n${enter}`];
  const ntfy = createSimNtfy();
  const topic = `http://${switchAddress}:${await serveOnSwitch(ntfy.answer)}/changed`;
  let night = 0;
  const answerAndWait = async (answers: readonly string[], day = secondSunday + night + 1): Promise<string> => {
    night += 1;
    await node.waitUntilIdle();
    const { exitCode, questions } = await typeInTerminal(cluster, 'proxroll setup', answers);
    await node.passTime(
      `${getDateInNextYear(1, day - 1)} 18:00`,
      (await node.type('systemctl is-active proxroll.timer; true')) === 'active ',
    );
    await publishFix(site, 3 + night);
    await site.typeInGuest(
      110,
      `rm -f ${scriptMark}; cat >/usr/bin/update <<'END'\n# community-scripts\ntouch ${scriptMark}; echo '\u2714 Updated'\nEND`,
    );
    await passNight(site, day);
    const script = await site.typeInGuest(110, `test -e ${scriptMark} && echo ran || echo idle`);
    return `${exitCode} ${questions.length === answers.length} ${await site.readFixes()} ${script.trim()}`;
  };
  expect(
    'applications, yes: the night runs the script',
    await answerAndWait([enter, enter, yes, no, `${topic}${enter}`]),
    /^0 true pve1 3, wiki 4, notes 4 ran$/,
  );
  expect('messages, ntfy: the test message arrives', ntfy.kept.map(({ title }) => title).join('\n'), /test/i);
  await node.takeMail();
  const received = ntfy.kept.length;
  // An application that cannot name its version is tried weekly, so only a night after a week proves the "no".
  expect(
    'applications and nodes, no: a night a week later patches only the packages of the guests',
    await answerAndWait([enter, no, no, no, enter], secondSunday + 14),
    /^0 true pve1 3, wiki 5, notes 5 idle$/,
  );
  expect(
    'messages, root again: mail arrives, and ntfy gets nothing',
    `${ntfy.kept.length - received} ${await node.takeMail()}`,
    /^0 To: root\n.*?^Subject: This is a test notification /ms,
  );
  expect(
    'guests, only tell me: the night patches nothing',
    await answerAndWait([no, enter, enter, enter], secondSunday + 15),
    /^0 true pve1 3, wiki 5, notes 5 idle$/,
  );
  await node.type('systemctl start proxroll-updates.service');
  // Only the node's programs see the moved clock. Package lists are dated by the kernel, so they count as stale and their totals as unknown.
  expect('guests, only tell me: the daily check lists their fix', await node.type('proxroll updates wiki'), /libfix 5 6 /);
  expect(
    'guests, no: the night patches nothing',
    await answerAndWait([enter, no, enter, enter], secondSunday + 16),
    /^0 true pve1 3, wiki 5, notes 5 idle$/,
  );
  expect('guests, no: the timer is off', await node.type('systemctl is-active proxroll.timer; true'), /^inactive $/);
  expect(
    'guests, yes again: the night patches them',
    await answerAndWait([yes, enter, enter, enter], secondSunday + 17),
    /^0 true pve1 3, wiki 8, notes 8 idle$/,
  );
}

async function verifyStoppedContainer(site: Site): Promise<void> {
  const { node, expect } = site;
  await node.waitUntilIdle();
  await node.type(`pct shutdown 110; echo 'guests.patch.wiki: { start_if_stopped: true }' >>${configFile}`);
  await publishFix(site, 9);
  await passNight(site, secondSunday + 18);
  expect('start_if_stopped: the container is stopped again after the night', await node.type('pct status 110'), /^status: stopped $/);
  expect('start_if_stopped: the night has patched it', await node.type('proxroll history wiki'), /verified: 1 package.* libfix 8 9 /);
}

async function installOnSaturday({ cluster, node, expect }: Site, sunday: number): Promise<void> {
  await node.passTime(`${getDateInNextYear(1, sunday - 1)} 12:00`, false);
  const { screen } = await typeInTerminal(cluster, 'apt install -y ./proxroll.deb');
  // apt ends with its progress bar, and with a notice that its own user cannot read a file in /root.
  const lines = screen.split('\n').filter((line) => !/^(Progress:|N:|Notice:|\s*$)/.test(line));
  expect("the package's last line names setup", lines.at(-1) ?? '', /proxroll setup$/);
}

/** Passes each start of the timer until the noon of that day. */
async function passNight({ node }: Site, day: number): Promise<void> {
  const showStart = 'date "+%F %T" -d "$(systemctl show proxroll.timer -p NextElapseUSecRealtime --value | grep . || echo 1 year)"';
  // Moving the clock executes systemd again, which would fail a unit that is talking to it.
  await node.waitUntilIdle();
  for (;;) {
    const start = (await node.type(showStart)).trim();
    if (start > `${getDateInNextYear(1, day)} 12:00`) return;
    await node.passTime(start, false);
  }
}

async function verifyPurge({ cluster, world, node, expect }: Site, answer: string): Promise<void> {
  const { screen } = await typeInTerminal(cluster, 'apt purge -y proxroll');
  expect(`${answer}: a purge leaves no file and no unit`, await node.type(showLeftovers), /^$/);
  await node.type(screen.match(/(pct|qm) delsnapshot .*/g)?.join('\n') ?? 'true');
  expect(
    `${answer}: the purge's commands delete the kept snapshots`,
    `${world.guests.all.flatMap(({ snapshots }) => snapshots).length}`,
    /^0$/,
  );
}

function publishFix({ cluster }: Site, version: number): Promise<void> {
  return cluster.repository.addToDebian([{ name: 'libfix', version: `${version}` }]);
}

function toPath({ cluster }: Site, path: string): string {
  return join(cluster.node('pve1').host.root, path);
}
