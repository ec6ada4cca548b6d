/** The table of package managers. Each name in `src/model/packages/package-manager.ts` needs an entry. */
import type { OsRelease } from '../../../clients/linux/os-facts.ts';
import { getStepKindWithoutStage, type PackageManager, type MachineStep } from '../../../model/plan/step.ts';
import { getPackageStepName, type PackageManagerName } from '../../../model/packages/package-manager.ts';
import { apkDriver } from './apk/driver.ts';
import { aptDriver } from './apt/driver.ts';
import { dnfDriver } from './dnf/driver.ts';
import type { PackageManagerDriver } from './driver.ts';

/** A system that belongs to several families gets the first driver that matches. */
export const packageManagerDrivers: Readonly<Record<PackageManagerName, PackageManagerDriver>> = {
  dnf: dnfDriver,
  apk: apkDriver,
  apt: aptDriver,
};

export function findDriverByName(name: PackageManager): PackageManagerDriver | undefined {
  return name === 'other' ? undefined : packageManagerDrivers[name];
}

export function findDriverForSystem({ family }: OsRelease): PackageManagerDriver | undefined {
  return Object.values(packageManagerDrivers).find((driver) => family.includes(driver.family));
}

/** Returns `undefined` if the step is no package upgrade. */
export function findDriverForUpgrade({ kind }: MachineStep): PackageManagerDriver | undefined {
  return Object.values(packageManagerDrivers).find(({ name }) => getPackageStepName(name, 'upgrade') === getStepKindWithoutStage(kind));
}
