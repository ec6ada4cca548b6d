/**
 * Says what the bundle may keep of each field of a run's JSON files, by their names in the code. A string in a field that is
 * not listed here is private. A field that `source-words.ts` does not know either loses its name and its whole value.
 */
import { storedNames, toCurrentFieldName } from '../../upgrade/field-names.ts';
import { getSourceWords } from './source-words.ts';
import { splitAtSpaces } from './tokens.ts';

/**
 * - `code`: one of a few fixed words. It is kept even if a guest has the same name.
 * - `message`: a sentence, which keeps its public words.
 * - `step`: a step id, `STAGE/MACHINE/ACTION`.
 * - `setting`: a line of the configuration as it was during the run.
 * - `node`, `package`, `version`: kept, and public wherever else the value appears.
 * - `private`: replaced as a whole, and removed from messages too.
 */
export type FieldClass = 'code' | 'message' | 'step' | 'setting' | 'node' | 'package' | 'version' | 'private';

const listQualified = (parents: string, fields: string): string =>
  splitAtSpaces(parents)
    .flatMap((parent) => splitAtSpaces(fields).map((field) => `${parent}.${field}`))
    .join(' ');

const packageLists = 'changes withheld withheldCommand leftByApproval failedElsewhere updates suspects unread';

/** `PARENT.FIELD` applies only inside that parent, and `PARENT.*` to the values of a map. */
const fieldsByClass: Readonly<Record<Exclude<FieldClass, 'private'>, string>> = {
  code: `
    affinity agent balancer cause check code codename component content cpuType crmState effect flags freeze guest health hold how
    kind ceph.checks lock lrmMode lrmState microcode mutedChecks osds outcome packageManager phase plugin policy purpose quickBoots
    rebootOnly ha.requested services.requested change.requested run severity stage stages state suite trigger type use method word condition
    unknownGroups volumes.key mapped.key needs.key services.* series.* groupFlags.* bootOnce.by trial.by steps.by insteadOf.by cves
    daemons.id cephDaemons.id dataServer retention.reason rollbackMode skips failedReplicationJobs`,
  message: `
    added answers awaited brokenMachines rolledBackMachines rollbackLimit byHand cannotMove corosyncLinks detail dpkgAudit failure plannedWork kernelErrors left remedy advice note origin outstanding
    precondition probes problem rebootReasons refused evidence stays takesBack undone noContactReason unknownBecause uncheckedReason wave headline why withoutSave
    withoutSnapshot sizeUnknownBecause undoes.description condition.pools condition.root condition.storages shutdownFallbacks.* uri
    findings.id findings.subject accepted.id acceptable.id acceptable.subject remembered.pools remembered.root remembered.storages
    opensIn preconditions steps.damage unrelatedDamage unrelatedDamage.items`,
  step: 'step steps.id precheck.id lateRestart.id back.id',
  setting: 'settings',
  node: 'manualNode only ownNode peers nodes.name limit.nodes nodePlans.node',
  package: `
    aptHolds changedSinceBoot chosen except keptBack loadedDrivers package packages phased rebootRequired removals unusedFixes
    ${listQualified(packageLists, 'name')}`,
  version: `
    badKernel expectedKernel installedVersion kernel kernelBefore pveVersion release replacesRejected trial.before version versions
    versions.* ${listQualified('kernel', 'running expected installed')} ${listQualified(packageLists, 'from to')}`,
};

const classByField: ReadonlyMap<string, FieldClass> = new Map(
  Object.entries(fieldsByClass).flatMap(([name, fields]) => splitAtSpaces(fields).map((field) => [field, name as FieldClass] as const)),
);

/** The keys of these objects are data, such as the names of nodes or storages. */
const mapFields: ReadonlySet<string> = new Set(
  splitAtSpaces(`
    bootFindings files flags groupFlags haLocations networkNodes nodes osdsByHost priorities runningMachines series services
    shutdownFallbacks storageServers unknownStorageTypes versions vmProcesses`),
);

/** No type of the model declares these fields: steps remember them for a resumption, or only stored journals have them. */
const undeclaredFields = `
  below containers defaults fingerprint first hadPatience hostMs interfaces keptConffiles lasting needsRestart outdated programs ran
  replies resolves shown started stores troubles ephemeralListeners linkAddresses udpListeners udpOwners udpPorts
  unattributedPorts wasSet whole brief isMention isNewestBackup isSaved news outdatedServices start`;

let knownFields: ReadonlySet<string> | undefined;

/** Where a value is. Arrays and the `value` of a query result do not count as a level. */
export interface FieldPosition {
  readonly parent: string;
  readonly field: string;
}

/** A field has the same class under its name in the code and under its stored name. */
export function classifyField(position: FieldPosition): FieldClass {
  const [parent = '', field = ''] = [position.parent, position.field].map((name) => toCurrentFieldName(name));
  return classByField.get(`${parent}.${field}`) ?? classByField.get(field) ?? 'private';
}

export function isMapField(field: string): boolean {
  return mapFields.has(field);
}

export function isKnownField(field: string): boolean {
  knownFields ??= new Set([...splitAtSpaces(`${getSourceWords().fieldNames} ${undeclaredFields}`), ...Object.values(storedNames)]);
  return knownFields.has(field);
}
