/** Names the package managers that proxroll can use, and the steps that run them. */

export const packageManagerNames = ['apt', 'dnf', 'apk'] as const;
export type PackageManagerName = (typeof packageManagerNames)[number];

type PackageAction = 'refresh' | 'upgrade';

/** Journals store these names. Those of apt have no prefix. */
export type PackageStepName<A extends PackageAction> = A | `${Exclude<PackageManagerName, 'apt'>}-${A}`;

export function getPackageStepName<A extends PackageAction>(manager: PackageManagerName, action: A): PackageStepName<A> {
  return manager === 'apt' ? action : `${manager}-${action}`;
}

export const packageUpgradeStepNames: readonly PackageStepName<'upgrade'>[] = packageManagerNames.map((manager) =>
  getPackageStepName(manager, 'upgrade'),
);

/** Builds a record with one entry for each package manager, keyed by the name of its step. */
export function mapPackageSteps<A extends PackageAction, T>(
  action: A,
  getValue: (manager: PackageManagerName, step: PackageStepName<A>) => T,
): Readonly<Record<PackageStepName<A>, T>> {
  const entries = packageManagerNames.map((manager) => {
    const step = getPackageStepName(manager, action);
    return [step, getValue(manager, step)];
  });
  return Object.fromEntries(entries) as Record<PackageStepName<A>, T>;
}
