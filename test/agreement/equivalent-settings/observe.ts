/** Plans and runs a trial with one spelling, and records what the user is told and what the simulated world suffers. */
import type { WorldLogEntry } from '../../../sim/world/events.ts';
import type { World } from '../../../sim/world/world.ts';
import type { SimulatedProgram } from '../../cli/simulated-program.ts';
import { openCluster } from '../clusters.ts';
import type { SpelledSettings } from './spellings.ts';
import type { Interruption, Trial } from './trial.ts';

/** Lists of lines by topic, such as `plan` or a guest's title. Times are left out, but the order within a topic counts. */
export type Observations = ReadonlyMap<string, readonly string[]>;

interface PrintedPlan {
  readonly digest?: string;
  readonly plan?: unknown;
  readonly findings?: readonly { readonly severity: string; readonly check: string; readonly subject: string }[];
  readonly error?: { readonly problems?: unknown };
}

/** @param afterPause The owner rewrites the configuration like this if the trial pauses the run. */
export async function observeSpelling(trial: Trial, { config, targets }: SpelledSettings, afterPause: string): Promise<Observations> {
  const program = await openCluster({ ...trial.cluster, config });
  const observations = new Map([['plan', await readPlan(program, targets)]]);
  const exitCodes = await run(program, targets, trial.interruption, afterPause);
  observations.set('exit codes', exitCodes.map(String));
  const add = (topic: string, line: string) => observations.set(topic, [...(observations.get(topic) ?? []), line]);
  for (const entry of program.world.log.entries) if (!dependsOnHaRounds(entry, program.world)) add(...describeEvent(entry));
  for (const { title, node } of program.world.guests.all) add(`final node of ${title}`, node);
  for (const { machine, action } of program.world.log.commands) add(`commands for ${machine}`, action);
  for (const { title, snapshots } of program.world.guests.all) add(`snapshots left on ${title}`, String(snapshots.length));
  for (const { vmid, storage, owner } of program.world.backups.all) add(`backups of guest ${vmid}`, `by ${owner} on ${storage}`);
  return observations;
}

/**
 * A plan repeats its targets as they were given, the text of a finding names entries of the configuration, and a remedy spells out an entry
 * that does not exist yet, or names the group's entry or the line to change. These are left out.
 */
async function readPlan(program: SimulatedProgram, targets: readonly string[]): Promise<readonly string[]> {
  const { exit, out } = await program.calls(['plan', '--json', ...targets]);
  const { digest, plan, findings = [], error } = JSON.parse(out) as PrintedPlan;
  if (error?.problems !== undefined) throw new Error(`the configuration was refused: ${out}\n${program.config}`);
  const blockers = findings.filter(({ severity }) => severity === 'blocker').map(({ check, subject }) => `${check} blocks ${subject}`);
  const fields = listFields('plan', plan).filter((line) => !/^plan\.targets\.requested|^\S+\.remedy /.test(line));
  return [`exit code ${exit}`, ...blockers, ...fields, `digest ${digest}`];
}

function listFields(path: string, value: unknown): readonly string[] {
  if (typeof value !== 'object' || value === null) return [`${path} ${JSON.stringify(value)}`];
  return Object.entries(value).flatMap(([key, field]) => listFields(`${path}.${key}`, field));
}

/**
 * A spelling can shift a run by a second. That decides whether a round of the HA manager sees a booted node as active for a moment, and
 * sends VMs home and away again (`src/model/cluster/ha-lrm.ts`). proxroll's own commands and every interruption are still compared.
 */
function dependsOnHaRounds({ event }: WorldLogEntry, { guests }: World): boolean {
  if (event.type === 'ha.maintenance' || event.type === 'ha.move') return true;
  const isMove =
    event.type === 'migration.started' || event.type === 'migration.half' || (event.type === 'guest.runs' && event.how === 'moved');
  return (isMove || event.type === 'guest.moved') && guests.findIncludingDeleted(event.vmid)?.ha !== undefined;
}

function describeEvent({ subject, text, event }: WorldLogEntry): readonly [topic: string, line: string] {
  if (event.type === 'package.changed') return [`packages of ${event.node}`, `${event.name} ${event.to ?? 'removed'}`];
  if (event.type !== 'hook.started' && event.type !== 'hook.ended') return [subject, text];
  const { PROXROLL_NAME: name = 'the run', PROXROLL_PHASE: phase, PROXROLL_OUTCOME: outcome = '' } = event.environment;
  return [`hooks for ${name}`, `${event.type} ${phase} ${outcome}`];
}

async function run(
  program: SimulatedProgram,
  targets: readonly string[],
  interruption: Interruption | undefined,
  afterPause: string,
): Promise<readonly (number | undefined)[]> {
  const isDue = new Promise<void>((resolve) => {
    program.onRunEvent = (event) => {
      if (event.type === 'step.started' && interruption !== undefined && event.step.endsWith(interruption.step)) resolve();
    };
  });
  if (!(await program.runsUntil(['run', '--service', '--now', ...targets], isDue)) || interruption === undefined)
    return [await program.ends()];
  if (interruption.kind === 'kill') program.killedAtWrite = program.disk.writes + 1;
  else await program.calls(interruption.kind === 'cancel' ? ['cancel', '--no-follow'] : ['pause']);
  const exitCode = await program.ends();
  if (interruption.kind !== 'pause') return [exitCode];
  program.config = afterPause;
  return [exitCode, (await program.calls(['resume', '--now'])).exit];
}
