/**
 * Advice works: whoever follows the advice for a blocker or a skipped machine is rid of that problem, unless the advice has named what
 * remains. The first fix must be one that can be followed. The other fixes are tried too, as far as they can be.
 */
import { SeededRandom } from '../../../sim/runtime/random.ts';
import type { SimulatedProgram } from '../../cli/simulated-program.ts';
import type { TestCluster } from '../clusters.ts';
import { followAdvice } from './administrator.ts';
import { addObstacles } from './obstacles.ts';
import { listVmids, parseBlockers, parseSkipReasons, type PrintedFix, type PrintedProblem } from './printed-problems.ts';
import { listNodeNames, openSite, TypedCommandError, type ChangedSite } from './site.ts';

interface Observation {
  readonly site: ChangedSite;
  readonly problems: readonly PrintedProblem[];
}

interface Attempt {
  readonly violation?: string;
  /** It is missing if the advice could not be followed, or did not help. */
  readonly after?: Observation;
}

type ProblemReader = (program: SimulatedProgram, site: ChangedSite) => Promise<readonly PrintedProblem[]>;

class InvalidConfigError extends Error {}

const maxFixes = 3;

export async function checkAdviceWorks(cluster: TestCluster, seed: number): Promise<readonly string[]> {
  const random = new SeededRandom(seed);
  const violations: string[] = [];
  for (const [label, config] of [
    ['with its configuration', cluster.config],
    ['on a first run', ''],
  ] as const) {
    const stream = random.stream(`${cluster.name} ${label}`);
    const found = await followAllAdvice(addObstacles({ ...cluster, config, commands: [], stopped: [] }, stream));
    violations.push(...found.map((violation) => `${label}: ${violation}`));
  }
  return violations;
}

/** Clears the blockers one by one in the printed order, and then the reasons why machines are skipped. */
async function followAllAdvice(start: ChangedSite): Promise<readonly string[]> {
  const violations: string[] = [];
  const site = await clearProblems(start, readBlockers, violations);
  await clearProblems(site, readSkippedMachines, violations);
  return violations;
}

async function print(program: SimulatedProgram, command: string): Promise<string> {
  const { out, err } = await program.calls([command]);
  if (out === '') throw new InvalidConfigError(`proxroll ${command} then fails: ${err.trim().replaceAll(/\s+/g, ' ')}`);
  return out;
}

const readBlockers: ProblemReader = async (program) => parseBlockers(await print(program, 'check'));

/** `why-not` lists the blockers and the nodes too, which are left out here. */
const readSkippedMachines: ProblemReader = async (program, site) => {
  const blockers = await readBlockers(program, site);
  return parseSkipReasons(await print(program, 'why-not')).filter(
    ({ title, evidence, vmids }) =>
      !vmids.some((vmid) => site.stopped.includes(vmid)) &&
      ![...listNodeNames(site), 'cluster'].includes(title) &&
      !evidence.startsWith('nothing pending') &&
      blockers.every((blocker) => !evidence.startsWith(blocker.title.replace(`${title}: `, ''))),
  );
};

async function clearProblems(start: ChangedSite, read: ProblemReader, violations: string[]): Promise<ChangedSite> {
  let now: Observation = { site: start, problems: await read(await openSite(start), start) };
  const [cleared, givenUp] = [new Set<string>(), new Set<string>()];
  for (;;) {
    const problem = now.problems.find((one) => !givenUp.has(describe(one)));
    if (problem === undefined) return now.site;
    const name = describe(problem);
    const report = (violation: string): number => violations.push(`${name}: ${violation}`);
    const [first, ...others] = problem.fixes;
    if (problem.fixes.length > maxFixes) report(`it offers ${problem.fixes.length} fixes`);
    if (cleared.has(name) || first === undefined) {
      report(first === undefined ? 'it has no advice' : 'other advice has brought it back');
      givenUp.add(name);
      continue;
    }
    for (const other of others) {
      const { violation } = await tryFix(now, problem, other, read);
      if (violation !== undefined) report(violation);
    }
    const { violation, after } = await tryFix(now, problem, first, read);
    if (violation !== undefined) report(violation);
    (after === undefined || after.problems.some((one) => describe(one) === name) ? givenUp : cleared).add(name);
    now = after ?? now;
  }
}

async function tryFix(before: Observation, problem: PrintedProblem, fix: PrintedFix, read: ProblemReader): Promise<Attempt> {
  const advice = `"${[fix.text, ...fix.lines].join(' | ')}"`;
  const followed = followAdvice(before.site, fix, problem);
  if (followed.kind === 'not-understood')
    return fix === problem.fixes[0] ? { violation: `${advice} cannot be followed from "${followed.text}"` } : {};
  const { site, effects } = followed;
  const patchesOtherwise = effects.includes('patches-otherwise');
  if (effects.includes('drops-machine') && !patchesOtherwise) return { violation: `${advice} leaves the machine without updates` };
  if (patchesOtherwise && site === before.site) return { after: before };
  try {
    const program = await openSite(site);
    const after = { site, problems: await read(program, site) };
    const harm = site.commands.slice(before.site.commands.length).some(({ line }) => line.startsWith('vzdump '))
      ? findBackupOnRootDisk(program, problem)
      : undefined;
    if (harm !== undefined) return { violation: `${advice} ${harm}` };
    const remaining = findRemainder(problem, before, after);
    if (remaining === undefined) return { after };
    const stays = `and the refusal stays: ${remaining.title} (${remaining.evidence})`;
    if (effects.includes('destroys')) return { violation: `${advice} destroys something, ${stays}` };
    return remaining.evidence !== '' && fix.text.includes(remaining.evidence)
      ? { after }
      : { violation: `${advice} was followed, ${stays}` };
  } catch (error) {
    if (error instanceof TypedCommandError || error instanceof InvalidConfigError) return { violation: `${advice}: ${error.message}` };
    throw error;
  }
}

/** Finds the same problem again, or a new one of the same check about the same guests or nodes. */
function findRemainder(problem: PrintedProblem, before: Observation, after: Observation): PrintedProblem | undefined {
  const listSubjects = ({ title, vmids }: PrintedProblem): readonly (number | string)[] =>
    vmids.length > 0 ? vmids : listNodeNames(before.site).filter((node) => new RegExp(`\\b${node}\\b`).test(title));
  const subjects = listSubjects(problem);
  const known = new Set(before.problems.map(describe));
  return after.problems.find((other) => {
    if (describe(other) === describe(problem)) return true;
    // A machine has one reason at a time, so a different one is the next problem.
    if (other.code !== problem.code || problem.code === 'skipped' || known.has(describe(other))) return false;
    return listSubjects(other).some((subject) => subjects.includes(subject));
  });
}

function findBackupOnRootDisk({ world }: SimulatedProgram, { title, evidence }: PrintedProblem): string | undefined {
  const vmids = listVmids(`${title} ${evidence}`);
  const written = world.log.entries.flatMap(({ event }) =>
    event.type === 'backup.ended' && event.storage === 'local' ? [event.vmid] : [],
  );
  const guest = world.guests.all.find(({ vmid }) => vmids.includes(vmid) && written.includes(vmid));
  if (guest === undefined) return undefined;
  const better = world.storages.all.find(
    ({ id, content }) => id !== 'local' && content.includes('backup') && world.storages.availableOn(id, world.node(guest.node)),
  );
  return better && `writes a backup to the root disk of ${guest.node}, although storage ${better.id} takes backups`;
}

function describe({ code, title, evidence }: PrintedProblem): string {
  return code === 'skipped' ? `${title} is skipped, because ${evidence}` : `${title} [${code}]`;
}
