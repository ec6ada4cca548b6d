/** Replays what real guests have answered in the lab's `applications` proof through the parsers and the verdict. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { selectCases } from '../../lab/proofs/applications/cases.ts';
import { readRecording, type Answers, type RecordedPoll } from '../../lab/proofs/applications/recording.ts';
import type { Suite } from '../../lab/suite.ts';
import type { HostShell } from '../../src/clients/core/command.ts';
import { posixQuoteAll } from '../../src/model/text/posix-quote.ts';
import type { CommandResult, ShellCommand } from '../../src/ports/shell.ts';
import { compareHealth, listHealthProblems } from '../../src/stages/os-patching/health/compare-health.ts';
import { observeBaseline, observeMachine, observeStartup } from '../../src/stages/os-patching/health/observe-machine.ts';
import type { MachineHealthBaseline } from '../../src/stages/os-patching/health/recorded-baseline.ts';
import { observeBaselineReplies, observeWorseReplies } from '../../src/stages/os-patching/health/server-replies.ts';
import { addUdpBaseline, observeUdpPorts } from '../../src/stages/os-patching/health/udp-ports.ts';
import { addWorseReplies, isReadyForQuestions } from '../../src/stages/os-patching/verdict/reply-verdict.ts';
import { advanceVerdict, type HealthVerdict } from '../../src/stages/os-patching/verdict/verdict.ts';

const limitMs = 20 * 60_000;

function createRecordedShell(answers: Answers): HostShell {
  const answer = ({ argv }: ShellCommand): CommandResult => {
    const recorded = answers[posixQuoteAll(argv)];
    assert.ok(recorded, `run the lab's applications proof with --record, because it has no answer to: ${posixQuoteAll(argv)}`);
    return { ...recorded, tookMs: 0 };
  };
  return {
    host: { name: 'ct 100', own: false, through: { node: { name: 'pve1', own: true }, kind: 'lxc', vmid: 100 } },
    shell: {
      run: (_host, command) => Promise.resolve(answer(command)),
      runAll: (_host, commands) => Promise.resolve(commands.map(answer)),
      disconnect: () => Promise.resolve(),
    },
  };
}

async function replayVerification(baseline: MachineHealthBaseline, polls: readonly RecordedPoll[]): Promise<string | undefined> {
  // The lab's times differ slightly from those that proxroll has measured, so the last answers are given once more.
  // What is still missing then stays so until the deadline.
  const repeated = { atMs: (polls.at(-1)?.atMs ?? 0) + 5_000, changed: {} };
  const lastAnswers = Object.fromEntries(polls.flatMap(({ changed }) => Object.entries(changed)));
  let answers: Answers = {};
  let verdict: HealthVerdict | undefined;
  for (const { atMs, changed } of [...polls, repeated, { atMs: limitMs, changed: {} }]) {
    answers = { ...answers, ...changed };
    const hostShell = createRecordedShell(answers);
    const observation = await observeMachine(hostShell, baseline);
    const lists = { ...observation.lists, ...(await observeUdpPorts(hostShell, baseline)) };
    const comparison = compareHealth(baseline, { ...observation, lists });
    const isQuiet = listHealthProblems(comparison).length === 0 && (verdict?.evidence.length ?? 0) === 0;
    const startup = isQuiet ? { isBooting: false, jobs: [] } : await observeStartup(hostShell);
    verdict = advanceVerdict(verdict, { atMs, comparison, startup }, limitMs);
    if (verdict.result === 'broken') break;
    if (!isReadyForQuestions(verdict)) continue;
    const evidence = await observeWorseReplies(createRecordedShell(lastAnswers), baseline, lists);
    return addWorseReplies(verdict, { evidence, firstAskedAtMs: atMs, atMs: limitMs }, limitMs).result;
  }
  return verdict?.result;
}

async function replayCase(suite: Suite, name: string): Promise<readonly (string | undefined)[]> {
  const recording = readRecording(suite, name);
  const hostShell = createRecordedShell(recording.baseline);
  const lists = await observeBaseline(hostShell);
  const baseline = { ...(await addUdpBaseline(hostShell, lists)), ...(await observeBaselineReplies(hostShell, lists)) };
  return Promise.all(recording.verifications.map((polls) => replayVerification(baseline, polls)));
}

/** These updates already fail in dpkg, so the guest is verified only after its rollback. */
const failingInDpkg = ['php-option', 'nginx-directive'];

for (const suite of ['bookworm', 'trixie'] as const) {
  // A check is a request from the node, which a guest's recording does not have.
  for (const { name, outcome } of selectCases(suite, []).filter(
    ({ settings, meetsTransfer }) => settings?.checks === undefined && meetsTransfer !== true,
  )) {
    const expected =
      outcome === 'rolled back' && !failingInDpkg.includes(name)
        ? ['broken', 'healthy']
        : [outcome === 'doubtful' ? 'doubtful' : 'healthy'];
    test(`${name} on ${suite} is ${expected.join(', and then ')}${outcome === 'rolled back' ? ' after its rollback' : ''}`, async () => {
      assert.deepEqual(await replayCase(suite, name), expected);
    });
  }
}
