/** An old container engine may be unable to start containers with the helper programs of its successor. */
import { stripArchitecture, type PackageSet } from '../../../model/packages/package-set.ts';
import { findRecipeCall } from '../../../model/recipes/update-setting.ts';

const enginePackagePattern = /^(containerd(\.io)?|docker(-ce|-engine|\.io)|moby-engine)$/;

/** Lists the pending packages that replace the engine on which the machine's Compose recipe runs. */
export function listComposeEngineUpdates(update: string | undefined, { changes }: PackageSet): readonly string[] {
  if (update === undefined || findRecipeCall(update)?.name !== 'docker-compose') return [];
  return changes.map(({ name }) => stripArchitecture(name)).filter((name) => enginePackagePattern.test(name));
}
