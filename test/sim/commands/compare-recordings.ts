/** Compares a simulated command with a recording of the same situation. Keys, types, output streams and exit code must match. */
import assert from 'node:assert/strict';
import { runSimulatedCommand } from '../../../sim/commands/index.ts';
import type { Argv } from '../../../src/ports/shell.ts';
import type { GuestSpec, OsSpec, WorldSpec } from '../../../sim/world/spec.ts';
import { GiB, MiB } from '../../../sim/world/spec.ts';
import type { CommandRecording } from '../../support/recorded.ts';
import { readRecording, listRecordingNames } from '../../support/recorded.ts';
import { createTestWorld } from '../test-world.ts';
import type { TestWorld } from '../test-world.ts';

/** The cluster on which the recordings were made: three nodes with shared and local storage, and no running container. */
export const recordedCluster: WorldSpec = {
  name: 'testclu',
  nodes: { pve1: {}, pve2: {}, pve3: {} },
  storages: { shared: { type: 'dir', shared: true }, onlypve12: { type: 'dir', shared: true, nodes: ['pve1', 'pve2'] } },
};

export function buildTinyVmSpec(name: string, on: string, more: Partial<GuestSpec> = {}): GuestSpec {
  return { name, on, memoryBytes: 64 * MiB, cores: 1, diskBytes: GiB, status: 'stopped', onBoot: false, ...more };
}

export interface RecordingComparison {
  readonly recorded: string;
  /** The guests in this situation, by VMID. */
  readonly guests?: Readonly<Record<number, GuestSpec>>;
  readonly spec?: Partial<WorldSpec>;
  /** If set, the command runs in a guest with this operating system instead of on a node. */
  readonly inside?: OsSpec;
  /** Prepares the world before the command runs. */
  readonly first?: (test: TestWorld) => Promise<void> | void;
  /** The node to run the command on. The default is the recorded node. */
  readonly on?: string;
  readonly argv?: Argv;
  /** Matches the recorded lines that the simulator does not reproduce. */
  readonly without?: RegExp;
  /** If true, only keys and types are compared, because the recorded values come from a different situation. */
  readonly typesOnly?: boolean;
}

/**
 * Loads a recording from whichever folder contains it.
 *
 * @throws If no folder does.
 */
export function loadRecordingByName(name: string): CommandRecording {
  const version = ['pve-9.2', 'pve-9.2-unread', 'debian-12', 'kexec', 'guests', 'appliances'].find((folder) =>
    listRecordingNames(folder).has(name),
  );
  if (version === undefined) throw new Error(`there is no recording ${name}`);
  return readRecording(version, name);
}

/** The VMID of the container that hosts the operating system under test. */
const hostContainerVmid = 900;

export async function assertAsRecorded(compared: RecordingComparison): Promise<void> {
  const real = loadRecordingByName(compared.recorded);
  const { inside } = compared;
  const around =
    inside === undefined ? {} : { [hostContainerVmid]: buildTinyVmSpec('around', 'pve1', { kind: 'lxc', status: 'running', inside }) };
  const test = createTestWorld({ ...recordedCluster, ...compared.spec, guests: { ...compared.guests, ...around } });
  await compared.first?.(test);
  const argv = compared.argv ?? (real.command.split(' ') as unknown as Argv);
  const system = inside === undefined ? undefined : test.world.guest(hostContainerVmid).inside;
  const simulated = await test.clock.drive(
    system === undefined ? runSimulatedCommand(test.world, compared.on ?? real.node, argv) : test.world.execute(system, argv),
  );
  assert.equal(simulated.exitCode, real.exitCode, `exit code; stderr: ${simulated.stderr}`);
  const keep = (text: string): string =>
    compared.without === undefined
      ? text
      : text
          .split('\n')
          .filter((line) => !compared.without?.test(line))
          .join('\n');
  assertSameForm('stdout', keep(simulated.stdout), keep(real.stdout), compared.typesOnly === true ? new Set() : nameLike);
  assertSameForm('stderr', keep(simulated.stderr), keep(real.stderr), nameLike);
}

function assertSameForm(stream: string, simulated: string, real: string, literalKeys: ReadonlySet<string>): void {
  if (/^[[{]/.test(real))
    assert.deepEqual(describeJsonShape(JSON.parse(simulated), literalKeys), describeJsonShape(JSON.parse(real), literalKeys), stream);
  else assert.equal(normalizeVolatileText(normalizeRrdRows(simulated)), normalizeVolatileText(normalizeRrdRows(real)), stream);
}

/** Sorts the rows of `/etc/pve/.rrd` and masks their numbers, because pmxcfs prints them in hash table order. */
function normalizeRrdRows(text: string): string {
  if (!/^pve[\w.-]+\//.test(text)) return text;
  return text
    .split('\n')
    .map((row) => row.replace(/(?<=:)\d+(\.\d+)?(?=:|$)/g, '<n>'))
    .sort()
    .join('\n');
}

/** Reduces JSON to its keys and types. Lists are deduplicated and sorted, because Proxmox VE does not order them. */
function describeJsonShape(value: unknown, literalKeys: ReadonlySet<string>, key = ''): unknown {
  if (Array.isArray(value)) return [...new Set(value.map((item) => JSON.stringify(describeJsonShape(item, literalKeys, key))))].sort();
  if (typeof value !== 'object' || value === null) return literalKeys.has(key) ? value : typeof value;
  const entries = Object.entries(value).map(
    ([name, inner]) => [freeKeys.has(key) ? `<${typeof inner}>` : name, describeJsonShape(inner, literalKeys, name)] as const,
  );
  return Object.fromEntries(entries);
}

/** The values of these keys belong to the protocol, so they are compared literally. */
const nameLike: ReadonlySet<string> = new Set([
  'type',
  'status',
  'quorate',
  'maintenance',
  'mode',
  'crm_state',
  'request_state',
  'hastate',
  'online',
  'local',
  'shared',
  'template',
  'armed-state',
  'saved',
  'lock',
]);

/** The keys inside these objects are IDs, so they are ignored. */
const freeKeys: ReadonlySet<string> = new Set(['results', 'sessions', 'tcons', 'open_files', 'opens']);

/** Replaces times, sizes and other volatile values with placeholders. */
function normalizeVolatileText(text: string): string {
  return text
    .replace(/\d{4}-\d\d-\d\d \d\d:\d\d:\d\d/g, '<time>')
    .replace(/(Mon|Tue|Wed|Thu|Fri|Sat|Sun) \w{3} +\d+ [\d:]+ \d{4}/g, '<date>')
    .replace(/(Ring ID: +)\S+/g, '$1<ring>')
    .replace(/"version": \d+/g, '"version": <n>')
    .replace(/\d+\.\d+ [KMG]iB(\/s)?/g, '<bytes>')
    .replace(/\d\d:\d\d:\d\d/g, '<span>')
    .replace(/^\d+\.\d\d \d+\.\d\d$/gm, '<seconds> <seconds>')
    .replace(/^\d+\.\d{9}$/gm, '<seconds>')
    .replace(/disk-(\d)\.(raw|qcow2)/g, 'disk-$1.<format>')
    .replace(/pve-manager\/\S+ \(running kernel: \S+\)/, 'pve-manager/<version> (running kernel: <kernel>)')
    .replace(/ +\n/g, '\n')
    .replace(/\d+ *$/gm, '<n>');
}
