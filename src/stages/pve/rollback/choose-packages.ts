/** Decides to which version a package returns, and which other packages have to go back with it. */
import type { DowngradeSimulation } from '../clients/downgrade.ts';
import { findReleaseUpgrades } from '../../../gates/admission/release-upgrade.ts';
import { stripArchitecture, type PackageChange } from '../../../model/packages/package-set.ts';
import { findProtectedProduct, protectedPackagePatterns } from '../../../model/packages/never-downgraded.ts';
import { findRejection, type Rejection } from '../../../model/rejected-versions/rejection.ts';
import { compareVersions } from '../../../model/packages/version.ts';
import type { PackageRollback } from '../../../model/run/rollback.ts';
import { formatList } from '../../../model/text/format.ts';
import { refuse, type RollbackRefusal } from './refusal.ts';
import { cmd, rich, type RichText } from '../../../model/text/rich-text.ts';

export interface PackageRollbackFacts {
  readonly node: string;
  readonly name: string;
  readonly installed: Readonly<Record<string, string>>;
  /** The source package of each installed package. */
  readonly sources: Readonly<Record<string, string>>;
  readonly held: readonly string[];
  readonly rejections?: readonly Rejection[];
  /** The changes of each upgrade that proxroll has planned for the node, most recent first. */
  readonly upgrades: readonly (readonly PackageChange[])[];
}

/** Asks apt, without changing anything. */
export interface DowngradeSimulator {
  listOfferedVersions(name: string): Promise<readonly string[]>;
  simulate(chosen: readonly string[]): Promise<DowngradeSimulation>;
}

const kernelPackagePattern = /^(proxmox|pve)-(default-(kernel|headers)$|(kernel|headers)-\d)/;

/** The names that `findObstacle` refuses on any node. The shell completion leaves them out. */
export const neverDowngradedPatterns: readonly RegExp[] = [kernelPackagePattern, ...protectedPackagePatterns, /^proxroll$/];

export async function choosePackageRollback(
  facts: PackageRollbackFacts,
  apt: DowngradeSimulator,
): Promise<PackageRollback | RollbackRefusal> {
  const { node, name, installed, upgrades } = facts;
  const from = installed[name];
  if (from === undefined)
    return refuse(
      `${name} is not installed on ${node}`,
      '',
      rich`to see which packages the runs have upgraded: ${cmd`proxroll history node ${node}`}`,
    );
  const obstacle = findObstacle(name, facts);
  if (obstacle !== undefined) return obstacle;
  // A run may have ended before it installed its packages. An earlier one then knows the version to return to.
  const upgrade = upgrades.find((changes) => changes.some((change) => change.name === name && isUndoable(change, installed)));
  const earlier = new Map(
    (upgrade ?? []).flatMap((change) => (isUndoable(change, installed) ? [[change.name, change.from] as const] : [])),
  );
  const to = earlier.get(name);
  const undone = upgrades.flat().find((change) => change.name === name && change.from === from);
  if (to === undefined && undone !== undefined)
    return refuse(
      `${node} already has ${name} ${from}, the version from before the update to ${undone.to}`,
      'no run on this node has recorded an earlier one',
      rich`to keep that update off all machines, unless it is rejected already: ${cmd`proxroll reject ${name} ${undone.to}`}`,
    );
  if (to === undefined)
    return refuse(
      `no run on this node has upgraded ${name} on ${node} to its present version, so the previous one is unknown`,
      `${from} is installed`,
      rich`run this command on the node that has patched ${node}; or on ${node}: ${cmd`apt-get install ${name}=VERSION`}, and then ${cmd`proxroll reject ${name} ${from}`}`,
    );
  const chosen = await addDependants([name, ...listSiblings([...earlier.keys()], facts)], earlier, facts, apt);
  return 'kind' in chosen ? chosen : { kind: 'package', name, from, to, chosen };
}

/** Lists the other packages from the same source. A meta package has no code, and apt leaves what it depends on at the bad version. */
export function listSiblings(
  names: readonly string[],
  { name, sources }: Pick<PackageRollbackFacts, 'name' | 'sources'>,
): readonly string[] {
  return names.filter((other) => other !== name && sources[stripArchitecture(other)] === (sources[name] ?? name));
}

function isUndoable(change: PackageChange, installed: PackageRollbackFacts['installed']): change is PackageChange & { from: string } {
  const version = installed[stripArchitecture(change.name)];
  return change.from !== undefined && version !== undefined && compareVersions(version, change.to) >= 0;
}

/** apt would rather remove a package that needs the newer version than downgrade it too, so each is named until nothing is removed. */
async function addDependants(
  names: readonly string[],
  earlier: ReadonlyMap<string, string>,
  facts: PackageRollbackFacts,
  apt: DowngradeSimulator,
  known = 0,
): Promise<readonly string[] | RollbackRefusal> {
  const { node, name: requested } = facts;
  for (const name of names.slice(known)) {
    const obstacle = findObstacle(stripArchitecture(name), facts);
    if (obstacle !== undefined) return obstacle;
    const [version = '', offered] = [earlier.get(name), await apt.listOfferedVersions(name)];
    const rejection = findRejectionOfOlderVersion(stripArchitecture(name), version, facts);
    if (rejection !== undefined)
      return refuse(
        `${node} would return to ${name} ${version}, which is rejected too`,
        `the rejection is ${rejection.package} ${rejection.version}`,
        rich`if that version is fine: ${cmd`proxroll reject --lift ${rejection.package}`}; then: ${cmd`proxroll rollback ${node} --package ${requested}`}`,
      );
    if (!offered.includes(version))
      return refuse(
        `${name} ${version} is no longer available to ${node}`,
        `its repositories offer ${formatList(offered) || 'no version'}`,
        rich`if /var/cache/apt/archives on ${node} still has it, install that file with apt-get; to keep the bad version off the other machines: ${formatRejectCommand(facts)}`,
      );
  }
  const chosen = names.map((name) => `${name}=${earlier.get(name) ?? ''}`);
  const result = await apt.simulate(chosen);
  const inTheWay = result.kind === 'resolved' ? result.set.removals : result.packages;
  if (result.kind === 'resolved' && inTheWay.length === 0) {
    const { changes } = result.set;
    const [release] = findReleaseUpgrades({ changes });
    if (release !== undefined)
      return refuse(`${node} cannot return to another release of ${release.product}`, '', formatRejectCommand(facts));
    return changes.map(({ name }) => findObstacle(stripArchitecture(name), facts)).find((obstacle) => obstacle !== undefined) ?? chosen;
  }
  const added = inTheWay.filter((name) => earlier.has(name) && !names.includes(name));
  // apt also lists what would only go as a consequence of another removal, so one package is added at a time.
  const next = await findNeededDependant(added, chosen, earlier, inTheWay.length, apt);
  if (next !== undefined) return addDependants([...names, next], earlier, facts, apt, names.length);
  return refuse(
    `${requested} cannot go back on ${node}, because other packages need its present version`,
    result.kind === 'resolved' ? `apt would remove ${formatList(inTheWay)}` : result.message,
    rich`to see why, run on ${node}: ${cmd`apt-get -s install ${chosen.join(' ')}`}; to keep the bad version off the other machines: ${formatRejectCommand(facts)}`,
  );
}

/** apt installs a version that is named on its command line in spite of any pin. */
function findRejectionOfOlderVersion(
  name: string,
  version: string,
  { node, sources, rejections = [] }: PackageRollbackFacts,
): Rejection | undefined {
  return findRejection(rejections, node, name, version) ?? findRejection(rejections, node, sources[name] ?? name, version);
}

/** Returns the candidate whose downgrade leaves the fewest removals. */
async function findNeededDependant(
  candidates: readonly string[],
  chosen: readonly string[],
  earlier: ReadonlyMap<string, string>,
  removals: number,
  apt: DowngradeSimulator,
): Promise<string | undefined> {
  let best = { name: candidates[0], removals };
  for (const name of candidates.length > 1 ? candidates : []) {
    const version = earlier.get(name) ?? '';
    if (!(await apt.listOfferedVersions(name)).includes(version)) continue;
    const result = await apt.simulate([...chosen, `${name}=${version}`]);
    if (result.kind === 'resolved' && result.set.removals.length < best.removals) best = { name, removals: result.set.removals.length };
    if (best.removals === 0) break;
  }
  return best.name;
}

function findObstacle(name: string, facts: PackageRollbackFacts): RollbackRefusal | undefined {
  const { node, name: requested, held } = facts;
  const headline = `proxroll does not downgrade ${name}${name === requested ? '' : `, which would have to go back with ${requested}`}`;
  if (kernelPackagePattern.test(name))
    return refuse(headline, 'kernels are installed side by side', rich`to boot the previous kernel: ${cmd`proxroll rollback ${node}`}`);
  const product = findProtectedProduct(name);
  if (product !== undefined)
    return refuse(
      headline,
      `an older version of ${product} may not work with what the newer one has written or started`,
      rich`wait for a fixed version; to keep the bad one off the other machines: ${formatRejectCommand(facts)}`,
    );
  if (name === 'proxroll')
    return refuse(headline, 'an older release could not finish this run', rich`on ${node}: ${cmd`apt-get install proxroll=VERSION`}`);
  return held.includes(name) ? refuse(headline, `it is held on ${node}`, rich`on ${node}: ${cmd`apt-mark unhold ${name}`}`) : undefined;
}

function formatRejectCommand({ name, installed }: PackageRollbackFacts): RichText {
  return cmd`proxroll reject ${name} ${installed[name] ?? 'VERSION'}`;
}
