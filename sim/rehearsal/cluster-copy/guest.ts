/** Converts one guest of a real cluster into a spec, including the parts of its configuration that limit where it can run. */
import { formatGuestTitle, type GuestConfig, type GuestFacts, type GuestVolume } from '../../../src/model/guests/guest.ts';
import { omitUndefined } from '../../../src/model/omit-undefined.ts';
import { valueOrDefault, type QueryResult } from '../../../src/model/query-result.ts';
import { isGuestAgentEnabled } from '../../../src/stages/os-patching/clients/guest-agent.ts';
import { getGuestMacAddress } from '../../guests/guest.ts';
import { MiB, type GuestSpec, type HaResourceSpec } from '../../world/spec.ts';
import type { CopyGapReporter } from './node.ts';

/** This size is assumed if discovery does not reveal one. Copying it takes minutes, as it does on real hosts. */
const localDiskGib = 32;

/** The facts about the cluster that are needed to copy one guest. */
export interface GuestCopyContext {
  /** Returns whether a storage is local to the guest's node. */
  readonly isLocal: (storage: string) => boolean;
  /** True if the HA manager moves the guest back to its node automatically. */
  readonly failback: boolean;
  /** The machine type with which a VM was started. It is missing if every node has it. */
  readonly runningMachine?: QueryResult<string> | undefined;
  readonly takenAtMs: number;
  /** Those of verified updates are left out, because the real run deletes them wherever they would make a difference. */
  readonly snapshots: readonly string[];
  /** The memory that the guest really uses, if it runs. */
  readonly takesBytes: number | undefined;
}

export function buildGuestSpec(guest: GuestFacts, context: GuestCopyContext, missing: CopyGapReporter): GuestSpec {
  const { isLocal, takenAtMs, takesBytes, runningMachine } = context;
  const replicas = buildReplicaSpecs(guest, takenAtMs);
  const title = formatGuestTitle(guest);
  // The server's running tasks are reported together with the other tasks that the copy lacks.
  const servesBackups = guest.serverTasks?.known === true;
  const ha = guest.ha === undefined ? undefined : buildHaResourceSpec(title, guest.ha, context.failback, missing);
  if (!guest.memoryBytes.known && guest.status.known) missing(`${title}: its memory (${guest.memoryBytes.why}); 2 GiB is assumed`);
  if (!guest.config.known) missing(`${title}: its config (${guest.config.why}); one disk on shared storage is assumed`);
  if (runningMachine?.known === false) missing(`${title}: its machine version (${runningMachine.why}); the newest of its node is assumed`);
  return {
    kind: guest.kind,
    name: guest.configuredName ?? guest.name,
    on: guest.node,
    status: toSpecStatus(guest, title, missing),
    onBoot: guest.config.known && guest.config.value.onBoot,
    ...(guest.memoryBytes.known ? { memoryBytes: guest.memoryBytes.value } : {}),
    ...(takesBytes !== undefined && takesBytes < valueOrDefault(guest.memoryBytes, 0) ? { takesBytes } : {}),
    ...(runningMachine?.known === true ? { runningMachine: runningMachine.value } : {}),
    ...(guest.template ? { template: true } : {}),
    ...(guest.tags.length === 0 ? {} : { tags: guest.tags }),
    ...(guest.pool === undefined ? {} : { pool: guest.pool }),
    ...(guest.lock === undefined ? {} : { lock: guest.lock }),
    ...(ha === undefined ? {} : { ha }),
    ...(replicas === undefined ? {} : { replicas }),
    ...(context.snapshots.length > 0 ? { snapshots: context.snapshots } : {}),
    // A guest needs an operating system to answer the probes after its restart.
    ...(servesBackups || canBeEntered(guest) ? { inside: servesBackups ? { product: 'pbs' } : {} } : {}),
    ...(guest.config.known ? { diskBytes: 0, config: { ...buildConfigLines(guest, guest.config.value, isLocal) } } : {}),
  };
}

function canBeEntered({ kind, template, config }: GuestFacts): boolean {
  return !template && (kind === 'lxc' || (config.known && isGuestAgentEnabled(config.value.agent)));
}

function buildReplicaSpecs({ replicas }: GuestFacts, takenAtMs: number): GuestSpec['replicas'] {
  if (replicas === undefined || !replicas.known || replicas.value.length === 0) return undefined;
  return Object.fromEntries(
    replicas.value.map(({ target, lastSyncS, switchedOff, isFailing }) => [
      target,
      {
        ...(lastSyncS.known && lastSyncS.value > 0 ? { ageMs: Math.max(0, takenAtMs - lastSyncS.value * 1000) } : {}),
        ...(switchedOff === undefined ? {} : { disabled: switchedOff }),
        ...(isFailing === undefined ? {} : { error: 'the last attempt failed' }),
      },
    ]),
  );
}

function toSpecStatus({ status, node }: GuestFacts, title: string, missing: CopyGapReporter): NonNullable<GuestSpec['status']> {
  if (!status.known) {
    missing(`${title}: whether it runs on ${node} (${status.why}); it is simulated as stopped`);
    return 'stopped';
  }
  if (status.value.kind !== 'odd') return status.value.kind;
  missing(`${title}: its state ${status.value.word}; it is simulated as paused`);
  return 'paused';
}

function buildHaResourceSpec(
  title: string,
  { requested, comment }: NonNullable<GuestFacts['ha']>,
  failback: boolean,
  missing: CopyGapReporter,
): HaResourceSpec {
  const state = (['started', 'stopped', 'disabled'] as const).find((word) => word === requested);
  if (state === undefined) missing(`${title}: its HA state ${requested}; it is simulated as started`);
  return { state: state ?? 'started', ...(failback ? {} : { failback }), ...(comment === undefined ? {} : { comment }) };
}

function buildConfigLines(guest: GuestFacts, config: GuestConfig, isLocal: (storage: string) => boolean): Readonly<Record<string, string>> {
  const { kind, vmid } = guest;
  // Servers and routers are recognised by this address.
  const mac = getGuestMacAddress(vmid);
  const net = (bridge: string): string =>
    kind === 'qemu' ? `virtio=${mac},bridge=${bridge}` : `name=eth0,bridge=${bridge},hwaddr=${mac},type=veth`;
  return {
    ...(kind === 'qemu' ? { cpu: config.cpuType } : {}),
    // The simulator would otherwise give a guest without a network its default bridge.
    net0: kind === 'qemu' ? `virtio=${mac}` : `name=eth0,hwaddr=${mac},type=veth`,
    ...Object.fromEntries(config.bridges.map((bridge, index) => [`net${index}`, net(bridge)])),
    ...Object.fromEntries(config.volumes.map((volume) => [volume.key, formatVolume(volume, isLocal)])),
    ...Object.fromEntries(config.pinnedBy.map((key) => [key, formatDevice(key)])),
    ...Object.fromEntries(
      (config.mapped ?? []).map(({ key, kind: sort, mapping }) => [key, sort === 'dir' ? mapping : `mapping=${mapping}`]),
    ),
    ...buildStartupLine(config),
    ...omitUndefined({ machine: config.machine, hugepages: config.hugepages, agent: config.agent, uid: config.uid }),
    ...(config.balloonBytes === undefined ? {} : { balloon: `${config.balloonBytes / MiB}` }),
    ...(config.isWindows === true ? { ostype: 'win11' } : {}),
    ...buildDeviceRuleLines(config),
    ...(config.vncClipboard === true ? { vga: 'std,clipboard=vnc' } : {}),
    cores: `${config.processors ?? 1}`,
    ...(config.boundFrom === undefined ? {} : { affinity: `${config.boundFrom}` }),
    ...buildRequirementLines(config),
  };
}

/** Volumes and PCI devices are generated elsewhere. A key that occurs several times is repeated, as in the real file. */
function buildRequirementLines({ needs = [] }: GuestConfig): Readonly<Record<string, string>> {
  const lines: Record<string, string> = {};
  for (const { key, path, kind, optional, isReadOnly } of needs) {
    if (kind === 'declared' || /^hostpci/.test(key)) continue;
    const value =
      key === 'lxc.mount.entry'
        ? `${path.replaceAll(' ', '\\040')} ${path.slice(1).replaceAll(' ', '\\040')} none bind${optional === true ? ',optional' : ''}${isReadOnly === true ? ',ro' : ''}`
        : key === 'args'
          ? `-object x,file=${path}`
          : key === 'cicustom'
            ? `user=${path}`
            : path;
    const before = lines[key];
    lines[key] = before === undefined ? value : key === 'args' ? `${before} ${value}` : `${before}\n${key}: ${value}`;
  }
  return lines;
}

function buildDeviceRuleLines({ allowedDevices = [] }: GuestConfig): Readonly<Record<string, string>> {
  const key = 'lxc.cgroup2.devices.allow';
  return allowedDevices.length === 0 ? {} : { [key]: allowedDevices.map((numbers) => `c ${numbers} rwm`).join(`\n${key}: `) };
}

/** The startup delay matters because a node is not healthy until it has started all its guests. */
function buildStartupLine({ startOrder, startDelayS, shutdownS }: GuestConfig): Readonly<Record<string, string>> {
  const words = Object.entries({ order: startOrder, up: startDelayS, down: shutdownS });
  const parts = words.flatMap(([word, value]) => (value === undefined ? [] : [`${word}=${value}`]));
  return parts.length === 0 ? {} : { startup: parts.join(',') };
}

function formatVolume(
  { key, storage, volume, use, declaredShared, bytes, replicated, backup, isReadOnly }: GuestVolume,
  isLocal: (storage: string) => boolean,
): string {
  // The size decides how long a local disk takes to copy, and whether a backup fits.
  const hasSize = use === 'disk' && (bytes !== undefined || (storage !== undefined && isLocal(storage)));
  return [
    volume,
    ...(use === 'iso' || use === 'cloud-init' ? ['media=cdrom'] : []),
    ...(/^(mp\d+)$/.test(key) ? [`mp=/mnt/${key}`] : []),
    ...(declaredShared ? ['shared=1'] : []),
    ...(backup === undefined ? [] : [`backup=${backup ? 1 : 0}`]),
    ...(isReadOnly === true ? ['ro=1'] : []),
    ...(replicated === false ? ['replicate=0'] : []),
    ...(hasSize ? [`size=${bytes === undefined ? localDiskGib : Math.ceil(bytes / 1024 ** 3)}G`] : []),
  ].join(',');
}

/** Returns a placeholder device of the right kind, because the exact device affects no decision. */
function formatDevice(key: string): string {
  if (key.startsWith('hostpci')) return '0000:01:00.0';
  if (key.startsWith('usb')) return 'host=0000:0001';
  if (key.startsWith('virtiofs')) return 'folder';
  if (key === 'ivshmem') return 'size=32';
  return /^(amd-sev|intel-tdx)$/.test(key) ? 'type=std' : `/dev/${key}`;
}
