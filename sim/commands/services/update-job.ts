/** Simulates the scripts that start the administrator's `update` command as a background job and read its state. */
import { findUpdatedApplication, hasNewRelease, installRelease, simulatedApplicationScripts } from './applications.ts';
import { shippedRecipes } from '../../../src/model/recipes/shipped-recipes.mjs';
import { maxDeadlineFactor, startUpdateJobScript, updateJobStateScript } from '../../../src/stages/os-patching/clients/update-job.ts';
import type { SimNode } from '../../hosts/node.ts';
import { SimProcess, type SimProgram } from '../../hosts/process.ts';
import { applyPackageInstall } from '../../packages/apt.ts';
import { parsePreferences, resolveUpgrade } from '../../packages/resolver.ts';
import type { UpdateCommandSpec } from '../../world/spec.ts';

export const simulatedUpdateJobScripts: ReadonlyMap<string, SimProgram> = new Map([
  [startUpdateJobScript, startUpdateJob],
  [updateJobStateScript, printUpdateJobState],
  ...simulatedApplicationScripts,
]);

/** A successful update of the application creates this file, so a rollback undoes it. */
export const updatedApplicationFile = '/opt/application/updated';

const supervisorName = 'supervise-update';

/** Returns the folder of the job that is running on the machine, if there is one. */
function findRunningJob({ processes }: SimNode): string | undefined {
  return [...processes].find(({ argv }) => argv[0] === supervisorName)?.argv[1];
}

function startUpdateJob({ world, node, argv, stdin: code }: SimProcess): number {
  const [, , , , job = '', timeoutS = '', , aptPreferences = '', script = '', checksumScript = ''] = argv;
  if (node.files.has(`${job}/log`) || findRunningJob(node) !== undefined) return 0;
  const command = describeCommand(job, code, script);
  world.log.recordCommand({ action: 'update-command', machine: node.name });
  const { updatedBy = command } = node.updateCommand;
  const process = new SimProcess(world, node, [supervisorName, job], '');
  const application = findUpdatedApplication(world, node, command) ?? '';
  const own = node.applications[application]?.update ?? (updatedBy === command ? node.updateCommand : {});
  const behaviour = hasNewRelease(node, application) === false ? { forMs: 5000, unchanged: true } : own;
  const isIdle = behaviour.isIdle === true;
  world.log.record({ type: 'update-command', machine: node.name, job, command, isIdle });
  const timeoutMs = Number(timeoutS) * 1000 * (isIdle ? 1 : maxDeadlineFactor);
  const hasSameSoftware = checksumScript !== '' && updatedBy !== command;
  void superviseCommand(process, { ...behaviour, application, hasSameSoftware }, timeoutMs, aptPreferences);
  return 0;
}

/** Returns shell code as it is. A call of the delivered script becomes `recipe:NAME ARGUMENT...`, with the name that its content has. */
function describeCommand(job: string, code: string, script: string): string {
  const call = `exec sh ${job}/recipe`;
  if (!code.startsWith(call)) return code;
  const [name] = [...shippedRecipes].find(([, shipped]) => shipped === script) ?? [];
  if (name === undefined) throw new Error(`the update job ${job} calls a recipe, but no shipped script was delivered`);
  return `recipe:${name}${code.slice(call.length)}`;
}

/** If the machine goes down meanwhile, the job leaves no result. */
async function superviseCommand(
  process: SimProcess,
  behaviour: UpdateCommandSpec & { readonly application: string; readonly hasSameSoftware: boolean },
  timeoutMs: number,
  aptPreferences: string,
): Promise<void> {
  const { node, world } = process;
  const [, job = ''] = process.argv;
  const { forMs = 60_000, exitCode = 0, prints = [], breaks = [], upgrades, requestsReboot = false, updatedBy } = behaviour;
  const output = behaviour.unchanged === true ? [...prints, 'nothing was changed'] : prints;
  node.files.set(`${job}/log`, output.map((line) => `${line}\n`).join(''));
  node.processes.add(process);
  node.services = node.services.filter((name) => behaviour.stops?.includes(name) !== true);
  const hasEnded = await process.wait(Math.min(forMs, timeoutMs));
  node.processes.delete(process);
  if (!hasEnded) return;
  if (upgrades !== undefined) {
    // Only apt reads the pins, and only while the command keeps its environment.
    const readsPins = upgrades === 'all' && node.system === 'debian';
    const { packages } = resolveUpgrade(node.apt, readsPins ? parsePreferences(aptPreferences) : [], false);
    for (const pending of packages) applyPackageInstall(world, node, pending);
    const installed = packages.map(({ name, to }) => ({ name, to }));
    world.log.record({ type: 'update-command.upgraded', machine: node.name, installed, readsPins });
  }
  const same = behaviour.hasSameSoftware ? ' same' : '';
  node.files.set(`${job}/result`, forMs > timeoutMs ? 'timed-out' : `exited ${exitCode}${same}`);
  if (updatedBy !== undefined && exitCode === 0 && forMs <= timeoutMs) node.files.set(updatedApplicationFile, '');
  if (exitCode === 0 && forMs <= timeoutMs && hasNewRelease(node, behaviour.application) === true)
    installRelease(node, behaviour.application);
  if (requestsReboot) node.rebootRequired = [...new Set([...node.rebootRequired, 'application'])];
  breakApplications(node, breaks);
}

function breakApplications(node: SimNode, names: readonly string[]): void {
  node.crashingContainers = [...node.crashingContainers, ...(node.containers ?? []).filter((name) => names.includes(name))];
  node.containers = node.containers?.filter((name) => !names.includes(name));
  node.services = node.services.filter((name) => !names.includes(name));
  node.failedUnits = [...new Set([...node.failedUnits, ...names.filter((name) => !node.crashingContainers.includes(name))])];
}

function printUpdateJobState(process: SimProcess): number {
  const { node, argv } = process;
  const job = argv[4] ?? '';
  const running = findRunningJob(node);
  if (!node.files.has(`${job}/log`)) process.out(running === undefined ? 'absent' : 'blocked');
  else if (running === job) process.out('working');
  else process.write(`${node.files.get(`${job}/result`) ?? 'interrupted'}\n${node.files.get(`${job}/log`) ?? ''}`);
  return 0;
}
