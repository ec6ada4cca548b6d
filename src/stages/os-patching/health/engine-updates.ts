import { stripArchitecture, type PackageChange, type PackageSet } from '../../../model/packages/package-set.ts';

const enginePackagePattern = /^(containerd(\.io)?|docker(-ce|-engine|\.io)|moby-engine)$/;

export function isContainerEngineUpdate({ name }: PackageChange): boolean {
  return enginePackagePattern.test(stripArchitecture(name));
}

/** Lists the packages that replace the engine on which Docker's containers run. */
export function listContainerEngineUpdates({ changes }: PackageSet): readonly string[] {
  return changes.filter(isContainerEngineUpdate).map(({ name }) => stripArchitecture(name));
}
