/** The steps for one machine that is not a node: packages, a restart if needed, and checks. Pure. */
import { packageNeedsReboot } from '../../clients/apt/dpkg.ts';
import type { Config } from '../../config/schema.ts';
import { pluralize } from '../../model/text/format.ts';
import type { GuestFacts } from '../../model/guests/guest.ts';
import { stripArchitecture, countSecurityUpdates, isEmptyPackageSet, type PackageSet } from '../../model/packages/package-set.ts';
import type { DependentGuest, MachineStep } from '../../model/plan/step.ts';
import { createMachineStep, type MachineStepHandler } from '../../engine/run-context.ts';
import type { PlannedMachine } from '../../engine/runtime.ts';
import { getMachineId, type MachineToPatch } from './machine.ts';

/** Packages of systems without dpkg. Source: needs_restarting.py of dnf-plugins-core; Alpine's kernels and C library. */
const nonDpkgRestartPattern =
  /^(kernel(-core|-rt)?|glibc|linux-firmware|systemd|dbus(-broker|-daemon)?|microcode_ctl|musl|openrc|linux-(lts|virt|stable|rpi))$/;
const kernelImagePattern = /^(linux-image|proxmox-kernel|pve-kernel)-\d/;

/** @param kernels packages with a kernel */
export function isKernelImagePackage(name: string, kernels: readonly string[]): boolean {
  return kernels.includes(name) || kernelImagePattern.test(name);
}

/** A container uses the kernel of its node. */
const hostKernelPattern = /^linux-image-|firmware|microcode|zfs|^kernel|^linux-|^(proxmox|pve)-kernel/;

/** @param kernels packages with a kernel @returns packages that need a restart */
export function filterPackagesNeedingRestart(
  names: readonly string[],
  kind: GuestFacts['kind'] | undefined,
  kernels: readonly string[] = [],
): readonly string[] {
  return names.filter(
    (name) =>
      (isKernelImagePackage(name, kernels) || packageNeedsReboot(name) || nonDpkgRestartPattern.test(name)) &&
      !(kind === 'lxc' && hostKernelPattern.test(name)),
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
export function listDueRestartReasons({ asked, changed, kernels }: RestartFacts, kind: GuestFacts['kind'] | undefined): readonly string[] {
  const since = filterPackagesNeedingRestart(changed, kind, kernels).filter((name) => !asked.includes(name));
  return [
    ...(asked.length === 0 ? [] : [`asked for by ${asked.join(', ')}`]),
    ...(since.length === 0 ? [] : [`${since.join(', ')} installed since its last start`]),
  ];
}

/** @param due why a restart is already needed @returns why it restarts; empty if it does not */
export function listMachineRestartReasons(
  { changes }: PackageSet,
  due: readonly string[],
  kind: GuestFacts['kind'] | undefined,
  kernels: readonly string[] = [],
): readonly string[] {
  const fresh = filterPackagesNeedingRestart(
    changes.map(({ name }) => stripArchitecture(name)),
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

export interface MachinePlanInput {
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
export interface ExtraMachineSteps {
  /** Before anything changes. */
  readonly before?: readonly ExtraMachineStep[];
  readonly afterUpgrade?: readonly ExtraMachineStep[];
  readonly afterRestart?: readonly ExtraMachineStep[];
  readonly afterVerification?: readonly ExtraMachineStep[];
}

export interface ExtraMachineStep {
  readonly word: string;
  readonly why: string;
  readonly handler: MachineStepHandler;
  readonly dependants?: readonly DependentGuest[];
}

/** @returns nothing if there is nothing to do */
export function planMachineTurn(
  stage: string,
  machine: MachineToPatch,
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
  }: MachinePlanInput,
  steps: Readonly<Record<StepWord, MachineStepHandler>>,
  { before = [], afterUpgrade = [], afterRestart = [], afterVerification: afterProof = [] }: ExtraMachineSteps = {},
): PlannedMachine | undefined {
  const { guest, title: node, settings } = machine;
  const due = listMachineRestartReasons(pending, restart, guest?.kind, kernels);
  const isTheirs = isRestartedByHa(machine) && due.length > 0;
  const isLeft = isTheirs || settings.reboot === 'never';
  const reasons = isLeft ? [] : due;
  if (isEmptyPackageSet(pending) && reasons.length === 0) return undefined;
  const getsAgent = lacksAgent && reasons.length > 0;
  const removes = isUnattended && unattended === 'remove';
  const cleansUp = tool === 'apt' && (cleanUp === 'kernels' ? mayHaveOldKernels(pending, kernels) : cleanUp !== 'none');
  const notes = [
    ...(needed.length === 0 ? [] : [`alone, because ${needed.join(', ')}`]),
    ...(getsAgent ? ['it gets the guest agent with its restart'] : []),
    ...(isUnattended ? [removes ? 'unattended-upgrades is removed from it' : 'unattended-upgrades installs packages in it, too'] : []),
  ];
  const own = ({ word, why, handler, dependants }: ExtraMachineStep): MachineStep => {
    return {
      ...createMachineStep(stage, node, word, handler, why),
      ...getMachineId(machine),
      ...(dependants === undefined ? {} : { dependants }),
    };
  };
  const step = (word: keyof typeof steps, why: string, more: Partial<MachineStep> = {}): MachineStep => {
    return { ...own({ word, why, handler: steps[word] }), ...more };
  };
  const restartStep = (why: string) => step('restart', why, isVoting ? { isVoting } : {});
  const mayRestart = settings.reboot !== 'never' && !isRestartedByHa(machine);
  const mayRollBack = settings.snapshot === true && guest?.ha === undefined && !isEmptyPackageSet(pending);
  const security = countSecurityUpdates(pending);
  const packages = `${pluralize(pending.changes.length, 'package')}${security === 0 ? '' : `, ${security} of them security`}`;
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
      ...(tool === 'apt' && !isEmptyPackageSet(pending) ? [step('fetch', 'before anything is changed in it', { set: pending })] : []),
      ...before.map(own),
      ...(snapshot && !isEmptyPackageSet(pending) ? [step('snapshot', 'to go back if something breaks')] : []),
      ...(isEmptyPackageSet(pending)
        ? []
        : [
            step(tool === 'apt' ? 'upgrade' : `${tool}-upgrade`, `${pluralize(pending.changes.length, 'package')} pending`, {
              set: pending,
            }),
          ]),
      ...(isEmptyPackageSet(pending) ? [] : afterUpgrade.map(own)),
      ...(getsAgent ? [step('agent', 'it has none'), step('agent-device', 'it comes with the restart')] : []),
      ...(reasons.length === 0 ? [] : [restartStep(reasons.join('; '))]),
      ...afterRestart.map(own),
      ...(cleansUp || removes ? [step('clean-up', cleansUp ? `clean_up: ${cleanUp}` : 'unattended_upgrades: remove')] : []),
      step('prove', 'checking that everything runs as before'),
      ...afterProof.map(own),
      ...(snapshot ? [step('drop-snapshot', 'it runs as before')] : []),
    ],
    gets: [
      ...(isEmptyPackageSet(pending) ? [] : [packages]),
      ...(reasons.length === 0 ? [] : [`restart (${reasons.join('; ')})`]),
      ...(isLeft && due.length > 0
        ? [`no restart, though one is due (${due.join('; ')}): ${isTheirs ? 'the HA manager has it in hand' : 'reboot is set to never'}`]
        : []),
    ],
    ...(isTheirs ? { getsWithNode: [...(isEmptyPackageSet(pending) ? [] : [packages]), `restart (${due.join('; ')})`] } : {}),
    ...(isEmptyPackageSet(pending) ? {} : { set: pending }),
  };
}

/** Two stay: the one that runs, and the one before. */
function mayHaveOldKernels({ changes }: PackageSet, kernels: readonly string[]): boolean {
  return (
    new Set([...kernels, ...changes.map(({ name }) => stripArchitecture(name))].filter((name) => kernelImagePattern.test(name))).size > 2
  );
}

/** For a container under HA, the shutdown goes to the HA manager, which may start it again too early. */
export function isRestartedByHa({ guest }: MachineToPatch): boolean {
  return guest?.kind === 'lxc' && guest.ha !== undefined;
}

/** In each wave, machines that others need come first. */
export function sortMachinesByWave(machines: readonly PlannedMachine[]): readonly PlannedMachine[] {
  const waveOf = ({ wave = Number.POSITIVE_INFINITY }: PlannedMachine): number => wave;
  const lastOf = ({ alone }: PlannedMachine): number => (alone === true ? 0 : 1);
  return [...machines].sort((one, other) => (waveOf(one) === waveOf(other) ? lastOf(one) - lastOf(other) : waveOf(one) - waveOf(other)));
}
