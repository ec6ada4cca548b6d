/** Every proof of the lab. The usage text, the commands and what a release runs are all derived from this table. */
import { cephProofParts } from './proofs/ceph/parts.ts';
import { realBootParts } from './proofs/real-boots/parts.ts';
import type { Suite } from './suite.ts';
import { faultProofs } from './proofs/trouble/proofs.ts';

type Variant = readonly [suite: Suite, ...options: readonly string[]];

/** What a proof needs from the machine. `prove-all` prints the duration and CPU time of each proof, and rough values are enough. */
export interface ProofCost {
  readonly minutes: number;
  /** The average number of cores that the proof keeps busy. */
  readonly cores: number;
  readonly memoryGib: number;
}

/** The cost of one run over three nodes. */
const defaultCost: ProofCost = { minutes: 4, cores: 0.5, memoryGib: 1 };

export function getProofTimeoutMinutes({ minutes }: ProofCost): number {
  return Math.max(45, 4 * minutes);
}

interface ProofDescription {
  readonly usage: string;
  readonly summary: string;
  /** The variants that `prove-all` runs. The type requires at least one. */
  readonly variants: readonly [Variant, ...Variant[]];
  /** The values that differ from `defaultCost`. */
  readonly cost?: Partial<ProofCost>;
  /** The variants that every release runs, because they are cheap and have found faults, test an upgrade, or guard against lost data. */
  readonly everyRelease?: readonly Variant[];
  /** The source folders or files that only this proof tries on real software. `prove-changed` runs the other variants if one of them has changed. */
  readonly guards?: readonly string[];
}

/** The type requires that a release can run the proof. */
type Proof = ProofDescription & (Required<Pick<ProofDescription, 'everyRelease'>> | Required<Pick<ProofDescription, 'guards'>>);

const bothSuites: Proof['variants'] = [['trixie'], ['bookworm']];
const onTrixie: Proof['variants'] = [['trixie']];
const [firstFaultVariant = ['trixie'], ...otherFaultVariants] = faultProofs.map(({ name }): Variant => ['trixie', '--only', name]);

export const proofCatalog = {
  ceph: {
    usage: 'DEB [--only NAME,...]',
    summary: `real Ceph with a client that keeps writing: ${cephProofParts.join(', ')}`,
    variants: onTrixie,
    // The proof measures write stalls, so it reserves more CPU time than it uses.
    cost: { minutes: 23, cores: 1.5, memoryGib: 3 },
    guards: ['src/stages/pve/steps/ceph', 'src/stages/pve/clients/ceph'],
  },
  'real-boots': {
    usage: 'DEB [--only NAME,...]',
    summary: `a single node with a real kernel, GRUB and LVM in an emulated machine: ${realBootParts.join(', ')}`,
    variants: onTrixie,
    cost: { minutes: 55, cores: 1, memoryGib: 3 },
    guards: ['src/stages/pve/clients/boot/rollback-pin.ts', 'src/stages/pve/clients/boot/next-boot.ts', 'src/clients/linux/kernel'],
  },
  applications: {
    usage: 'DEB [--only NAME,...] [--at-once N] [--record]',
    summary: "scores the verdicts on sound and breaking updates of Debian's databases, web servers and other services",
    variants: bothSuites,
    cost: { minutes: 30, cores: 1.5, memoryGib: 4 },
    guards: ['src/stages/os-patching/verdict', 'src/stages/os-patching/restart-need'],
  },
  'real-updates': {
    usage: 'DEB [--only NAME,...]',
    summary: "installs Debian's own updates with the suggested configuration, and asks needrestart for old code afterwards",
    variants: [['bookworm']],
    cost: { minutes: 15, memoryGib: 2 },
    guards: ['src/stages/os-patching/restart-need', 'src/clients/linux/loaded-code.ts'],
  },
  machines: {
    usage: 'DEB',
    summary: 'patches a busy backup server, a NAS with a writing client and another host, after nodes and guests',
    variants: [['trixie'], ['trixie', '--nodes', '1']],
    cost: { minutes: 12, memoryGib: 1.5 },
    guards: ['src/stages/machines'],
  },
  patching: {
    usage: 'DEB',
    summary: 'patches real Debian guests while proxroll is killed repeatedly',
    variants: [['bookworm'], ['trixie', '--nodes', '1']],
    cost: { minutes: 10, cores: 0.75, memoryGib: 2 },
    everyRelease: [['trixie', '--nodes', '1']],
  },
  'release-upgrade': {
    usage: 'DEB',
    summary: 'upgrades three Debian 12 nodes to Debian 13 with the commands that proxroll check --release 9 prints',
    variants: [['bookworm']],
    cost: { minutes: 9, cores: 0.75, memoryGib: 1.5 },
    guards: ['src/stages/pve/release-upgrade', 'src/stages/pve/clients/release-upgrade'],
  },
  'guest-release': {
    usage: 'DEB',
    summary: 'predicts what Debian 13 breaks in a guest with real applications, and upgrades a plain guest with the printed commands',
    variants: onTrixie,
    cost: { minutes: 8, cores: 0.75, memoryGib: 2 },
    guards: ['src/stages/guests/release-upgrade'],
  },
  drain: {
    usage: 'DEB',
    summary: 'drains another node and then the local one, and powers each off and on, and purges the package during a drain',
    variants: onTrixie,
    cost: { minutes: 8 },
    guards: [
      'src/cli/commands/drain.ts',
      'src/engine/locks/orphaned-drain.ts',
      'src/gates/drain/undrain.ts',
      'src/stages/pve/rollout/manual-drain-turn.ts',
      'src/stages/pve/rollout/undrain-readiness.ts',
    ],
  },
  'bad-updates': {
    usage: 'DEB',
    summary: 'rolls back a kernel and a package, installs their fixes, and holds back a new kernel series until an operator takes it',
    variants: bothSuites,
    cost: { minutes: 5 },
    everyRelease: onTrixie,
  },
  'approved-versions': {
    usage: 'DEB',
    summary: 'the timer installs exactly the approved versions after the repository has gained newer ones or lost approved ones',
    variants: bothSuites,
    cost: { minutes: 2 },
    everyRelease: onTrixie,
  },
  routers: {
    usage: 'DEB',
    summary: 'two nodes whose real quorum device is behind a routing guest keep their quorum',
    variants: onTrixie,
    guards: ['src/gates/disruption/routers.ts', 'src/stages/pve/preflight-checks/quorum'],
  },
  setup: {
    usage: 'DEB',
    summary: 'apt install and proxroll setup in a terminal lead to a patched guest in the next night, with each answer about the nodes',
    variants: bothSuites,
    everyRelease: onTrixie,
  },
  nights: {
    usage: 'DEB',
    summary: 'five runs of the timer while one guest has a broken repository, one a failing command and one backups under /mnt',
    variants: onTrixie,
    cost: { minutes: 8 },
    guards: ['src/inventory/problems', 'src/stages/os-patching/backup', 'systemd'],
  },
  'slow-services': {
    usage: 'DEB',
    summary: 'services that need three minutes to start, and one that keeps crashing, under real systemd',
    variants: onTrixie,
    cost: { minutes: 8 },
    guards: ['src/stages/os-patching/verdict/startup-grace-period.ts', 'src/stages/os-patching/verdict/progress.ts'],
  },
  'update-commands': {
    usage: 'DEB',
    summary: 'update commands that succeed, break a service and hang in real Debian guests',
    variants: onTrixie,
    cost: { minutes: 3 },
    guards: ['src/stages/os-patching/steps/update-command.ts', 'src/stages/os-patching/clients/update-job.ts'],
  },
  compose: {
    usage: 'DEB [--only NAME,...]',
    summary: 'the Compose recipe with a real Docker engine and registry: new, unchanged, missing, built, unhealthy and crashing images',
    variants: onTrixie,
    cost: { minutes: 25, cores: 0.25, memoryGib: 2 },
    guards: ['share/update/docker-compose'],
  },
  'application-updates': {
    usage: 'DEB',
    summary: 'Compose projects as applications, with real Docker: new, unchanged and crashing images, a later project, a refusing registry',
    variants: onTrixie,
    cost: { minutes: 8 },
    guards: ['src/stages/os-patching/applications/clients/installed.ts', 'src/stages/os-patching/applications/clients/registry.ts'],
  },
  restarts: {
    usage: 'DEB',
    summary: "containers and units that were started by hand, across a guest's restart and its node's reboot, with real Docker",
    variants: onTrixie,
    cost: { minutes: 6 },
    guards: ['src/clients/linux/ephemeral-workloads.ts', 'src/clients/linux/start-workload.ts', 'src/engine/health/start-workloads.ts'],
  },
  distributions: {
    usage: 'DEB',
    summary: 'the recipes for Arch Linux and openSUSE with the real pacman and zypper, and a guest that has only BusyBox',
    variants: onTrixie,
    cost: { minutes: 18 },
    guards: ['share/update/arch', 'share/update/opensuse', 'src/stages/os-patching/clients/any-linux.ts'],
  },
  systems: {
    usage: 'DEB',
    summary: "a VM in QEMU behind Debian's own guest agent, and a guest with dnf",
    variants: onTrixie,
    cost: { minutes: 8, cores: 1, memoryGib: 2 },
    guards: [
      'src/stages/os-patching/package-managers/dnf',
      'src/stages/os-patching/clients/guest-agent.ts',
      'src/stages/os-patching/steps/guest-agent.ts',
    ],
  },
  'patched-guests': {
    usage: 'DEB',
    summary: 'three nodes and their guests, patched in one run',
    variants: bothSuites,
    everyRelease: onTrixie,
  },
  handover: {
    usage: 'DEB [--previous DEB]',
    summary: 'the same run, paused by the previous release and finished by this package',
    variants: onTrixie,
    everyRelease: onTrixie,
  },
  'package-upgrade': {
    usage: 'DEB [--previous DEB]',
    summary: 'replaces the previous release while it has a paused run, an approved plan, a rejection, and the timer and the web page on',
    variants: onTrixie,
    cost: { minutes: 5 },
    everyRelease: onTrixie,
  },
  'drained-upgrade': {
    usage: 'DEB [--previous DEB]',
    summary: 'replaces the previous release while a node is drained and powered off',
    variants: onTrixie,
    cost: { minutes: 3 },
    everyRelease: onTrixie,
  },
  'problems-upgrade': {
    usage: 'DEB [--previous DEB]',
    summary: 'replaces the previous release while guests have open problems, kept snapshots and backups, and a run is paused',
    variants: onTrixie,
    cost: { minutes: 12, cores: 0.25 },
    everyRelease: onTrixie,
  },
  guests: {
    usage: 'DEB [--record]',
    summary: 'the outcome for each kind of guest under each policy',
    variants: bothSuites,
    everyRelease: onTrixie,
  },
  'quick-boot': {
    usage: '[--record]',
    summary: "boots working and broken kernels with proxroll's kexec commands in an emulated machine",
    variants: bothSuites,
    cost: { minutes: 5, cores: 1.5, memoryGib: 2 },
    guards: ['src/stages/pve/clients/boot/kexec.ts'],
  },
  run: {
    usage: 'DEB [--ssh-user USER] [--install git] [--figures FILE]',
    summary: 'a complete run over the nodes that also upgrades proxroll itself, or that uses an npm installation',
    variants: [
      ...bothSuites,
      ['trixie', '--ssh-user', 'proxroll'],
      ['bookworm', '--ssh-user', 'proxroll'],
      ['trixie', '--nodes', '1'],
      ['bookworm', '--install', 'git'],
    ],
    everyRelease: [['trixie'], ['bookworm', '--ssh-user', 'proxroll']],
    guards: ['npm-manifest.mjs', 'npm-prepare.mjs'],
  },
  apt: {
    usage: 'DEB [--only NAME,...] [--record]',
    summary: "the possible outcomes of an upgrade, reproduced with the lab's repository",
    variants: bothSuites,
    everyRelease: onTrixie,
  },
  trouble: {
    usage: 'DEB [--only NAME,...] [--seed N] [--at-once N]',
    summary: `runs with injected faults: ${faultProofs.map(({ name }) => name).join(', ')}`,
    variants: [firstFaultVariant, ...otherFaultVariants],
    everyRelease: ['kills', 'killed-service', 'unplug-own', 'full-disk'].map((name): Variant => ['trixie', '--only', name]),
    guards: ['src/engine/locks', 'src/engine/cancel-and-postpone', 'src/stages/pve/steps/reboot/reboot-guard.ts'],
  },
  page: {
    usage: 'DEB',
    summary: "approves a plan in the browser, then pauses, resumes and watches the run across the local node's reboot",
    variants: [['bookworm']],
    everyRelease: [['bookworm']],
  },
  loaders: {
    usage: '[--record]',
    summary: 'which boot loaders clear a one-time boot entry before booting it, in an emulated machine',
    variants: bothSuites,
    cost: { minutes: 5, cores: 1 },
    guards: ['src/stages/pve/clients/boot/boot-once.ts', 'src/stages/pve/clients/boot/trial-pin.ts'],
  },
  storage: {
    usage: '[--only NAME,...] [--record]',
    summary: 'compares the simulator with real LVM-thin and OpenZFS, and runs rollbacks and updates on them, in an emulated machine',
    variants: onTrixie,
    cost: { minutes: 15, cores: 1, memoryGib: 1.5 },
    everyRelease: onTrixie,
  },
  updates: {
    usage: 'DEB',
    summary: 'follows CVEs from pending to running, and shows a held, an excluded and an unreachable node',
    variants: onTrixie,
    cost: { minutes: 3 },
    everyRelease: onTrixie,
  },
  alertmanager: {
    usage: 'DEB',
    summary: 'a real Alertmanager stays silent about planned reboots, and alerts for a node that stays down',
    variants: onTrixie,
    cost: { minutes: 5 },
    guards: ['src/engine/alertmanager', 'src/clients/alertmanager'],
  },
  'soft-reboot': {
    usage: 'DEB',
    summary: 'upgrades only libc6, so the nodes restart userspace and keep their kernels running',
    variants: onTrixie,
    cost: { minutes: 3 },
    guards: ['src/stages/pve/clients/boot/soft-reboot.ts'],
  },
  devices: {
    usage: 'DEB',
    summary: 'updates a UniFi site whose switches carry the network links of the hosts',
    variants: [['trixie'], ['bookworm', '--nodes', '1']],
    everyRelease: [['bookworm', '--nodes', '1']],
    guards: ['src/stages/unifi'],
  },
  certificates: {
    usage: 'DEB',
    summary: 'certificates signed by a real openssl and served by a real nginx, including a server that fails to reload',
    variants: [['bookworm'], ['trixie', '--nodes', '1']],
    cost: { minutes: 3 },
    guards: ['src/stages/certificates'],
  },
  exporters: {
    usage: 'DEB',
    summary: "Debian's own exporter on a node and another machine, scraped by a real Prometheus",
    variants: [['trixie'], ['bookworm', '--nodes', '1']],
    cost: { minutes: 3 },
    guards: ['src/stages/exporters'],
  },
  schedules: {
    usage: 'DEB [--previous DEB]',
    summary: 'two named schedules on the real timer, one due while the other reboots the node, after an upgrade from the previous release',
    variants: [['trixie', '--nodes', '1']],
    cost: { minutes: 3 },
    everyRelease: [['trixie', '--nodes', '1']],
  },
  calendar: {
    usage: 'DEB [--previous DEB]',
    summary: 'a year on a moved clock: time zones, waiting starts and runs, a typo and an upgrade',
    variants: [
      ['trixie', '--nodes', '1'],
      ['bookworm', '--nodes', '1'],
    ],
    cost: { minutes: 3 },
    everyRelease: [['trixie', '--nodes', '1']],
  },
  outages: {
    usage: 'DEB [--previous DEB]',
    summary: 'an unattended week in which the repository is away twice, and a node stays broken for three nights',
    variants: onTrixie,
    cost: { minutes: 15, cores: 0.25 },
    guards: ['src/engine/schedules', 'systemd'],
  },
  hooks: {
    usage: 'DEB',
    summary: "real hooks across the local node's reboot, including ones that hang, flood their output or leave children",
    variants: [['trixie', '--nodes', '1']],
    cost: { minutes: 3 },
    everyRelease: [['trixie', '--nodes', '1']],
  },
  rehearse: {
    usage: 'DEB',
    summary: 'verifies that proxroll rehearse predicts the run on the booted cluster and changes nothing',
    variants: onTrixie,
    cost: { minutes: 7 },
    guards: ['src/report/rehearsal'],
  },
} as const satisfies Readonly<Record<string, Proof>>;

export type ProofName = keyof typeof proofCatalog;

export interface ProofRun {
  readonly proof: ProofName;
  readonly suite: Suite;
  readonly options: readonly string[];
  readonly cost: ProofCost;
}

export function isProofName(name: string): name is ProofName {
  return Object.hasOwn(proofCatalog, name);
}

/** @param only The proofs to run; empty means all. */
export function listAllRuns(only: readonly string[] = []): readonly ProofRun[] {
  return listRuns((proof, { variants }) => (only.length === 0 || only.includes(proof) ? variants : []));
}

/** These are the same for every release, so that `./build.sh test all` takes a known time. */
export function listReleaseRuns(): readonly ProofRun[] {
  return listRuns((_proof, { everyRelease = [] }) => everyRelease);
}

/**
 * Lists the variants that guard changed code, apart from those of every release.
 *
 * @param changedPaths The source files whose code has changed since the previous release.
 */
export function listGuardingRuns(changedPaths: readonly string[]): readonly ProofRun[] {
  const hasChanged = (guard: string): boolean => changedPaths.some((path) => path === guard || path.startsWith(`${guard}/`));
  return listRuns((_proof, { variants, everyRelease = [], guards = [] }) =>
    guards.some(hasChanged) ? variants.filter((variant) => everyRelease.every((other) => other.join() !== variant.join())) : [],
  );
}

function listRuns(selectVariants: (name: ProofName, proof: Proof) => readonly Variant[]): readonly ProofRun[] {
  return Object.keys(proofCatalog)
    .filter(isProofName)
    .flatMap((proof) => selectVariants(proof, proofCatalog[proof]).map(([suite, ...options]) => toRun(proof, suite, ...options)));
}

/** The slow tier runs the same proofs for every change: a whole run over three nodes, and one on Debian 12 for its older Node.js. */
export const changeRuns: readonly ProofRun[] = [toRun('run', 'trixie'), toRun('devices', 'bookworm', '--nodes', '1')];

function toRun(proof: ProofName, suite: Suite, ...options: readonly string[]): ProofRun {
  const entry: Proof = proofCatalog[proof];
  const cost = { ...defaultCost, ...entry.cost };
  const isSingleNode = options.join(' ').includes('--nodes 1');
  return { proof, suite, options, cost: isSingleNode ? { ...cost, minutes: cost.minutes / 2 } : cost };
}
