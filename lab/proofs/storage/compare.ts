/** Runs a sequence in the simulator, and compares its exit codes, messages and numbers with those of real storage. */
import { changeVolume, listGuestVolumes } from '../../../sim/cluster/pools.ts';
import type { Fault, FaultContext } from '../../../sim/faults/fault.ts';
import { poolFaults } from '../../../sim/faults/pool.ts';
import { SeededRandom } from '../../../sim/runtime/random.ts';
import { VirtualClock } from '../../../sim/runtime/virtual-clock.ts';
import { MiB } from '../../../sim/world/spec.ts';
import { World } from '../../../sim/world/world.ts';
import type { CommandOutcome } from '../../command.ts';
import type { SequenceRecording } from './recordings.ts';
import type { Sequence } from './sequences.ts';
import { poolName, toArgv } from './setup.ts';
import { buildWorldSpec } from './world.ts';

export interface Comparison {
  readonly command: string;
  readonly difference: string | undefined;
}

export async function compareSequence({ setup, steps }: Sequence, recording: SequenceRecording): Promise<readonly Comparison[]> {
  const [metadataPercents, answers] = [[...recording.metadataPercents], [...recording.answers]];
  const usage = { totalBytes: recording.totalBytes, usedBytes: 0, metadataPercent: metadataPercents.shift() ?? 0 };
  const clock = new VirtualClock();
  const world = new World(buildWorldSpec(setup, usage, { 120: { status: 'stopped' } }), clock, new SeededRandom(0));
  const [found] = listGuestVolumes(world, world.guest(120));
  if (found === undefined) throw new Error('a sequence needs the volume of guest 120');
  found.volume.writtenBytes = (setup.volumes[0]?.dataMib ?? 0) * MiB;
  world.storages.write(poolName, found.node, found.volume.allocatedBytes);
  const inject = (fault: Fault): void => fault.inject({ world } as FaultContext);
  const comparisons: Comparison[] = [];
  for (const step of steps) {
    if (typeof step === 'string') {
      const [real, simulated] = [answers.shift(), await clock.drive(world.execute(found.node, toArgv(step)))];
      comparisons.push({
        command: step,
        difference: real?.command === step ? findDifference(step, real, simulated) : 'it was not recorded',
      });
    } else if (step.kind === 'write') changeVolume(world, found, () => found.volume.write(step.mib * MiB, step.replaces === true));
    else if (step.kind === 'add') inject(poolFaults.addsToZfs(120, step.addition));
    else if (step.kind === 'use') inject(poolFaults.isUsedTo(poolName, 'pve1', step.percent, step.keepsWriting));
    else if (step.kind === 'use-metadata') inject(poolFaults.hasMetadataUsedTo(poolName, 'pve1', metadataPercents.shift() ?? 0));
    else inject(poolFaults.becomes(poolName, 'pve1', 'unhealthy'));
  }
  return comparisons;
}

export function findDifference(command: string, real: CommandOutcome, simulated: CommandOutcome): string | undefined {
  const [expected, actual] = [normalize(command, real), normalize(command, simulated)];
  const [expectedParts, actualParts] = [expected.split(quantityPattern), actual.split(quantityPattern)];
  const isSame =
    expectedParts.length === actualParts.length &&
    expectedParts.every((part, index) => (index % 2 === 0 ? part === actualParts[index] : isClose(part, actualParts[index] ?? '')));
  return isSame ? undefined : `real:\n${expected}\nsimulated:\n${actual}`;
}

/** A percentage, or a number of bytes. */
const quantityPattern = /(\d+\.\d\d|\d{6,})/;
/** The simulator leaves out ZFS's own metadata, and what volumes and snapshots take from a thin pool's metadata. */
const tolerances = { percent: 1.5, bytes: 4 * MiB };

function isClose(a: string, b: string): boolean {
  return Math.abs(Number(a) - Number(b)) <= (a.includes('.') ? tolerances.percent : tolerances.bytes);
}

/** LVM gives this advice with every new volume in an overcommitted pool. The simulator omits it. */
const advicePattern = /^ {2}WARNING: (Sum of all thin volume sizes|You have not turned on protection|Set activation\/).*\n/gm;

function normalize(command: string, { exitCode, stdout, stderr }: CommandOutcome): string {
  const text = `exit code ${exitCode}\n${normalizeOutput(command, stdout)}\nstderr:\n${stderr}`;
  return text.replace(advicePattern, '').replace(/\(\d+:\d+\)/, '(DEVICE)');
}

function normalizeOutput(command: string, stdout: string): string {
  if (command.startsWith('zfs holds')) return stdout.replace(/\t\w{3} \w{3} [ \d]\d [ \d]\d:\d\d \d{4}$/gm, '\tTIME');
  // The simulator lists only the datasets that proxroll looks for.
  if (command.includes(' -d1 ')) return stdout.replace(/^(?!tank\/proxroll-save-).*\n/gm, '');
  if (command.includes('createtxg')) {
    const groups = [...new Set(stdout.match(/(?<=^\S+\t)\d+/gm))];
    return stdout.replace(/(?<=^\S+\t)\d+/gm, (group) => `group ${groups.indexOf(group) + 1}`);
  }
  if (!command.startsWith('lvs') || !stdout.trimStart().startsWith('{')) return stdout;
  type Rows = readonly Readonly<Record<string, string | undefined>>[];
  const { report, log } = JSON.parse(stdout) as { readonly report: readonly { readonly lv: Rows }[]; readonly log: Rows };
  // Only the real pool needs volumes for the writes of other guests.
  const rows = report.flatMap(({ lv }) => lv).filter((row) => row['lv_name']?.startsWith('other-') !== true);
  return JSON.stringify({ rows, errors: log.filter((entry) => entry['log_type'] === 'error').map((entry) => entry['log_message']) });
}
