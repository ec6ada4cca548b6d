/**
 * The `guest-release` proof checks a guest with real applications for Debian 13, and upgrades a plain one with nothing but the printed
 * commands. A run patches the plain guest before and after, so the refresh in between compares it with a baseline from Debian 12.
 */
import { Exit } from '../../../src/cli/errors/exit-codes.ts';
import type { LabRequest } from '../../cli/request.ts';
import type { LabRun } from '../../isolation/lab-run.ts';
import { findUnprintedCommands, runJsonCheck } from '../maintenance/release-check.ts';
import { captureAsOperator, runAsOperator, runAsOperatorOrThrow } from '../../operator/terminal.ts';
import type { Suite } from '../../suite.ts';
import { formatVerdicts, printHeading, printSection } from '../../verification/report.ts';
import { createVerdict, type Verdict } from '../../verification/verdict.ts';
import { applicationSetup, expectedProblems } from './applications.ts';
import { createSite, waitForBoot, type Site } from './site.ts';

export async function proveGuestRelease(labRun: LabRun, { deb }: LabRequest): Promise<readonly Verdict[]> {
  printHeading('guests from Debian 12 to 13');
  const site = await createSite(labRun, deb);
  await site.mirror.bookworm.addToDebian([{ name: 'lab-tool', version: '1' }]);
  await site.plain.runScript('apt-get -q update; apt-get -qy install lab-tool');
  const verdicts = [
    ...(await verifyPredictions(site)),
    await verifyPatching(site, 'bookworm', '2'),
    ...(await verifyUpgrade(site)),
    await verifyRefresh(site),
    await verifyPatching(site, 'trixie', '3'),
  ];
  const snapshots = site.plain.guest.snapshots.join();
  verdicts.push(createVerdict("only the owner's snapshot stays", snapshots === 'before-debian-13' ? [] : [`snapshots: ${snapshots}`]));
  printSection('obligations', formatVerdicts(verdicts));
  return verdicts;
}

const checksumScript = 'find /etc /opt /tmp /var/lib/apt /var/lib/dpkg/status -type f ! -name lock -exec md5sum {} +';

async function verifyPredictions({ cluster, apps }: Site): Promise<readonly Verdict[]> {
  await apps.runScript(applicationSetup);
  const command = 'proxroll check apps --release 13';
  const before = (await apps.runScript(checksumScript)).split('\n');
  const { findings, exitCode } = await runJsonCheck(cluster, command);
  const after = (await apps.runScript(checksumScript)).split('\n');
  const texts = findings.map(({ headline, evidence }) => `${headline}: ${evidence}`);
  printSection('findings', texts.join('\n'));
  const expected = [...Object.values(expectedProblems), /third-party repository is not available.*404/];

  await apps.runScript(findings.find(({ check }) => check === 'release-sysctl')?.advice ?? '');
  const acceptances = findings.flatMap(({ advice }) => /--accept \S+/.exec(advice)?.[0] ?? []);
  const exitCodes = [exitCode, await runAsOperator(cluster, [command, ...acceptances].join(' '))];
  await runAsOperatorOrThrow(cluster, 'pct shutdown 110');
  return [
    ...Object.entries(expectedProblems).map(([problem, pattern]) =>
      createVerdict(`the check predicts that ${problem}`, texts.some((text) => pattern.test(text)) ? [] : ['no finding says so']),
    ),
    createVerdict(
      "it reports nothing else but the vendor's repository",
      texts.filter((text) => !expected.some((pattern) => pattern.test(text))),
    ),
    createVerdict(
      'it changes nothing',
      [...before, ...after].filter((line) => !(before.includes(line) && after.includes(line))),
    ),
    createVerdict(
      'it blocks until its advice is followed',
      exitCodes[0] === Exit.blocked && exitCodes[1] === Exit.ok ? [] : [`exit codes ${exitCodes.join()}`],
    ),
  ];
}

async function verifyUpgrade({ cluster, plain }: Site): Promise<readonly Verdict[]> {
  const check = 'proxroll check plain --release 13';
  const { stdout: text } = await captureAsOperator(cluster, check);
  const { findings, sequence } = await runJsonCheck(cluster, check);
  const steps = sequence.flatMap((plan) => plan.steps);
  const mistaken = await captureAsOperator(cluster, steps.find(({ command }) => command.includes('apt-get clean'))?.command ?? 'true');
  for (const { node, command } of steps) {
    if (node === 'pve1') {
      await runAsOperatorOrThrow(cluster, command);
      await waitForBoot(plain);
    } else console.log(`\nroot@plain:~# ${command}\n${(await plain.runScript(`set +e; ${command}`)).slice(-300)}`);
  }
  const state = await plain.runScript('. /etc/os-release; echo $VERSION_ID; dpkg --audit; apt-get -s dist-upgrade | grep ^Inst || true');
  return [
    createVerdict(
      'the check finds no problem in a plain guest',
      findings.map(({ headline }) => headline),
    ),
    createVerdict('a command for the guest does nothing on the node', mistaken.exitCode === 1 && mistaken.stdout === '' ? [] : ['it ran']),
    createVerdict('the text shows the same commands as the JSON', findUnprintedCommands(text, sequence)),
    createVerdict(
      'they take it to Debian 13, and restart it',
      state === '13\n' && plain.boots === 2 ? [] : [`${plain.boots} boots; ${state}`],
    ),
  ];
}

async function verifyRefresh({ cluster }: Site): Promise<Verdict> {
  const { stdout } = await captureAsOperator(cluster, 'proxroll updates --refresh >/dev/null; proxroll updates plain');
  const isHealthy = stdout.startsWith('ct 111 (plain): up to date\n') && stdout.includes('13 (trixie)');
  return createVerdict('the next refresh finds the guest up to date and without a problem', isHealthy ? [] : [stdout]);
}

async function verifyPatching({ cluster, plain, mirror }: Site, suite: Suite, version: string): Promise<Verdict> {
  await mirror[suite].addToDebian([{ name: 'lab-tool', version }]);
  await plain.runScript('apt-get -q update');
  const exitCode = await runAsOperator(cluster, 'proxroll run plain --yes');
  const installed = await plain.runScript('dpkg-query --show lab-tool');
  const isPatched = exitCode === Exit.ok && installed === `lab-tool\t${version}\n` && !plain.isRolledBack;
  return createVerdict(`a run patches and verifies the guest on ${suite}`, isPatched ? [] : [`exit code ${exitCode}; ${installed}`]);
}
