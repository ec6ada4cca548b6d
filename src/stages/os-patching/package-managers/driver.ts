/** Defines what the rest of proxroll needs from a package manager. */
import type { HostShell } from '../../../clients/core/command.ts';
import type { PackagesInUseFacts } from '../../../model/cves/fix-state.ts';
import type { Query } from '../../../clients/core/query.ts';
import type { PackageSet } from '../../../model/packages/package-set.ts';
import type { QueryResult } from '../../../model/query-result.ts';
import type { MachineStep } from '../../../model/plan/step.ts';
import type { Argv } from '../../../ports/shell.ts';
import type { InstalledVersion } from '../../../model/rejected-versions/rejected-installs.ts';
import type { RunContext } from '../../../engine/context/run-context.ts';
import type { StepHandler, MachineStepHandler } from '../../../engine/context/step-handler.ts';
import type { PackageManagerName } from '../../../model/packages/package-manager.ts';
import type { StepKindProperties } from '../../../model/plan/step-traits.ts';
import type { PartialStepResult, StepCrashRecoveryData } from '../../../model/run/event.ts';
import type { UpgradeSolver } from './solver-withholding.ts';
import type { RichText } from '../../../model/text/rich-text.ts';
import type { StateStore } from '../../../ports/store.ts';

export interface PackageManagerProperties {
  readonly name: PackageManagerName;
  /** The distribution family, which is matched against `ID` and `ID_LIKE` in `/etc/os-release`. */
  readonly family: string;
  /** True if its upgrades run as systemd units. */
  readonly needsSystemd: boolean;
  /** True if an upgrade restarts the services of its packages. */
  readonly restartsServices: boolean;
  /** Matches further packages that need a restart, beside those that need one on a node. These names count on every machine. */
  readonly restartPackagePattern?: RegExp;
  /** True if SELinux may forbid the guest agent to run it. */
  readonly isConfinedBySelinux?: true;
  readonly refreshArgv: Argv;
  readonly installedQuery: Query<readonly InstalledVersion[]>;
  /** It is missing if the package manager does not tell an upgrade's size beforehand. */
  readonly upgradeSize?: UpgradeSizeReader;
  /** Replaces the default, which asks dpkg. */
  readonly readPackagesInUse?: (hostShell: HostShell) => Promise<PackagesInUseFacts | undefined>;
  /** It is missing if the package manager records no such state. */
  readonly hasHalfInstalledPackages?: (hostShell: HostShell) => Promise<boolean>;
}

export interface PackageManagerDriver extends PackageManagerProperties {
  /** The handlers expect their caller to have located the machine, as `defineMachineStep` does. */
  readonly steps: Readonly<Record<'refresh' | 'upgrade', MachineStepHandler>>;
  /** It is missing for apt, whose upgrades are narrowed by pins. */
  readonly getSolver?: (hostShell: HostShell) => UpgradeSolver;
  /**
   * Reads what a planned upgrade would install now, with the rejections that exist now.
   *
   * @throws PauseError if the list of rejections is damaged.
   */
  readPending(planned: PackageSet, hostShell: HostShell, store: StateStore): Promise<QueryResult<PackageSet>>;
  /** Reads what an upgrade has installed when the run gives up on it. */
  readPartialUpgrade(machine: string, planned: PackageSet, context: RunContext): Promise<PartialStepResult | undefined>;
  readRestartFacts(hostShell: HostShell): Promise<PackageRestartFacts>;
}

interface UpgradeSizeReader {
  /** The command with which a person can ask the same. */
  readonly manualCommand: RichText;
  read(hostShell: HostShell, pending: PackageSet): Promise<QueryResult<{ readonly missingBytes: number; readonly totalBytes: number }>>;
}

export interface PackageRestartFacts {
  /** The packages that were installed since the last boot. */
  readonly changed: QueryResult<readonly string[]>;
  /** The installed packages that are known to contain a kernel. */
  readonly kernels: QueryResult<readonly string[]>;
  /** The packages that have requested a reboot. */
  readonly rebootRequiredBy: QueryResult<readonly string[]>;
}

export function withStepTraits<R extends StepCrashRecoveryData>(
  traits: StepKindProperties,
  handler: StepHandler<MachineStep, R>,
): MachineStepHandler {
  return { ...(handler as StepHandler<MachineStep>), traits };
}
