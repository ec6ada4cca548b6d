/** The steps for one machine that is not a node: packages, a restart if needed, and checks. Pure. */
import { needsBoot } from '../../clients/dpkg.ts';
import type { Config } from '../../config/schema.ts';
import { counted } from '../../model/amounts.ts';
import type { GuestFacts } from '../../model/guest.ts';
import { bareName, countSecurity, isEmptySet, type PackageSet } from '../../model/packages.ts';
import type { Dependant, StageStep } from '../../model/step.ts';
import { stageStep, type StageHandler } from '../../run/context.ts';
import type { PlannedMachine } from '../../run/site.ts';
import { idOf, type Machine } from './machine.ts';

/** Packages of systems without dpkg. Source: needs_restarting.py of dnf-plugins-core; Alpine's kernels and C library. */
const otherAfterRestart =
  /^(kernel(-core|-rt)?|glibc|linux-firmware|systemd|dbus(-broker|-daemon)?|microcode_ctl|musl|openrc|linux-(lts|virt|stable|rpi))$/;
const aKernel = /^(linux-image|proxmox-kernel|pve-kernel)-\d/;

/** @param kernels packages with a kernel */
export function isKernel(name: string, kernels: readonly string[]): boolean {
  return kernels.includes(name) || aKernel.test(name);
}

/** A container uses the kernel of its node. */
const ofNode = /^linux-image-|firmware|microcode|zfs|^kernel|^linux-|^(proxmox|pve)-kernel/;

/** @param kernels packages with a kernel @returns packages that need a restart */
export function needingRestart(
  names: readonly string[],
  kind: GuestFacts['kind'] | undefined,
  kernels: readonly string[] = [],
): readonly string[] {
  return names.filter(
    (name) => (isKernel(name, kernels) || needsBoot(name) || otherAfterRestart.test(name)) && !(kind === 'lxc' && ofNode.test(name)),
  );
}

/** What a machine reports about the packages that are installed in it. */
export interface RestartFacts {
  /** The packages that created `/run/reboot-required`. */
  readonly asked: readonly string[];
  /** The packages installed since its last start. */
  readonly changed: readonly string[];
  readonly kernels: readonly string[];
}

/** Returns why the packages that are already installed need a restart; the list is empty if they do not. */
export function dueRestartReasons({ asked, changed, kernels }: RestartFacts, kind: GuestFacts['kind'] | undefined): readonly string[] {
  const since = needingRestart(changed, kind, kernels).filter((name) => !asked.includes(name));
  return [
    ...(asked.length === 0 ? [] : [`asked for by ${asked.join(', ')}`]),
    ...(since.length === 0 ? [] : [`${since.join(', ')} installed since its last start`]),
  ];
}

/** @param due why a restart is already needed @returns why it restarts; empty if it does not */
export function restartReasons(
  { changes }: PackageSet,
  due: readonly string[],
  kind: GuestFacts['kind'] | undefined,
  kernels: readonly string[] = [],
): readonly string[] {
  const fresh = needingRestart(
    changes.map(({ name }) => bareName(name)),
    kind,
    kernels,
  );
  return [...(fresh.length === 0 ? [] : [`new ${fresh.join(', ')}`]), ...due];
}

type UpgradeWord = 'upgrade' | 'dnf-upgrade' | 'apk-upgrade';
type StepWord =
  | UpgradeWord
  | 'look'
  | 'precheck'
  | 'fetch'
  | 'snapshot'
  | 'agent'
  | 'agent-device'
  | 'restart'
  | 'clean-up'
  | 'prove'
  | 'drop-snapshot';

export interface Found {
  readonly tool: 'apt' | 'dnf' | 'apk';
  readonly pending: PackageSet;
  /** Why a restart is already needed. */
  readonly restart: readonly string[];
  /** Packages with a kernel. */
  readonly kernels: readonly string[];
  readonly snapshot: boolean;
  /** What others lose during its restart. */
  readonly needed: readonly string[];
  /** The quorum device of the cluster runs on it. */
  readonly isVoting?: boolean;
  /** Lower ones go first. */
  readonly wave: number | undefined;
  /** It is a VM that gets its guest agent with its restart. */
  readonly lacksAgent?: boolean;
  readonly isUnattended?: boolean;
  /** What is done about that. */
  readonly unattended?: Config['unattended_upgrades'];
  /** What is deleted afterwards. */
  readonly cleanUp?: Config['clean_up'];
}

/** Additional steps of some machines. */
export interface OwnSteps {
  /** Before anything changes. */
  readonly before?: readonly OwnStep[];
  readonly afterUpgrade?: readonly OwnStep[];
  readonly afterRestart?: readonly OwnStep[];
  readonly afterProof?: readonly OwnStep[];
}

export interface OwnStep {
  readonly word: string;
  readonly why: string;
  readonly handler: StageHandler;
  readonly dependants?: readonly Dependant[];
}

/** @returns nothing if there is nothing to do */
export function trackOf(
  stage: string,
  machine: Machine,
  {
    tool,
    pending,
    restart,
    kernels,
    snapshot,
    needed,
    isVoting = false,
    cleanUp = 'none',
    lacksAgent = false,
    isUnattended = false,
    unattended = 'leave',
    wave = needed.length === 0 ? undefined : 0,
  }: Found,
  steps: Readonly<Record<StepWord, StageHandler>>,
  { before = [], afterUpgrade = [], afterRestart = [], afterProof = [] }: OwnSteps = {},
): PlannedMachine | undefined {
  const { guest, title: node, settings } = machine;
  const due = restartReasons(pending, restart, guest?.kind, kernels);
  const isTheirs = isRestartedByHa(machine) && due.length > 0;
  const isLeft = isTheirs || settings.reboot === 'never';
  const reasons = isLeft ? [] : due;
  if (isEmptySet(pending) && reasons.length === 0) return undefined;
  const getsAgent = lacksAgent && reasons.length > 0;
  const removes = isUnattended && unattended === 'remove';
  const cleansUp = tool === 'apt' && (cleanUp === 'kernels' ? mayHaveOldKernels(pending, kernels) : cleanUp !== 'none');
  const notes = [
    ...(needed.length === 0 ? [] : [`alone, because ${needed.join(', ')}`]),
    ...(getsAgent ? ['it gets the guest agent with its restart'] : []),
    ...(isUnattended ? [removes ? 'unattended-upgrades is removed from it' : 'unattended-upgrades installs packages in it, too'] : []),
  ];
  const own = ({ word, why, handler, dependants }: OwnStep): StageStep => {
    return { ...stageStep(stage, node, word, handler, why), ...idOf(machine), ...(dependants === undefined ? {} : { dependants }) };
  };
  const step = (word: keyof typeof steps, why: string, more: Partial<StageStep> = {}): StageStep => {
    return { ...own({ word, why, handler: steps[word] }), ...more };
  };
  const restartStep = (why: string) => step('restart', why, isVoting ? { isVoting } : {});
  const mayRestart = settings.reboot !== 'never' && !isRestartedByHa(machine);
  const mayRollBack = settings.snapshot === true && guest?.ha === undefined && !isEmptySet(pending);
  const security = countSecurity(pending);
  const packages = `${counted(pending.changes.length, 'package')}${security === 0 ? '' : `, ${security} of them security`}`;
  return {
    stage,
    node,
    ...(due.length === 0 || settings.reboot === 'never' ? {} : { restart: due.join('; ') }),
    ...(wave === undefined ? {} : { wave }),
    ...(needed.length === 0 ? {} : { alone: true }),
    ...(notes.length === 0 ? {} : { note: notes.join('; ') }),
    ...(mayRollBack ? { mayRollBack } : {}),
    ...(mayRestart && reasons.length === 0 ? { lateRestart: restartStep('its upgrade asks for it') } : {}),
    precheck: step('precheck', 'checking it before it waits for the restart by its node'),
    steps: [
      step('look', 'recording what runs in it'),
      ...(tool === 'apt' && !isEmptySet(pending) ? [step('fetch', 'before anything is changed in it', { set: pending })] : []),
      ...before.map(own),
      ...(snapshot && !isEmptySet(pending) ? [step('snapshot', 'to go back if something breaks')] : []),
      ...(isEmptySet(pending)
        ? []
        : [
            step(tool === 'apt' ? 'upgrade' : `${tool}-upgrade`, `${counted(pending.changes.length, 'package')} pending`, { set: pending }),
          ]),
      ...(isEmptySet(pending) ? [] : afterUpgrade.map(own)),
      ...(getsAgent ? [step('agent', 'it has none'), step('agent-device', 'it comes with the restart')] : []),
      ...(reasons.length === 0 ? [] : [restartStep(reasons.join('; '))]),
      ...afterRestart.map(own),
      ...(cleansUp || removes ? [step('clean-up', cleansUp ? `clean_up: ${cleanUp}` : 'unattended_upgrades: remove')] : []),
      step('prove', 'checking that everything runs as before'),
      ...afterProof.map(own),
      ...(snapshot ? [step('drop-snapshot', 'it runs as before')] : []),
    ],
    gets: [
      ...(isEmptySet(pending) ? [] : [packages]),
      ...(reasons.length === 0 ? [] : [`restart (${reasons.join('; ')})`]),
      ...(isLeft && due.length > 0
        ? [`no restart, though one is due (${due.join('; ')}): ${isTheirs ? 'the HA manager has it in hand' : 'reboot is set to never'}`]
        : []),
    ],
    ...(isTheirs ? { getsWithNode: [...(isEmptySet(pending) ? [] : [packages]), `restart (${due.join('; ')})`] } : {}),
    ...(isEmptySet(pending) ? {} : { set: pending }),
  };
}

/** Two stay: the one that runs, and the one before. */
function mayHaveOldKernels({ changes }: PackageSet, kernels: readonly string[]): boolean {
  return new Set([...kernels, ...changes.map(({ name }) => bareName(name))].filter((name) => aKernel.test(name))).size > 2;
}

/** For a container under HA, the shutdown goes to the HA manager, which may start it again too early. */
export function isRestartedByHa({ guest }: Machine): boolean {
  return guest?.kind === 'lxc' && guest.ha !== undefined;
}

/** In each wave, machines that others need come first. */
export function inOrder(machines: readonly PlannedMachine[]): readonly PlannedMachine[] {
  const waveOf = ({ wave = Number.POSITIVE_INFINITY }: PlannedMachine): number => wave;
  const lastOf = ({ alone }: PlannedMachine): number => (alone === true ? 0 : 1);
  return [...machines].sort((one, other) => (waveOf(one) === waveOf(other) ? lastOf(one) - lastOf(other) : waveOf(one) - waveOf(other)));
}
