/** Repeats `proxroll check` on the answers in a support bundle. It executes no command, and has no state folder and no network. */
import { execFileSync } from 'node:child_process';
import { SeededRandom } from '../../sim/runtime/random.ts';
import { SimDisk } from '../../sim/runtime/store.ts';
import { VirtualClock } from '../../sim/runtime/virtual-clock.ts';
import { recordCheck } from '../../src/cli/actions/record-check.ts';
import { configSchema, type Config } from '../../src/config/schema.ts';
import type { Clock } from '../../src/ports/clock.ts';
import { getUrlOrigin, HttpRequestError } from '../../src/ports/http.ts';
import { NetworkProbeError } from '../../src/ports/net.ts';
import type { Ports } from '../../src/ports/ports.ts';
import { getRecordedHostName, type RecordedCommand } from '../../src/ports/recording-shell.ts';
import { formatCommandLine, ShellError, type CommandResult, type Host, type Shell, type ShellCommand } from '../../src/ports/shell.ts';
import type { BundledCheckResult, CheckRecording } from '../../src/report/bundle/check/check-bundle.ts';
import { patchRunStages } from '../../src/stages/index.ts';

export interface ReplayedCheck extends CheckRecording {
  /** What the check found on the user's cluster. */
  readonly original: BundledCheckResult;
  /** The commands for which the bundle has no answer. */
  readonly unanswered: readonly string[];
}

const notRecorded = 'the bundle has no answer';

export async function replayCheck(archive: Uint8Array): Promise<ReplayedCheck> {
  const read = (name: string): string =>
    execFileSync('tar', ['-xzOf', '-', `check/${name}`], { input: archive, encoding: 'utf8', maxBuffer: 256 * 1024 ** 2 });
  const original = JSON.parse(read('result.json')) as BundledCheckResult;
  const commands = (read('commands.jsonl').match(/[^\n]+/g) ?? []).map((line) => JSON.parse(line) as RecordedCommand);
  const config: Config = { ...configSchema.parse({}), ...(JSON.parse(read('config.json')) as Config) };
  const clock = new VirtualClock({ startMs: original.startedAtMs });
  const unanswered: string[] = [];
  const refuseProbe = (): Promise<never> => Promise.reject(new NetworkProbeError(notRecorded));
  const ports: Ports = {
    shell: createBundleShell(commands, clock, (command) => void unanswered.push(command)),
    http: { send: ({ url }) => Promise.reject(new HttpRequestError('unreachable', getUrlOrigin(url), notRecorded)) },
    net: { connect: refuseProbe, lookUp: refuseProbe, fetchCertificateChain: refuseProbe },
    store: new SimDisk(clock).open(),
    random: new SeededRandom(1),
    clock,
  };
  const replayed = await clock.drive(recordCheck({ ports, config, stages: patchRunStages, version: 'replay' }), 3_600_000);
  return { ...replayed, original, unanswered };
}

/** Lists the results of a check without their texts, in which the names differ between the original and its replay. */
export function listOutcomes({ findings, error }: BundledCheckResult | CheckRecording): readonly string[] {
  if (error !== undefined) return [typeof error === 'string' ? error : error.name];
  return findings.map(({ severity, check }) => `${severity} ${check}`).sort();
}

/** A repeated command gets its answers in their order, each at its recorded time. */
function createBundleShell(commands: readonly RecordedCommand[], clock: Clock, onUnanswered: (command: string) => void): Shell {
  const used = new Set<RecordedCommand>();
  const replay = async (host: Host, { argv }: ShellCommand): Promise<CommandResult> => {
    const ofHost = commands.filter((command) => command.host === getRecordedHostName(host) && command.argv.length === argv.length);
    // A sorted list of paths has another order once its names are replaced.
    const exact = ofHost.filter((command) => [...command.argv].sort().join(' ') === [...argv].sort().join(' '));
    const matches = exact.length > 0 ? exact : ofHost.filter((command) => differsOnlyInPseudonyms(command.argv, argv));
    const recorded = matches.find((command) => !used.has(command)) ?? matches.at(-1);
    if (recorded === undefined) {
      onUnanswered(`${host.name}: ${formatCommandLine(argv)}`);
      return { exitCode: 255, stdout: '', stderr: notRecorded, tookMs: 0, failure: notRecorded };
    }
    used.add(recorded);
    const { answer, endedAtMs } = recorded;
    await clock.sleep(Math.max(0, endedAtMs - clock.now()));
    if ('error' in answer) throw new ShellError(answer.error, host.name, argv, answer.detail, answer);
    return answer;
  };
  return {
    run: replay,
    runAll: (host, batch) => Promise.all(batch.map((command) => replay(host, command))),
    disconnect: () => Promise.resolve(),
  };
}

/** The bundle also replaces a word of proxroll's own scripts if it looks like a name. */
function differsOnlyInPseudonyms(recorded: readonly string[], argv: readonly string[]): boolean {
  const [expected = [], actual = []] = [recorded, argv].map((words) => words.join(' ').split(/[^a-z\d]+/i));
  return expected.length === actual.length && expected.every((word, index) => word === actual[index] || /xx[a-z]+$/i.test(word));
}
