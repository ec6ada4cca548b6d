/**
 * Decides whether Ceph's health allows the planned work on the nodes. This is checked at the start of a run, before each node, and before
 * each reboot or daemon restart. In addition, `ceph osd ok-to-stop` must agree before any OSD is stopped.
 */
import {
  codesClearedByPatching,
  failoverBlockingFlags,
  harmlessCephCodes,
  harmlessCephFlags,
  insecureKeyCodes,
  ioStoppingFlags,
  recoveryBlockingFlags,
  stalledIoCodes,
  uncleanPgCodes,
} from './ceph-health-codes.ts';
import { listCephDaemonsInService, type CephDaemonType, type CephFacts, type PresentCephFacts } from '../../model/cluster/ceph.ts';
import type { TaskFacts } from '../../model/cluster/task.ts';
import type { QueryResult } from '../../model/query-result.ts';
import type { Finding } from '../../model/run/finding.ts';
import { formatList, formatShortList, pluralize } from '../../model/text/format.ts';
import { listCephRedundancyProblems, type CephProblem, type CephWork } from './ceph-redundancy.ts';
import { posixQuote } from '../../model/text/posix-quote.ts';
import { cmd, joinText, listDistinctTexts, rich, type RichText } from '../../model/text/rich-text.ts';

export interface CephJudgementRequest {
  readonly ceph: QueryResult<CephFacts>;
  readonly nodes: readonly PlannedNodeWork[];
  /** The health codes in `harmless_ceph_checks`. */
  readonly acceptedCodes: readonly string[];
  /** The CRUSH buckets and OSDs (`osd.3`) on which the run itself has set `noout`. */
  readonly ownNoout: readonly string[];
  /** The running guests that would hang without CephFS, by their titles. */
  readonly cephFsGuests: readonly string[];
  /** The nodes that run a kernel from a run, which other nodes do not run yet. */
  readonly nodesWithNewKernel: readonly string[];
  readonly offlineNodes: readonly string[];
  /** The tasks that are running on any node of the cluster. */
  readonly tasks: readonly TaskFacts[];
  /**
   * When the check is made. At the `start` of a run, a Ceph recovery is only a warning, because the run waits for it later. At the
   * `last-check`, the node is already drained and has `noout` set, so rebalancing that has begun in the meantime does not delay the node.
   */
  readonly moment: 'start' | 'before-node' | 'last-check';
}

export interface PlannedNodeWork {
  readonly name: string;
  readonly work: readonly CephWork[];
  /** The major version of the node's Ceph packages, if its daemons have not been restarted since those were installed. */
  readonly majorVersionAfterRestart?: number | undefined;
}

export type CephFinding = Omit<Finding, 'check'>;

/** The order comes from Ceph's release notes. */
export const cephReleaseUpgradeSteps =
  'set noout; install the packages on all nodes; restart all monitors until ceph mon dump shows the new min_mon_release; ' +
  'restart the managers, then the OSDs host by host, then the metadata servers with max_mds set to 1; ' +
  'run ceph osd require-osd-release, which cannot be undone; unset noout';

/** Returns the findings about Ceph. A problem blocks only if it endangers the planned work, and is a warning otherwise. */
export function judgeCeph(request: CephJudgementRequest): readonly CephFinding[] {
  const { ceph, nodes, moment } = request;
  if (!ceph.known) return [buildUnknownHealthFinding(ceph.why)];
  const facts = ceph.value;
  if (facts.kind === 'absent') return facts.externalFailure === undefined ? [] : [buildExternalCephFinding(facts.externalFailure)];
  if (!['HEALTH_OK', 'HEALTH_WARN', 'HEALTH_ERR'].includes(facts.health))
    return [buildUnknownHealthFinding(`unrecognised health status: ${facts.health}`)];

  const toFinding = ({ endangers, ...problem }: CephProblem, subject: string, affected: readonly PlannedNodeWork[]): CephFinding => {
    const isEndangered = affected.some(({ work }) => work.some((kind) => endangers.includes(kind)));
    return { severity: isEndangered ? 'blocker' : 'warning', subject, ...problem };
  };
  const restarts = request.tasks.filter(isCephRestartTask).map(describeRestartTask);
  const startOsdHosts = adviseStartingHosts('osd', facts, request.offlineNodes);
  const unclean = moment === 'last-check' && facts.isOnlyRebalancing === true ? undefined : findUncleanPlacementGroups(facts);
  const recovery = unclean === undefined || unclean.passes === true ? unclean : { ...unclean, ...startOsdHosts };
  const clusterProblems = [
    ...restarts,
    ...listDownOsds(facts, request.nodesWithNewKernel).map((problem) => ({ ...problem, ...startOsdHosts })),
    ...listMissingManager(facts),
    ...listHealthCodeProblems(facts, request),
    ...listFlagProblems(facts, request),
    ...listUnfinishedReleaseUpgrade(facts, nodes),
  ];
  // While a task is restarting Ceph daemons, some of them are expected to be down. All problems are then marked as temporary (`passes`), so
  // that the run waits for the task to end.
  const findings = clusterProblems.map((problem) =>
    toFinding(restarts.length > 0 ? { ...problem, passes: true } : problem, 'cluster', nodes),
  );
  if (recovery !== undefined) {
    const isAwaitedLater = moment === 'start' && recovery.passes === true;
    const finding = toFinding(restarts.length > 0 ? { ...recovery, passes: true } : recovery, 'cluster', nodes);
    findings.push(isAwaitedLater ? deferUntilFirstNode(finding) : finding);
  }
  return [
    ...findings,
    ...nodes.flatMap((node) =>
      listCephRedundancyProblems(node, facts, request.cephFsGuests).map((problem) => toFinding(problem, node.name, [node])),
    ),
  ];
}

/**
 * Describes the placement groups that are not clean, or returns `undefined` if there are none. The result is marked as temporary (`passes`)
 * if Ceph is recovering them by itself. The run also uses this while it waits for Ceph after a reboot or a daemon restart.
 */
export function findUncleanPlacementGroups({
  unsettledPgs,
  isRecovering,
  checks,
  flags = [],
}: Pick<PresentCephFacts, 'unsettledPgs' | 'isRecovering' | 'checks' | 'flags'>): CephProblem | undefined {
  if (unsettledPgs === 0) return undefined;
  const groups = `${pluralize(unsettledPgs, 'placement group')} ${unsettledPgs === 1 ? 'is' : 'are'} not active+clean`;
  const brake = flags.find((flag) => recoveryBlockingFlags.includes(flag));
  const problem = { headline: 'Ceph is not clean', evidence: groups, endangers: ['stop-osds'] } as const;
  if (brake !== undefined) return { ...problem, advice: rich`let Ceph finish moving data: ${cmd`ceph osd unset ${brake}`}` };
  // Peering placement groups count as recovering, unless Ceph raises PG_AVAILABILITY, which shows that they are stuck.
  if (isRecovering !== true || checks.includes('PG_AVAILABILITY'))
    return { ...problem, advice: rich`see ${cmd`ceph health detail`}, and wait until ceph -s shows all placement groups as active+clean` };
  return {
    ...problem,
    headline: 'Ceph is rebalancing or recovering',
    advice: rich`no action needed; to follow the progress: ${cmd`ceph -s`}`,
    passes: true,
  };
}

/**
 * Returns whether the task stops or restarts Ceph daemons. Proxmox VE names its rolling restarts `cluster-osd` or `pve1-osd`, and the
 * tasks for single services `osd.3`, `ceph` or `ceph.target`.
 */
export function isCephRestartTask({ type, id, node }: Pick<TaskFacts, 'type' | 'id' | 'node'>): boolean {
  if (type !== 'srvrestart' && type !== 'srvstop') return false;
  return id === `${node}-osd` || /^(cluster-(mon|mgr|osd|mds)|(ceph|mon|mgr|osd|mds)(\..+)?)$/.test(id);
}

const anyDaemonStop: readonly CephWork[] = ['stop-daemons'];
const anyDisruption: readonly CephWork[] = ['move-guests', 'stop-daemons'];

function buildUnknownHealthFinding(why: string): CephFinding {
  const advice = rich`run ${cmd`ceph -s`} on this node; when it shows the monitors in quorum: ${cmd`proxroll check`}`;
  return { severity: 'unknown', subject: 'cluster', headline: 'the health of Ceph is unknown', evidence: why, advice };
}

function buildExternalCephFinding(why: string): CephFinding {
  const headline = 'the health of the external Ceph in /etc/pve/ceph.conf is not checked';
  return {
    severity: 'info',
    subject: 'cluster',
    headline,
    evidence: `no node is set up to run Ceph daemons, and querying the Ceph status failed: ${why}`,
    advice: '',
  };
}

/**
 * Downgrades a finding about a Ceph recovery to a warning, because the run waits for the recovery later. `passes`, which marks a problem to
 * wait for, is kept only if the finding was blocking.
 */
function deferUntilFirstNode({ passes, ...finding }: CephFinding): CephFinding {
  if (finding.severity === 'warning') return finding;
  return { ...finding, severity: 'warning', advice: 'no action needed; the run waits for Ceph before it stops an OSD', passes: true };
}

function describeRestartTask({ node, user, upid }: TaskFacts): CephProblem {
  return {
    headline: `a task on ${node} is restarting or stopping Ceph daemons`,
    evidence: `started by ${user}; ${upid}`,
    advice: 'wait for the task to finish',
    endangers: anyDaemonStop,
    passes: true,
  };
}

/** Nothing can be repaired on a node that is off, and its disks are probably intact. So its start replaces any other advice. */
function adviseStartingHosts(
  type: CephDaemonType,
  ceph: PresentCephFacts,
  offlineNodes: readonly string[],
): { readonly advice?: RichText } {
  const hosts = offlineNodes.filter((node) => listCephDaemonsInService(ceph, node).some((daemon) => daemon.type === type));
  return hosts.length === 0 ? {} : { advice: `bring ${formatList(hosts)} back online` };
}

/** An OSD that is down and out does not count, because Ceph no longer keeps data on it. */
function listDownOsds(
  { osdStates, osds, osdsUp, osdsByHost }: PresentCephFacts,
  nodesWithNewKernel: readonly string[] = [],
): readonly CephProblem[] {
  const down = osdStates?.flatMap(({ id, isUp, isIn }) => (isIn && !isUp ? [`osd.${id}`] : []));
  const count = down?.length ?? osds - osdsUp;
  if (count === 0) return [];
  // After a new kernel, the driver is a likelier cause than the disk, and taking the OSDs out would move all their data.
  const suspects = nodesWithNewKernel.filter((node) => osdsByHost[node]?.some((id) => down?.includes(`osd.${id}`) ?? true));
  const alternative =
    suspects.length === 0
      ? rich`or mark it out if its disk has failed (${cmd`ceph osd out ID`})`
      : `but mark none out, because the new kernel of ${formatList(suspects)} may be the cause`;
  return [
    {
      headline: `${pluralize(count, 'OSD')} of Ceph ${count === 1 ? 'is' : 'are'} down`,
      evidence: down === undefined ? `${osdsUp} of ${osds} are up` : formatShortList(down),
      advice: rich`start each OSD that is down, ${alternative}; then wait until Ceph is clean`,
      endangers: ['stop-osds'],
    },
  ];
}

function listMissingManager({ managers }: PresentCephFacts): readonly CephProblem[] {
  if (managers?.active !== '') return [];
  return [
    {
      headline: 'Ceph has no active manager',
      evidence: 'without an active manager, Ceph reports an outdated state of its placement groups',
      advice: rich`on a node with a manager: ${cmd`systemctl restart ceph-mgr.target`}`,
      endangers: anyDaemonStop,
    },
  ];
}

function listHealthCodeProblems(ceph: PresentCephFacts, { acceptedCodes, offlineNodes }: CephJudgementRequest): readonly CephProblem[] {
  const { health, checks } = ceph;
  // If Ceph reports HEALTH_ERR without the severity of each health code, all raised codes are treated as errors.
  const errors = ceph.errors ?? (health === 'HEALTH_ERR' ? checks : []);
  const keyCodes = checks.filter((code) => insecureKeyCodes.includes(code));
  const relevant = checks.filter((code) => !keyCodes.includes(code) && !codesClearedByPatching.includes(code));
  const unaccepted = relevant.filter((code) => !acceptedCodes.includes(code));
  const blockingErrors = health === 'HEALTH_ERR' && checks.length === 0 ? [health] : unaccepted.filter((code) => errors.includes(code));
  const warnings = unaccepted.filter(
    (code) => !errors.includes(code) && !harmlessCephCodes.includes(code) && !isJudgedDirectly(code, ceph),
  );
  const advice = rich`see ${cmd`ceph health detail`} and fix the cause; if it is harmless, add the code to harmless_ceph_checks`;
  return [
    ...reportIfAny(blockingErrors, { headline: 'Ceph reports an error', advice, endangers: anyDisruption }),
    ...reportIfAny(warnings, {
      headline: 'Ceph has a health warning that may make a reboot unsafe',
      advice,
      ...(warnings.includes('MON_DOWN') ? adviseStartingHosts('mon', ceph, offlineNodes) : {}),
      endangers: warnings.some((code) => stalledIoCodes.includes(code)) ? anyDisruption : anyDaemonStop,
    }),
    ...reportIfAny(
      relevant.filter((code) => acceptedCodes.includes(code) && errors.includes(code)),
      {
        headline: 'Ceph reports an error, which does not stop the run because it is listed in harmless_ceph_checks',
        advice: 'remove the code from harmless_ceph_checks once its cause is fixed',
        endangers: [],
      },
    ),
    ...reportIfAny(
      keyCodes.filter((code) => !acceptedCodes.includes(code)),
      {
        headline: 'Ceph uses or allows an insecure key type',
        advice:
          'proxroll never rotates keys: once all daemons and clients are updated, rotate them as the Proxmox VE documentation describes',
        endangers: [],
      },
    ),
  ];
}

/**
 * Returns whether a health code only repeats something that is checked separately, such as OSD flags or OSDs that are down. Those separate
 * checks work even while the code is muted.
 */
function isJudgedDirectly(code: string, ceph: PresentCephFacts): boolean {
  if (code === 'OSDMAP_FLAGS') return ceph.flags !== undefined;
  if (code === 'OSD_FLAGS') return ceph.groupFlags !== undefined;
  if (code === 'MGR_DOWN') return listMissingManager(ceph).length > 0;
  if (code === 'OSD_DOWN' || code === 'OSD_HOST_DOWN') return listDownOsds(ceph).length > 0;
  return uncleanPgCodes.includes(code) && ceph.unsettledPgs > 0;
}

function reportIfAny(codes: readonly string[], problem: Omit<CephProblem, 'evidence'>): readonly CephProblem[] {
  return codes.length === 0 ? [] : [{ ...problem, evidence: formatList(codes) }];
}

interface SetFlag {
  readonly flag: string;
  readonly label: string;
  readonly unsetCommand: RichText;
  /** True if the administrator has accepted the health code that Ceph raises for the flag. */
  readonly isAccepted: boolean;
}

function listFlagProblems(ceph: PresentCephFacts, request: CephJudgementRequest): readonly CephProblem[] {
  const all = listForeignFlags(ceph, request);
  const stoppingIo = all.filter(({ flag }) => ioStoppingFlags.includes(flag));
  const others = all.filter((set) => !stoppingIo.includes(set));
  const harmless = others.filter(
    ({ flag, isAccepted }) => harmlessCephFlags.includes(flag) || (isAccepted && !failoverBlockingFlags.includes(flag)),
  );
  const report = (flags: readonly SetFlag[], headline: string, advice: string, endangers: readonly CephWork[]) => {
    const commands = listDistinctTexts(flags.map(({ unsetCommand }) => unsetCommand));
    return reportIfAny(
      flags.map(({ label }) => label),
      { headline, advice: rich`${advice}: ${joinText(commands, '; ')}`, endangers },
    );
  };
  return [
    ...report(stoppingIo, 'a Ceph flag stops client I/O', 'find out why it was set, then', anyDisruption),
    ...report(
      others.filter((set) => !harmless.includes(set)),
      'a Ceph flag makes it unsafe to stop an OSD',
      'find out why it was set, then',
      ['stop-osds'],
    ),
    ...report(harmless, 'Ceph has flags that proxroll did not set and will not unset', 'if they are no longer needed', []),
  ];
}

/** Lists the Ceph OSD flags that are set, except `noout` flags that this run has set and flags on OSDs that are down and out. */
function listForeignFlags(
  { flags = [], groupFlags = {}, osdStates = [] }: PresentCephFacts,
  { acceptedCodes, ownNoout }: CephJudgementRequest,
): readonly SetFlag[] {
  const isRetired = (target: string) => osdStates.some(({ id, isUp, isIn }) => target === `osd.${id}` && !isUp && !isIn);
  const clusterWide = flags.map((flag) => ({
    flag,
    label: flag,
    unsetCommand: cmd`ceph osd unset ${posixQuote(flag.startsWith('pause') ? 'pause' : flag)}`,
    isAccepted: acceptedCodes.includes('OSDMAP_FLAGS'),
  }));
  const onGroups = Object.entries(groupFlags).flatMap(([target, set]) =>
    set
      .filter((flag) => !isRetired(target) && !(flag === 'noout' && ownNoout.includes(target)))
      .map((flag) => ({
        flag,
        label: `${flag} on ${target}`,
        unsetCommand: cmd`ceph osd unset-group ${posixQuote(flag)} ${posixQuote(target)}`,
        isAccepted: acceptedCodes.includes('OSD_FLAGS'),
      })),
  );
  return [...clusterWide, ...onGroups];
}

/**
 * Reports a Ceph release upgrade that someone has begun by hand. A reboot would start the node's OSDs on the new release before all
 * monitors run that release.
 */
function listUnfinishedReleaseUpgrade({ release, checks }: PresentCephFacts, nodes: readonly PlannedNodeWork[]): readonly CephProblem[] {
  // OSD_UPGRADE_FINISHED means that all OSDs already run the new release, and only `require-osd-release` is missing.
  if (release === undefined || checks.includes('OSD_UPGRADE_FINISHED')) return [];
  // Ceph names its releases alphabetically, so that Reef is version 18 and Squid is version 19.
  const major = release.charCodeAt(0) - 'a'.charCodeAt(0) + 1;
  const ahead = nodes.filter(({ majorVersionAfterRestart = major }) => majorVersionAfterRestart > major).map(({ name }) => name);
  if (ahead.length === 0) return [];
  return [
    {
      headline: 'an upgrade to a new Ceph release is unfinished',
      evidence: `the cluster is at ${release}, but a restart would start a newer release on ${formatList(ahead)}`,
      advice: `finish the upgrade manually, in this order: ${cephReleaseUpgradeSteps}`,
      endangers: anyDaemonStop,
    },
  ];
}
