/** The lab's command line. The proofs that it offers are listed in `catalog.ts`. */
import { execFileSync } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { access, open, readFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import {
  proofCatalog,
  changeRuns,
  getProofTimeoutMinutes,
  isProofName,
  listAllRuns,
  listGuardingRuns,
  listReleaseRuns,
  type ProofRun,
} from './catalog.ts';
import { findChangedCode, readSourceChanges } from './changed-code.ts';
import { recordPass, skipPassedParts } from '../test/runner/checkpoints.ts';
import { applicationCases } from './proofs/applications/cases.ts';
import { cephProofParts } from './proofs/ceph/parts.ts';
import { realBootParts } from './proofs/real-boots/parts.ts';
import { runInLabNamespaces, getCurrentLabRun } from './isolation/namespaces.ts';
import { readCpuTimeMs, removeAbandonedLabRuns, withLabRun } from './isolation/lab-run.ts';
import { gitInstallPackages, prepareNpmCache } from './packages/git-source.ts';
import { buildPreviousReleasePackage, previousRelease } from './previous-release.ts';
import { hashProofCode } from './proof-code.ts';
import { prepareBaseFileSystem } from './rootfs.ts';
import { readMachineCapacity, runProofsWithinCapacity } from './cli/scheduler.ts';
import { openHostShell } from './cli/shell.ts';
import { isDebianSuite } from './suite.ts';
import { LabUnavailableError, prepareTools, type LabTools } from './tools.ts';
import { runFaultProofs, findUnknownFaultProofs } from './proofs/trouble/runner.ts';
import type { LabRun } from './isolation/lab-run.ts';
import type { LabRequest } from './cli/request.ts';
import { updatedGuests } from './proofs/real-updates/guests.ts';

const usage = `usage: node --import tsx lab/index.ts COMMAND
  prove DEB [--seed N]          what a change must pass: whole runs on a cluster and on network devices
  prove-release DEB [--at-once N]
                                the proofs of every release
  prove-changed DEB [--at-once N]
                                the further proofs whose source has changed since the previous release
  prove-all DEB [--only PROOF,...] [--at-once N]
                                every proof below, in each variant that lab/catalog.ts lists
${Object.entries(proofCatalog)
  .map(([name, { usage: words, summary }]) => formatUsageLine(`${name} ${words}`, summary))
  .join('\n')}
  selfcheck                     boots hosts and tries what the lab promises, without proxroll
  up [--ceph]                   boots hosts and keeps them until Ctrl-C
  shell HOST [COMMAND...]       a shell on a host of the lab that is up
  clean                         removes what a killed run left
Single proofs except trouble and ceph, and selfcheck and up, take --suite bookworm|trixie (default trixie), those with hosts --nodes 1 to 5 (default 3)
`;

function formatUsageLine(command: string, summary: string): string {
  return command.length < 30 ? `  ${command.padEnd(30)}${summary}` : `  ${command}\n${' '.repeat(32)}${summary}`;
}

async function main(): Promise<number> {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: {
      suite: { type: 'string', default: 'trixie' },
      nodes: { type: 'string', default: '3' },
      'ssh-user': { type: 'string' },
      install: { type: 'string', default: 'deb' },
      figures: { type: 'string' },
      previous: { type: 'string' },
      record: { type: 'boolean', default: false },
      ceph: { type: 'boolean', default: false },
      only: { type: 'string', default: '' },
      seed: { type: 'string' },
      'at-once': { type: 'string' },
    },
  });
  const nodes = Number(values.nodes);
  const [command, argument, ...words] = positionals;
  if (command === undefined || !isDebianSuite(values.suite) || !(nodes >= 1 && nodes <= 5)) return printUsageError();
  if (values.install !== 'deb' && (values.install !== 'git' || command !== 'run')) return printUsageError();
  if (command === 'clean') return removeAbandonedLabs();
  if (command === 'shell') return openHostShell(argument ?? 'pve1', words);
  const user = values['ssh-user'];
  const request = {
    command,
    suite: values.suite,
    nodes,
    deb: resolve(argument ?? ''),
    ...(user === undefined ? {} : { sshUser: user }),
    only: values.only.split(',').filter((name) => name !== ''),
    seed: Number(values.seed ?? randomInt(1, 1_000_000)),
    ...(values['at-once'] === undefined ? {} : { atOnce: Number(values['at-once']) }),
    installsFromGit: values.install === 'git',
    record: values.record,
    ceph: values.ceph,
    ...(values.previous === undefined ? {} : { previous: resolve(values.previous) }),
    ...(values.figures === undefined ? {} : { figures: resolve(values.figures) }),
  };
  if (!isValidSelection(request) || !(request.seed > 0) || !((request.atOnce ?? 1) >= 1)) return printUsageError();
  const labRun = getCurrentLabRun();
  return labRun === undefined ? runOutsideNamespaces(request) : runInsideNamespaces(request, labRun);
}

function isValidSelection({ command, only }: LabRequest): boolean {
  if (command === 'prove-release' || command === 'prove-changed') return only.length === 0;
  if (command === 'prove-all') return only.every(isProofName);
  if (command === 'ceph') return only.every((name) => cephProofParts.some((part) => part === name));
  if (command === 'real-boots') return only.every((name) => realBootParts.some((part) => part === name));
  if (command === 'compose' || command === 'storage') return true;
  if (command === 'real-updates') return only.every((name) => updatedGuests.some((guest) => guest.name === name));
  if (command === 'applications') return only.every((name) => Object.hasOwn(applicationCases, name));
  return command === 'apt' || findUnknownFaultProofs(only).length === 0;
}

/** Downloads everything that needs the network, runs the command inside the namespaces, and always cleans up afterwards. */
async function runOutsideNamespaces(request: LabRequest): Promise<number> {
  if (!['selfcheck', 'up', 'loaders', 'quick-boot', 'storage'].includes(request.command)) await access(request.deb);
  const selected = selectRuns(request);
  const runs = selected === undefined ? undefined : skipPassedParts(selected, getCheckpointName);
  const tools = await prepareTools();
  await Promise.all([...new Set((runs ?? [request]).map(({ suite }) => suite))].map((suite) => prepareBaseFileSystem(suite, tools)));
  if (runs === undefined) await downloadProofDependencies(request, tools);
  await removeAbandonedLabs();
  const stop = new AbortController();
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(signal, () => stop.abort());
  if (request.command === 'trouble') return runFaultProofs(request, stop.signal);
  if (runs === undefined) return (await runInNewLab(process.argv.slice(2), stop.signal)).exitCode;
  return runProofs(runs, request, tools, stop.signal);
}

/** Returns the runs of a command that stands for several proofs. */
function selectRuns({ command, only }: LabRequest): readonly ProofRun[] | undefined {
  if (command === 'prove') return changeRuns;
  if (command === 'prove-all') return listAllRuns(only);
  if (command === 'prove-release') return listReleaseRuns();
  if (command !== 'prove-changed') return undefined;
  const runs = listGuardingRuns(findChangedCode(readSourceChanges(fileURLToPath(new URL('..', import.meta.url)), previousRelease.commit)));
  const names = [...new Set(runs.map(({ proof }) => proof))];
  console.log(`the proofs whose source has changed since ${previousRelease.version}: ${names.join(', ') || 'none'}`);
  return runs;
}

/** Downloads what this proof needs in addition to the base file system. */
async function downloadProofDependencies(
  { command, suite, only, previous, ceph, installsFromGit }: LabRequest,
  tools: LabTools,
): Promise<void> {
  switch (ceph === true ? 'ceph' : command) {
    case 'ceph':
      await prepareBaseFileSystem('trixie', tools, (await import('./proofs/ceph/packages.ts')).cephPackages);
      break;
    case 'real-boots':
      await (await import('./proofs/real-boots/disk.ts')).downloadNodeDiskInputs();
      break;
    case 'applications':
      await (await import('./proofs/applications/prove.ts')).downloadApplications(suite, only);
      break;
    case 'real-updates':
      await (await import('./proofs/real-updates/prove.ts')).downloadRealUpdates();
      break;
    case 'run':
      if (installsFromGit === true) await Promise.all([prepareBaseFileSystem(suite, tools, gitInstallPackages), prepareNpmCache()]);
      break;
    case 'compose':
    case 'restarts':
      await prepareBaseFileSystem('trixie', tools, (await import('./proofs/compose/packages.ts')).dockerPackages);
      break;
    case 'distributions':
      await prepareBaseFileSystem(suite, tools, (await import('./proofs/distributions/guests.ts')).distributionPackages);
      break;
    case 'routers':
      await prepareBaseFileSystem(suite, tools, (await import('./proofs/routers/prove.ts')).qdevicePackages);
      break;
    case 'machines':
      await prepareBaseFileSystem(suite, tools, (await import('./proofs/machines/standalone-hosts.ts')).fileServerPackages);
      break;
    case 'certificates':
      await prepareBaseFileSystem(suite, tools, (await import('./proofs/certificates/web-server.ts')).webServerPackages);
      break;
    case 'exporters':
      await (await import('./proofs/exporters/packages.ts')).downloadMonitoringPackages(suite);
      break;
    case 'alertmanager':
      await (await import('./proofs/alertmanager/programs.ts')).unpackAlertingPackages('trixie');
      break;
    case 'guest-release':
      await (await import('./proofs/guest-release/site.ts')).downloadGuestPackages(tools);
      break;
    case 'release-upgrade':
      await (await import('./proofs/maintenance/trixie-packages.ts')).downloadTrixiePackages(tools);
      break;
    case 'handover':
    case 'package-upgrade':
    case 'drained-upgrade':
    case 'problems-upgrade':
    case 'calendar':
    case 'outages':
    case 'schedules':
      await access(previous ?? (await buildPreviousReleasePackage()));
      break;
    case 'storage':
      await (await import('./proofs/storage/prove.ts')).prepareStorageImage();
      break;
    case 'loaders':
    case 'quick-boot':
      await (await import('./vm/tools.ts')).prepareEmulatorTools(suite);
      if (command === 'quick-boot') await (await import('./proofs/quick-boot/disk.ts')).nodeDisk(suite);
      break;
    case 'systems': {
      const [{ prepareEmulatedVmDisk }, { prepareFedoraLikeFileSystem }] = await Promise.all([
        import('./proofs/patching/emulated.ts'),
        import('./proofs/patching/fedora.ts'),
      ]);
      await Promise.all([prepareEmulatedVmDisk(suite, tools), prepareFedoraLikeFileSystem(suite, tools)]);
    }
  }
}

/**
 * Runs the proofs, and prints a line as each one finishes and a summary at the end. build.sh repeats the failed lines of the summary, after
 * the details have scrolled away.
 */
async function runProofs(wanted: readonly ProofRun[], request: LabRequest, tools: LabTools, stop: AbortSignal): Promise<number> {
  const summary: string[] = [];
  let failed = 0;
  const shared = ['--seed', String(request.seed), ...(request.previous === undefined ? [] : ['--previous', request.previous])];
  const runProof = async (run: ProofRun) => {
    const { proof, suite, options: variant, cost } = run;
    const options = ['--suite', suite, ...variant];
    const [startedMs, checkpoint] = [Date.now(), getCheckpointName(run)];
    const installsFromGit = isGitInstallation(run);
    const only = variant.includes('--only') ? (variant[variant.indexOf('--only') + 1]?.split(',') ?? []) : [];
    const { exitCode, workedMs } = await downloadProofDependencies({ ...request, command: proof, suite, only, installsFromGit }, tools)
      .then(() =>
        runWithTimeout(getProofTimeoutMinutes(cost), stop, (signal) =>
          runInNewLab([proof, request.deb, ...options, ...shared], signal, 'shown when it is over'),
        ),
      )
      .catch(reportLabFailure);
    const [took, worked] = [Date.now() - startedMs, workedMs].map((ms) => Math.round(ms / 1_000));
    const result = `lab ${proof} ${options.join(' ')}: ${took} s, ${worked} s of work`;
    const hasPassed = exitCode === 0 && !stop.aborted && isUnchanged(run, checkpoint) && recordPass(checkpoint);
    const line = hasPassed ? `  ok      ${result}` : `  FAILED  ${result}, exit code ${exitCode}`;
    if (!hasPassed) failed++;
    summary.push(line);
    console.log(`proof ${summary.length} of ${wanted.length}:${line}`);
  };
  // The few proofs of a change mostly wait, so they all run at once.
  if (request.command === 'prove') await Promise.all(wanted.map(runProof));
  else await runProofsWithinCapacity(wanted, await readMachineCapacity(request.atOnce), stop, runProof);
  if (stop.aborted) return 130;
  console.log(`\n${summary.join('\n')}`);
  return failed === 0 ? 0 : 1;
}

function isGitInstallation({ options }: ProofRun): boolean {
  return options.join(' ').includes('--install git');
}

/** An installation from git tests the last commit, so it gets a checkpoint of its own while the files differ from that commit. */
function getCheckpointName(run: ProofRun): string {
  const git = (...args: readonly string[]): string => execFileSync('git', args, { encoding: 'utf8' }).trim();
  const source = isGitInstallation(run) && git('status', '--porcelain') !== '' ? [git('rev-parse', 'HEAD^{tree}')] : [];
  const code = hashProofCode(fileURLToPath(new URL('.', import.meta.url)), run.proof);
  return ['lab', run.proof, '--suite', run.suite, ...run.options, ...source, `(${code})`].join(' ');
}

function isUnchanged(run: ProofRun, checkpoint: string): boolean {
  if (getCheckpointName(run) === checkpoint) return true;
  console.log(`${run.proof} does not count, because its files have changed while it ran. Start ./build.sh test all again.`);
  return false;
}

interface LabResult {
  readonly exitCode: number;
  readonly workedMs: number;
}

/** The timeouts inside a proof are stretched on a busy machine, and can add up to hours. */
async function runWithTimeout(minutes: number, stop: AbortSignal, run: (signal: AbortSignal) => Promise<LabResult>): Promise<LabResult> {
  const controller = new AbortController();
  const abort = (): void => controller.abort();
  const timer = setTimeout(abort, minutes * 60_000);
  stop.addEventListener('abort', abort, { once: true });
  if (stop.aborted) abort();
  const result = await run(controller.signal).finally(() => {
    clearTimeout(timer);
    stop.removeEventListener('abort', abort);
  });
  if (!controller.signal.aborted || stop.aborted) return result;
  console.log(`  FAILED  the lab: the proof above was stopped after ${minutes} minutes`);
  return { ...result, exitCode: 124 };
}

function runInNewLab(
  args: readonly string[],
  stop: AbortSignal,
  output: 'shown as it goes' | 'shown when it is over' = 'shown as it goes',
): Promise<LabResult> {
  return withLabRun(async (labRun) => {
    const path = join(labRun.folder, 'output');
    const outputFile = output === 'shown as it goes' ? undefined : await open(path, 'w+');
    const exitCode = await runInLabNamespaces(labRun, args, stop, outputFile?.fd).finally(() => outputFile?.close());
    if (outputFile !== undefined) process.stdout.write(await readFile(path, 'utf8'));
    return { exitCode, workedMs: await readCpuTimeMs(labRun) };
  });
}

function reportLabFailure(error: unknown): LabResult {
  if (!(error instanceof LabUnavailableError)) console.error(error);
  console.log(`  FAILED  the lab: ${(error instanceof Error ? error.message : String(error)).trim().replace(/\s*\n\s*/g, ' / ')}`);
  return { exitCode: 1, workedMs: 0 };
}

/** Imports the proofs only now, so that `clean` and `shell` work even if a proof is broken. */
async function runInsideNamespaces(request: LabRequest, labRun: LabRun): Promise<number> {
  const { runLabCommand } = await import('./cli/commands.ts');
  return (await runLabCommand(request, labRun)) ?? printUsageError();
}

async function removeAbandonedLabs(): Promise<number> {
  for (const { name } of await removeAbandonedLabRuns()) console.log(`removed ${name}, left by a killed run`);
  return 0;
}

function printUsageError(): number {
  process.stderr.write(usage);
  return 2;
}

// This process creates the hosts' files, and their permissions must not depend on the caller's umask.
process.umask(0o022);
try {
  process.exit(await main());
} catch (error) {
  process.exit(reportLabFailure(error).exitCode);
}
