/**
 * The `two-agents` proof starts proxroll on two nodes at the same moment, twenty times. Two runs must never overlap, and the
 * loser must name the lock holder.
 */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { installPackage, publishUpgrade } from '../../operator/install.ts';
import { printSection, formatSeconds, formatTable } from '../../verification/report.ts';
import { pollUntil } from '../../hosts/ssh.ts';
import { exists } from '../../tools.ts';
import { createVerdict } from '../../verification/verdict.ts';
import { parseJournalLines, readRunJournals } from '../../verification/journal.ts';
import { verifyNoTransientUnits } from './final-state.ts';
import { writeProxrollConfig, createClusterFixture } from './fixture.ts';
import type { LabNode } from '../../cluster/lab-cluster.ts';
import type { Interval } from '../../verification/evidence.ts';
import type { Verdict } from '../../verification/verdict.ts';
import type { ClusterFixture, FaultProofOptions } from './fixture.ts';

const rounds = 20;

/** What proxroll did on one node in one round. */
interface AgentResult {
  readonly node: string;
  /** The time at which `systemctl start` was run. */
  readonly startedMs: number;
  /** The run that this node started, if any. */
  readonly run: (Interval & { readonly id: string }) | undefined;
  readonly exitCode: number;
  /** The message that proxroll logged if it started no run. */
  readonly refusal: string;
}

interface Round {
  readonly number: number;
  readonly work: boolean;
  readonly parts: readonly AgentResult[];
  /** The lock files that were left after the round. */
  readonly lockLeft: string;
}

export async function proveTwoAgents(plan: FaultProofOptions): Promise<readonly Verdict[]> {
  const fixture = await createClusterFixture(plan, { upgrade: false });
  const agents = [fixture.cluster.node('pve1'), fixture.cluster.node('pve2')];
  await installPackage(fixture.cluster, plan.deb, 'pve2');
  // Only the last round has upgrades to install, and only on pve3, which does not run proxroll.
  for (const { name } of agents) await writeProxrollConfig(fixture, ['nodes: { pve1: { patch: false }, pve2: { patch: false } }'], name);
  const done: Round[] = [];
  for (let number = 1; number <= rounds; number++) {
    const work = number === rounds;
    if (work) await publishUpgrade(fixture.cluster);
    done.push(await runRound(fixture, agents, number, work));
  }
  printSection('rounds', formatRounds(done));
  const both = done.filter(({ parts }) => parts.every(({ run }) => run !== undefined));
  console.log(
    `\n${done.length - both.length} rounds with one run and a refusal, ${both.length} with two runs one after the other; started ${getMaxStartGapMs(done)} ms apart at most`,
  );
  return [
    createVerdict(
      'both were started in the same second, every time',
      [...done].filter((round) => getStartGapMs(round) >= 1_000).map(formatRoundName),
    ),
    createVerdict('never two runs at once', done.filter(hasOverlappingRuns).map(formatRoundName)),
    createVerdict('every round had a run', done.filter(({ parts }) => parts.every(({ run }) => run === undefined)).map(formatRoundName)),
    createVerdict(
      'every run finished',
      done.flatMap((round) => round.parts.filter(({ run }) => run?.toMs === Infinity).map(() => formatRoundName(round))),
    ),
    createVerdict(
      'each process that lost the race named the node that holds the cluster lock',
      done.flatMap((round) => findRefusalsWithoutHolder(round)),
    ),
    createVerdict(
      'each process that lost the race exited with the code for busy or blocked',
      done.flatMap((round) => findWrongExitCodes(round)),
    ),
    createVerdict(
      'no lock was left behind',
      done.filter(({ lockLeft }) => lockLeft !== '').map((round) => `${formatRoundName(round)}: ${round.lockLeft}`),
    ),
    createVerdict('in most rounds, one process lost the race', both.length * 2 < rounds ? [] : [`two runs in ${both.length} of ${rounds}`]),
    createVerdict(
      'the work was done once',
      countReboots(fixture, 'pve3') === 1 ? [] : [`pve3 was rebooted ${countReboots(fixture, 'pve3')} times`],
    ),
    await verifyNoTransientUnits(fixture.cluster),
  ];
}

async function runRound(fixture: ClusterFixture, agents: readonly LabNode[], number: number, work: boolean): Promise<Round> {
  const { cluster } = fixture;
  const before = new Map(await Promise.all(agents.map(async (agent) => [agent.name, await listRunIds(agent)] as const)));
  const atMs = Date.now();
  const started = await startServicesTogether(fixture, agents, number);
  await pollUntil(
    `the end of round ${number}`,
    10 * 60_000,
    async () => ((await Promise.all(agents.map((agent) => isIdle(fixture, agent)))).every((idle) => idle) ? true : undefined),
    250,
  );
  const parts = await Promise.all(
    agents.map(async (agent, position): Promise<AgentResult> => {
      const own = (await readRunJournals(agent)).find(({ run: id }) => before.get(agent.name)?.has(id) !== true);
      const entries = parseJournalLines(own?.lines ?? []);
      const ended = entries.find(({ event }) => event.type === 'run.finished')?.at ?? Infinity;
      const run = own === undefined ? undefined : { id: own.run, fromMs: entries[0]?.at ?? 0, toMs: ended };
      const log = `systemctl show --property=ExecMainStatus --value proxroll.service; journalctl --identifier=proxroll --since=@${atMs / 1000} --output=cat --no-pager`;
      const [exitCode, ...lines] = (await cluster.ssh.run(agent.address, log)).split('\n');
      const refusal = run === undefined ? lines.filter((line) => line !== '').join(' / ') : '';
      return { node: agent.name, startedMs: Number(started[position]), run, exitCode: Number(exitCode), refusal };
    }),
  );
  const lockLeft = await cluster.ssh.run(
    agents[0]?.address ?? '',
    'cd /etc/pve/priv && for each in lock/proxroll proxroll-holder.json; do if [ -e $each ]; then echo $each; fi; done',
  );
  const round = { number, work, parts, lockLeft: lockLeft.trim() };
  console.log(`  round ${number}: ${parts.map(formatAgentResult).join('; ')}`);
  return round;
}

/** Starts the service on all agents once each of them is waiting, and returns the time of each start. */
async function startServicesTogether({ cluster }: ClusterFixture, agents: readonly LabNode[], round: number): Promise<readonly number[]> {
  // All nodes share the folder /etc/pve/priv.
  const [readyFile, startFile] = [`root/ready-${round}`, `priv/start-${round}`];
  const script = `systemctl reset-failed proxroll.service 2>/dev/null; touch /${readyFile}
until [ -e /etc/pve/${startFile} ]; do sleep 0.005; done; date +%s%3N; systemctl start proxroll.service`;
  const releaseAgents = async () => {
    for (const { name, host } of agents)
      await pollUntil(`${name} to be ready`, 60_000, async () => (await exists(join(host.root, readyFile))) || undefined);
    await writeFile(join(cluster.pmxcfs.shared, startFile), '');
  };
  const [outputs] = await Promise.all([Promise.all(agents.map(({ address }) => cluster.ssh.run(address, script))), releaseAgents()]);
  return outputs.map(Number);
}

async function listRunIds(agent: LabNode): Promise<ReadonlySet<string>> {
  return new Set((await readRunJournals(agent)).map(({ run }) => run));
}

async function isIdle({ cluster }: ClusterFixture, { address }: LabNode): Promise<boolean> {
  return (await cluster.ssh.run(address, 'systemctl is-active proxroll.service || true')).trim().match(/^(inactive|failed)$/) !== null;
}

function formatAgentResult({ node, run, refusal, exitCode }: AgentResult): string {
  if (run !== undefined) return `${node}: run ${run.id}`;
  return `${node}: none (exit code ${exitCode}; ${refusal})`;
}

function formatRounds(done: readonly Round[]): string {
  const cell = ({ run, refusal, exitCode, startedMs }: AgentResult) =>
    run === undefined
      ? `exit ${exitCode}: ${refusal.length > 100 ? `${refusal.slice(0, 99)}…` : refusal}`
      : `run ${run.id.slice(-4)} ${formatSeconds(run.fromMs - startedMs)} to ${formatSeconds(run.toMs - startedMs)}`;
  return formatTable(
    ['round', 'work', 'apart', 'pve1', 'pve2'],
    done.map((round) => [String(round.number), round.work ? 'yes' : 'no', `${getStartGapMs(round)} ms`, ...round.parts.map(cell)]),
  );
}

function getStartGapMs({ parts }: Round): number {
  const times = parts.map(({ startedMs }) => startedMs);
  return Math.max(...times) - Math.min(...times);
}

function getMaxStartGapMs(done: readonly Round[]): number {
  return Math.max(...done.map(getStartGapMs));
}

/** A run lasts from the first entry of its journal to the last. */
function hasOverlappingRuns({ parts: [one, other] }: Round): boolean {
  if (one?.run === undefined || other?.run === undefined) return false;
  return one.run.fromMs <= other.run.toMs && other.run.fromMs <= one.run.toMs;
}

function findRefusalsWithoutHolder(round: Round): string[] {
  const losers = round.parts.filter(({ run }) => run === undefined);
  return losers.flatMap((loser) => {
    const winner = round.parts.find(({ run }) => run !== undefined);
    const named = winner?.run !== undefined && loser.refusal.includes(winner.node) && loser.refusal.includes(winner.run.id);
    return named ? [] : [`${formatRoundName(round)}, ${loser.node}: ${loser.refusal}`];
  });
}

function findWrongExitCodes(round: Round): string[] {
  return round.parts
    .filter(({ run, exitCode }) => run === undefined && exitCode !== 3 && exitCode !== 5)
    .map(({ node, exitCode }) => `${formatRoundName(round)}, ${node}: ${exitCode}`);
}

function countReboots({ cluster }: ClusterFixture, host: string): number {
  return cluster.record.entries.filter((entry) => entry.type === 'went-down' && entry.host === host).length;
}

function formatRoundName({ number }: Round): string {
  return `round ${number}`;
}
