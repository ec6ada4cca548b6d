/**
 * `node --import tsx test/whole-runs/guest-table.ts` generates `guest-table.md`, which shows what happens in the simulator to each kind of guest under
 * each policy and HA rule. `guest-table.test.ts` fails if the file is out of date.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { pathToFileURL } from 'node:url';
import { guestPolicies, type GuestPolicy } from '../../src/model/guest-policies/evacuation-method.ts';
import { runScenario, type ScenarioResult } from '../../sim/scenario/runner.ts';
import { GiB, type GuestSpec, type HaRuleSpec, type WorldSpec } from '../../sim/world/spec.ts';
import { presetWorlds } from '../../sim/world/presets.ts';
import { runProxrollAgent } from '../sim/scenario-agent.ts';

const page = new URL('guest-table.md', import.meta.url);
const minute = 60_000;

interface GuestCase {
  readonly title: string;
  readonly guest: Partial<GuestSpec>;
  readonly world?: Partial<WorldSpec>;
}

const allNodes = ['pve1', 'pve2', 'pve3'];
const gpu = (nodes: readonly string[], live = false): Partial<WorldSpec> => ({ mappings: { gpu: { kind: 'pci', nodes, live } } });
/** Puts a file at this path on the given nodes. Depending on the path, it stands in for a script, a device or a folder's contents. */
const withFile = (path: string, nodes: readonly string[] = ['pve2']): Partial<WorldSpec> => ({
  nodes: Object.fromEntries(nodes.map((name) => [name, { files: { [path]: '#!/bin/sh\n' } }])),
});
const config = (key: string, value: string): Partial<GuestSpec> => ({ config: { [key]: value } });
const local = (gib: number): Partial<GuestSpec> => ({ storage: 'local', diskBytes: gib * GiB });
const ct = (more: Partial<GuestSpec>): Partial<GuestSpec> => ({ kind: 'lxc', memoryBytes: GiB, ...more });

const guestCases: readonly GuestCase[] = [
  { title: 'VM, disks on shared storage', guest: {} },
  { title: 'VM, local disk of 20 GiB', guest: local(20) },
  { title: 'VM, local disk of 300 GiB', guest: local(300) },
  { title: 'VM, local disk with a snapshot', guest: { ...local(20), snapshots: ['before'] } },
  { title: 'VM, local disk with a fresh replica', guest: { ...local(20), replicas: { pve3: { ageMs: 10 * minute } } } },
  { title: 'VM, local disk with a replica 3 h old', guest: { ...local(20), replicas: { pve3: { ageMs: 180 * minute } } } },
  { title: 'VM, local EFI disk', guest: config('efidisk0', 'local:102/vm-102-disk-1.raw,size=4M') },
  { title: 'VM, local TPM state', guest: config('tpmstate0', 'local:102/vm-102-disk-2.raw,size=4M') },
  { title: 'VM, unused local disk', guest: config('unused0', 'local:102/vm-102-disk-3.raw') },
  { title: 'VM, local cloud-init drive', guest: config('ide2', 'local:102/vm-102-cloudinit.qcow2,media=cdrom') },
  { title: 'VM, image on local storage', guest: config('ide2', 'local:iso/debian.iso,media=cdrom') },
  { title: 'VM, image on shared storage', guest: config('ide2', 'shared:iso/debian.iso,media=cdrom') },
  { title: 'VM, drive of its node', guest: config('ide2', 'cdrom,media=cdrom') },
  { title: 'VM, disk by path', guest: config('scsi1', '/dev/disk/by-id/x') },
  { title: 'VM, PCI device', guest: config('hostpci0', '0000:01:00.0') },
  { title: 'VM, mapped PCI device', guest: config('hostpci0', 'mapping=gpu'), world: gpu(allNodes) },
  { title: 'VM, mapped PCI device that may move live', guest: config('hostpci0', 'mapping=gpu'), world: gpu(allNodes, true) },
  { title: 'VM, PCI device mapped on its node only', guest: config('hostpci0', 'mapping=gpu'), world: gpu(['pve2']) },
  { title: 'VM, USB device', guest: config('usb0', 'host=1234:5678') },
  {
    title: 'VM, mapped USB device',
    guest: config('usb0', 'mapping=key'),
    world: { mappings: { key: { kind: 'usb', nodes: allNodes } } },
  },
  {
    title: 'VM, folder of its node (virtiofs)',
    guest: config('virtiofs0', 'share'),
    world: { mappings: { share: { kind: 'dir', nodes: allNodes } } },
  },
  { title: 'VM, serial port of its node', guest: config('serial0', '/dev/ttyS0') },
  { title: 'VM, encrypted memory (SEV)', guest: config('amd-sev', 'type=std') },
  { title: 'VM, clipboard over VNC', guest: config('vga', 'std,clipboard=vnc') },
  { title: 'VM, processor type host, other processors elsewhere', guest: config('cpu', 'host'), world: { nodes: buildMixedCpuNodes() } },
  { title: 'VM, machine version newer than QEMU elsewhere', guest: config('machine', 'pc-q35-99.0') },
  { title: 'VM, SDN network of its node only', guest: config('net0', 'virtio,bridge=lab'), world: { networks: { lab: ['pve2'] } } },
  {
    title: 'VM, bridge of its node only',
    guest: config('net0', 'virtio,bridge=vmbr1'),
    world: { nodes: { pve2: { links: ['eno1', 'vmbr0', 'vmbr1'] } } },
  },
  {
    title: 'VM, hookscript on its node only',
    guest: config('hookscript', 'local:snippets/a.sh'),
    world: withFile('/var/lib/vz/snippets/a.sh'),
  },
  { title: 'VM, more processors than other nodes have', guest: { cores: 32 }, world: { nodes: { pve2: { cpus: 32 } } } },
  { title: 'VM, linked clone on local storage', guest: config('scsi0', 'local:100/base-100-disk-0.raw/102/vm-102-disk-0.raw,size=8G') },
  { title: 'VM, hugepages', guest: config('hugepages', '1024') },
  { title: 'VM, larger than any free memory', guest: { memoryBytes: 60 * GiB } },
  { title: 'VM, paused', guest: { status: 'paused' } },
  { title: 'VM, locked by a backup', guest: { lock: 'backup' } },
  { title: 'VM, ignores the order to shut down', guest: { shutdownMs: 'never' } },
  { title: 'VM, config file damaged', guest: { damaged: true } },
  { title: 'VM, stopped', guest: { status: 'stopped', storage: 'local', onBoot: false } },
  { title: 'Template', guest: { template: true, onBoot: false } },
  { title: 'Container, volumes on shared storage', guest: ct({}) },
  { title: 'Container, local volume of 8 GiB', guest: ct(local(8)) },
  { title: 'Container, local volume with a fresh replica', guest: ct({ ...local(8), replicas: { pve3: { ageMs: 10 * minute } } }) },
  { title: 'Container, bind mount', guest: ct(config('mp0', '/srv/data,mp=/data')) },
  {
    title: 'Container, bind mount declared shared',
    guest: ct(config('mp0', '/srv/data,mp=/data,shared=1')),
    world: withFile('/srv/data/x', allNodes),
  },
  { title: 'Container, device that every node has', guest: ct(config('dev0', '/dev/net/tun')) },
  { title: 'Container, device of its node only', guest: ct(config('dev0', '/dev/ttyUSB0')), world: withFile('/dev/ttyUSB0') },
  {
    title: 'Container, device of its node only, mounted as optional',
    guest: ct(config('lxc.mount.entry', '/dev/ttyUSB0 dev/ttyUSB0 none bind,optional,create=file')),
    world: withFile('/dev/ttyUSB0'),
  },
  {
    title: 'Container, folder as a raw mount entry',
    guest: ct(config('lxc.mount.entry', '/srv/data data none bind')),
    world: withFile('/srv/data/x'),
  },
  { title: 'Container, does not stop', guest: ct({ shutdownMs: 'never' }) },
];

interface RuleCase {
  readonly title: string;
  readonly rules: readonly HaRuleSpec[];
  readonly guests?: Readonly<Record<number, GuestSpec>>;
  readonly guest?: Partial<GuestSpec>;
  /** Restricts the case to this major version of Proxmox VE. */
  readonly only?: 9;
}

const partner = (on: string): Readonly<Record<number, GuestSpec>> => ({
  103: { name: 'twin', on, memoryBytes: 4 * GiB, ha: { state: 'started' } },
});
const both = ['vm:102', 'vm:103'];
const ruleCases: readonly RuleCase[] = [
  { title: 'No rule', rules: [] },
  { title: 'Container, no rule', rules: [], guest: { kind: 'lxc', memoryBytes: GiB } },
  { title: 'Prefers its node', rules: [{ services: ['vm:102'], nodes: ['pve2'] }] },
  { title: 'Prefers its node and pve3', rules: [{ services: ['vm:102'], nodes: ['pve2', 'pve3'] }] },
  { title: 'Its node and pve3 only (strict, restricted)', rules: [{ services: ['vm:102'], nodes: ['pve2', 'pve3'], strict: true }] },
  { title: 'Its node only (strict, restricted)', rules: [{ services: ['vm:102'], nodes: ['pve2'], strict: true }] },
  { title: 'Apart from a guest on pve3', rules: [{ services: both, affinity: 'negative' }], guests: partner('pve3'), only: 9 },
  {
    title: 'Apart from a guest on pve3, pve1 not allowed',
    rules: [
      { services: both, affinity: 'negative' },
      { services: ['vm:102'], nodes: ['pve2', 'pve3'], strict: true },
    ],
    guests: partner('pve3'),
    only: 9,
  },
  {
    title: 'Apart from guests on pve1 and pve3',
    rules: [{ services: ['vm:102', 'vm:103', 'vm:104'], affinity: 'negative' }],
    guests: { ...partner('pve1'), 104: { name: 'third', on: 'pve3', memoryBytes: 4 * GiB, ha: { state: 'started' } } },
    only: 9,
  },
  { title: 'Together with a guest on its node', rules: [{ services: both, affinity: 'positive' }], guests: partner('pve2'), only: 9 },
  { title: 'Requested state stopped', rules: [], guest: { status: 'stopped', ha: { state: 'stopped' } } },
  { title: 'Requested state ignored', rules: [], guest: { ha: { state: 'ignored' } } },
  { title: 'No failback', rules: [], guest: { ha: { state: 'started', failback: false } } },
  { title: 'Local disk', rules: [], guest: { storage: 'local', diskBytes: 20 * GiB } },
  { title: 'PCI device', rules: [], guest: config('hostpci0', '0000:01:00.0') },
  { title: 'Locked by a backup', rules: [], guest: { lock: 'backup' } },
];

export interface GuestTableRow {
  readonly title: string;
  readonly releases: readonly (8 | 9)[];
  /** Returns the text of a cell. The reason of a blocker is added to `notes`, unless it is there already. */
  readonly simulate: (major: 8 | 9, policy: GuestPolicy, notes: string[]) => Promise<string>;
}

const guestRows = guestCases.map(({ title, guest, world }): GuestTableRow => ({
  title,
  releases: [9, 8],
  simulate: (major, policy, notes) =>
    simulateOutcome(buildWorld(major, guest, world ?? {}), { guests: { policy: { '102': policy } } }, notes),
}));

const ruleRows = ruleCases.map(({ title, rules, guest, guests, only }): GuestTableRow => ({
  title,
  releases: only === undefined ? [9, 8] : [only],
  simulate: (major, policy, notes) => {
    const world = buildWorld(major, { ha: { state: 'started' }, ...guest }, {}, guests);
    return simulateOutcome({ ...world, ha: { rules } }, { guests: { policy: { all: policy } } }, notes);
  },
}));

export const guestTableRows: readonly GuestTableRow[] = [...guestRows, ...ruleRows];

/** Returns one line, or one for each release if their outcomes differ. */
async function renderRow({ title, releases, simulate }: GuestTableRow, notes: string[]): Promise<readonly string[]> {
  const rows = new Map<string, (8 | 9)[]>();
  for (const major of releases) {
    const cells: string[] = [];
    for (const policy of guestPolicies) cells.push(await simulate(major, policy, notes));
    const row = cells.join(' | ');
    rows.set(row, [...(rows.get(row) ?? []), major]);
  }
  return [...rows].map(([row, on]) => `| ${title}${on.length === releases.length ? '' : `, Proxmox VE ${on.join()}`} | ${row} |`);
}

/** Runs every case in the simulator and returns the Markdown page. */
export async function renderGuestOutcomeTable(): Promise<string> {
  const notes: string[] = [];
  const alone: string[] = [];
  for (const row of guestRows) alone.push(...(await renderRow(row, notes)));
  const managed: string[] = [];
  for (const row of ruleRows) managed.push(...(await renderRow(row, notes)));
  const columns = guestPolicies.map((policy) => `\`${policy}\``);
  return `${pageHeader}
${formatTable(['guest', ...columns], alone)}
## Guests of the HA manager

Rules for several guests are of Proxmox VE 9 only.

${formatTable(['rule or guest', ...columns], managed)}
## Reasons

${notes.map((note, at) => `${at + 1}. ${note}`).join('\n')}
`;
}

const pageHeader = `# What happens to which guest

Each line is a guest on a node that must reboot, each column its policy. Made by \`test/whole-runs/guest-table.ts\`: every cell is a run in the simulator.
What the lab saw of guests is in \`lab/proofs/guests/outcomes.json\`.

| word | means |
| --- | --- |
| live | it moved while it ran, and came home |
| live, copied | the same, with its local disks copied along |
| to its replica | the same, to the node that has a fresh replica of its disks |
| restart | it was shut down, moved and started on the other node, and the same on its way home |
| stopped | it was shut down on its node right before the reboot, and started there after it |
| goes down | it went down with its node, and was started after the reboot |
| untouched | it did not run and stayed where it was |
| **blocks** | nothing was started, or the run paused before its node was rebooted; the number is the reason below |
`;

function formatTable(columns: readonly string[], rows: readonly string[]): string {
  return [`| ${columns.join(' | ')} |`, `|${' --- |'.repeat(columns.length)}`, ...rows, ''].join('\n');
}

/** Builds a three-node world in which only pve2 has updates. The guest under test is 102 on pve2. */
function buildWorld(major: 8 | 9, guest: Partial<GuestSpec>, more: Partial<WorldSpec>, others: WorldSpec['guests'] = {}): WorldSpec {
  const base = presetWorlds[major === 8 ? 'three-nodes-pve8' : 'three-nodes'] ?? { nodes: {} };
  const nodes = Object.fromEntries(
    Object.entries(base.nodes).map(([name, node]) => {
      const { pending, newKernel, ...settled } = { ...node, ...more.nodes?.[name] };
      const due = { ...(pending === undefined ? {} : { pending: pending.slice(0, 1) }), ...(newKernel === undefined ? {} : { newKernel }) };
      return [name, name === 'pve2' ? { ...settled, ...due } : settled];
    }),
  );
  return { ...base, ...more, nodes, guests: { 102: { name: 'db', on: 'pve2', memoryBytes: 8 * GiB, ...guest }, ...others } };
}

function buildMixedCpuNodes(): WorldSpec['nodes'] {
  return {
    pve1: { cpuModel: 'AMD EPYC 7302P 16-Core Processor' },
    pve2: { cpuModel: 'AMD EPYC 9354 32-Core Processor' },
    pve3: { cpuModel: 'AMD EPYC 7302P 16-Core Processor' },
  };
}

async function simulateOutcome(world: WorldSpec, given: Readonly<Record<string, unknown>>, notes: string[]): Promise<string> {
  const expect = { run: 'finished' } as const;
  const rehearsal = await runScenario(
    { file: 'test/whole-runs/guest-table.md', intent: 'it must', world, ownNode: 'pve1', only: [], seed: 0, config: given, do: [], expect },
    runProxrollAgent,
  );
  const broken = rehearsal.problems.filter((problem) => !problem.startsWith('run: the outcome is'));
  if (broken.length > 0) throw new Error(`${JSON.stringify(given)}: ${broken.join('; ')}`);
  if (rehearsal.ending.kind === 'finished') return describeOutcome(rehearsal);
  const why = findBlockingReason(rehearsal);
  if (!notes.includes(why)) notes.push(why);
  return `**blocks** ${notes.indexOf(why) + 1}`;
}

function describeOutcome({ log, world }: ScenarioResult): string {
  const guest = world.guests.find(102);
  const lines = log.filter((line) => / (vm|ct) 102\b/.test(line));
  const has = (text: RegExp): boolean => lines.some((line) => text.test(line));
  const word = has(/to be started on another node|restart migration|stopped \(restart/)
    ? 'restart'
    : has(/its node was rebooted/)
      ? 'goes down'
      : has(/stopped \(/)
        ? 'stopped'
        : has(/with its local disks/)
          ? guest?.replicas.size === 0
            ? 'live, copied'
            : 'to its replica'
          : has(/runs on/)
            ? 'live'
            : 'untouched';
  return guest?.node === guest?.home ? word : `${word}, stays on ${guest?.node ?? ''}`;
}

/** Returns the first reason that blocked or paused the run, as an operator would read it. */
function findBlockingReason({ log }: ScenarioResult): string {
  const line = log.find((one) => /(blocker|unknown): /.test(one)) ?? log.find((one) => /run paused/.test(one)) ?? log.at(-1) ?? '';
  const [, seen] = /; seen: (.*?); next: /.exec(line) ?? [];
  const [, what] = /(?:blocker|unknown): (.*?) \[/.exec(line) ?? [];
  const why = what === undefined || /cannot be migrated/.test(what) ? (seen ?? line) : `${what}: ${seen ?? ''}`;
  // The column heading already names the policy.
  return why.replace(/; its policy is [a-z-]+$/, '').replaceAll('|', '/');
}

/** Reads the page that is committed to the repository. */
export function readCommittedGuestTable(): string {
  return readFileSync(page, 'utf8');
}

if (import.meta.url === pathToFileURL(process.argv[1] ?? '').href) writeFileSync(page, await renderGuestOutcomeTable());
