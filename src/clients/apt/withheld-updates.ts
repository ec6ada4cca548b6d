/** Finds out what apt installs if some versions are withheld. */
import type { PackageSet, WithheldVersion } from '../../model/packages/package-set.ts';
import { stripArchitecture } from '../../model/packages/package-set.ts';
import { findEffectivePin, findMatchingPin, recordWithheldUpdates } from '../../model/packages/withheld.ts';
import { knownValue, unknownValue, type QueryResult } from '../../model/query-result.ts';
import type { HostShell } from '../core/command.ts';
import { runQueryList } from '../core/query.ts';
import { pinnedUpgradeSimulationQuery } from './simulation.ts';

/** Each round withholds one more version of the packages that cause a removal, and Proxmox's repositories keep many. */
const maxRounds = 12;

/**
 * Simulates the upgrade with these pins. If a package `Breaks` the installed version of one whose update is withheld, apt removes that one.
 * The packages that cause such a removal are therefore withheld too.
 *
 * @param available The simulation without pins.
 * @throws ShellError if the host does not respond.
 */
export async function simulateWithPins(
  hostShell: HostShell,
  available: PackageSet,
  wanted: readonly WithheldVersion[],
): Promise<QueryResult<PackageSet>> {
  const culprit = findEffectivePin(wanted, available.changes);
  if (culprit === undefined) return knownValue(available);
  const { except, ...explanation } = culprit;
  let pins = wanted;
  for (let round = 1; ; round++) {
    const [allowed] = await runQueryList(hostShell, [pinnedUpgradeSimulationQuery('dist-upgrade', pins)]);
    if (!allowed.known) return allowed;
    const ignored = describeIgnoredPin(allowed.value, pins);
    if (ignored !== undefined) return unknownValue(`${hostShell.host.name}: ${ignored}`);
    const removals = allowed.value.removals.filter((name) => !available.removals.includes(name));
    if (removals.length === 0) return knownValue(recordWithheldUpdates(allowed.value, available, pins));
    const [harmless] = await runQueryList(hostShell, [pinnedUpgradeSimulationQuery('upgrade', pins)]);
    if (!harmless.known) return harmless;
    const harmlessNames = new Set(harmless.value.changes.map(({ name }) => name));
    const causes = allowed.value.changes.filter(({ name, from }) => from !== undefined && !harmlessNames.has(name));
    if (causes.length === 0 || round === maxRounds)
      return unknownValue(
        except === undefined
          ? `${hostShell.host.name}: without ${culprit.package} ${culprit.version}, apt would remove ${removals.join(', ')}; reject the updates that need this version too, or lift its rejection`
          : `${hostShell.host.name}: with only the approved versions, apt would remove ${removals.join(', ')}; a new plan must be approved`,
      );
    pins = [
      ...pins,
      ...causes.map(({ name, to }) => ({ ...explanation, package: stripArchitecture(name), version: to, indirect: true as const })),
    ];
  }
}

/** Describes a version that apt has chosen in spite of its pin, if there is one. */
function describeIgnoredPin({ changes }: PackageSet, pins: readonly WithheldVersion[]): string | undefined {
  for (const change of changes) {
    const pin = findMatchingPin(pins, change);
    if (pin === undefined) continue;
    const version = `${stripArchitecture(change.name)} ${change.to}`;
    return `apt would install ${version}, although ${pin.package} ${pin.version} must be skipped; to exclude it by its own name: proxroll reject ${version}`;
  }
  return undefined;
}
