/**
 * Advice works: every blocker and every skipped machine has advice, and the lines that a fix offers for the configuration are valid and
 * change their blocker. Instructions in words are not followed here.
 */
import { SeededRandom } from '../../../sim/runtime/random.ts';
import { openCluster, type TestCluster } from '../clusters.ts';
import { addObstacles } from './obstacles.ts';
import { appendConfig } from './site.ts';

interface JsonFinding {
  readonly check: string;
  readonly severity: string;
  readonly subject: string;
  readonly guests?: readonly string[];
  readonly evidence: string;
  readonly advice: string;
  readonly fixes?: readonly { readonly lines?: readonly string[] }[];
}

interface JsonSkipReason {
  readonly subject: string;
  readonly reason: string;
  readonly remedy?: string;
  readonly upToDate?: boolean;
}

interface JsonOutput {
  readonly findings?: readonly JsonFinding[];
  readonly reasons?: readonly JsonSkipReason[];
  readonly error?: { readonly code: string };
}

export interface AdviceResult {
  readonly violations: readonly string[];
  /** The check of each fix whose lines were tried. */
  readonly triedChecks: readonly string[];
}

const maxFixes = 3;

export async function checkAdviceWorks(cluster: TestCluster, seed: number): Promise<readonly string[]> {
  return (await tryAdviceWithObstacles(cluster, seed)).violations;
}

export async function tryAdviceWithObstacles(cluster: TestCluster, seed: number): Promise<AdviceResult> {
  const random = new SeededRandom(seed);
  const [violations, triedChecks]: [string[], string[]] = [[], []];
  for (const [label, config] of [
    ['with its configuration', cluster.config],
    ['on a first run', ''],
  ] as const) {
    const result = await tryAdvice(addObstacles({ ...cluster, config }, random.stream(`${cluster.name} ${label}`)));
    violations.push(...result.violations.map((violation) => `${label}: ${violation}`));
    triedChecks.push(...result.triedChecks);
  }
  return { violations, triedChecks };
}

/** Tries every fix of each blocker, and goes on with the first that has worked, because it may uncover further blockers. */
async function tryAdvice(start: TestCluster): Promise<AdviceResult> {
  const [violations, triedChecks, seen]: [string[], string[], Set<string>] = [[], [], new Set()];
  let now = { site: start, blockers: listBlockers(await call(start, 'check')) };
  for (;;) {
    const { site, blockers } = now;
    const blocker = blockers.find((other) => !seen.has(identify(other)));
    if (blocker === undefined) return { violations: [...violations, ...(await listSkipsWithoutAdvice(site))], triedChecks };
    seen.add(identify(blocker));
    const { check, subject, advice, fixes = [] } = blocker;
    const report = (violation: string): number => violations.push(`${subject} [${check}]: ${violation}`);
    if (advice === '') report('it has no advice');
    if (fixes.length > maxFixes) report(`it offers ${fixes.length} fixes`);
    for (const lines of fixes.flatMap((fix) => (fix.lines === undefined ? [] : [fix.lines]))) {
      triedChecks.push(check);
      const edited = appendConfig(site, lines);
      const output = await call(edited, 'check');
      if (output.findings === undefined) report(`"${lines.join('; ')}" ends in ${JSON.stringify(output.error)}`);
      else if (listBlockers(output).map(identify).includes(identify(blocker))) report(`"${lines.join('; ')}" changes nothing`);
      else if (now.site === site) now = { site: edited, blockers: listBlockers(output) };
    }
  }
}

/** The reasons of nodes and of the cluster repeat the blockers. */
async function listSkipsWithoutAdvice(site: TestCluster): Promise<readonly string[]> {
  const { reasons = [] } = await call(site, 'why-not');
  return reasons
    .filter(
      ({ subject, remedy, upToDate }) =>
        remedy === undefined && upToDate !== true && subject !== 'cluster' && !(subject in site.world.nodes),
    )
    .map(({ subject, reason }) => `${subject} is skipped without advice: ${reason}`);
}

async function call(site: TestCluster, command: string): Promise<JsonOutput> {
  const program = await openCluster(site);
  return JSON.parse((await program.calls([command, '--json'])).out) as JsonOutput;
}

function listBlockers({ findings, error }: JsonOutput): readonly JsonFinding[] {
  if (findings === undefined) throw new Error(`proxroll check fails: ${JSON.stringify(error)}`);
  return findings.filter(({ severity }) => severity === 'blocker' || severity === 'unknown');
}

function identify({ check, subject, guests, evidence }: JsonFinding): string {
  return JSON.stringify([check, subject, guests, evidence]);
}
