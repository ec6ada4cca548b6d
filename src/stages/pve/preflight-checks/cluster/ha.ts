/**
 * Checks that the HA manager is responsive and idle. The HA manager must not be moving guests already, and must be able to act on the run's
 * requests.
 */
import type { HaFacts, HaNodeFacts, HaServiceFacts } from '../../../../model/cluster/cluster-state.ts';
import {
  buildReadFailureFinding,
  type PreflightCheck,
  type PreflightContext,
  type FindingWithoutCheckName,
  type PreflightCheckFindings,
} from '../check-context.ts';
import { isLrmBlocked } from '../../../../model/run/temporary-change.ts';
import { formatDuration } from '../../../../model/text/format.ts';
import { formatClearHaErrorHint, formatFrozenHaServiceHint, formatGuestTitle, getHaServiceId } from '../../../../model/guests/guest.ts';
import { getHaFailbackNode } from '../../../../model/migration/ha-rules.ts';
import { checkNameServersInHaMaintenance } from '../guests/name-servers.ts';
import { valueOrDefault } from '../../../../model/query-result.ts';
import { mayDisplaceGuests, mayPatchServers, mayPatchGuest, patchesNodes } from '../run-scope.ts';
import { checkUnknownHaOptions } from './ha-options.ts';
import { isToleratedOfflineNode } from '../quorum/offline-nodes.ts';
import { findInterventionNode } from '../../../../model/run/purpose.ts';
import { findNodeRollback, getPurpose } from '../../../../model/run/run-spec.ts';
import { posixQuote } from '../../../../model/text/posix-quote.ts';
import { cmd, rich, type RichText } from '../../../../model/text/rich-text.ts';

/** The HA manager itself considers a status of this age stale. */
const staleAfterS = 30;

export const checkHaManagerHealth: PreflightCheck = (context) => {
  const { ha, membership, guests } = context.cluster;
  if (membership.kind === 'lone') return [];
  if (!ha.known) {
    const touchesNodes = patchesNodes(context) && context.config.nodeLimits?.some(({ skips }) => skips === 'all') !== true;
    // The plan skips the guests that HA manages.
    const severity = guests.known && !touchesNodes && !mayPatchServers(context) ? 'warning' : 'unknown';
    return buildReadFailureFinding('cluster', 'the state of the HA manager is unknown', ha.why, severity);
  }
  if (ha.value.kind === 'unused') return [];
  const activeHa = ha.value;
  // Without active services, the master and the LRMs may go idle and stop updating their timestamps.
  const hasActiveServices = activeHa.services.some((service) => service.requested !== 'ignored');
  return [
    hasActiveServices ? checkHaMaster(activeHa, context) : [],
    context.cluster.nodes
      .filter((node) => !isToleratedOfflineNode(node, context))
      .flatMap((node) => checkHaNode(node.name, activeHa.nodes[node.name], hasActiveServices, context)),
    activeHa.services.flatMap((service) => checkHaService(service, activeHa, context)),
    checkNameServersInHaMaintenance(context),
    checkUnknownHaOptions(context),
  ].flat();
};

type ActiveHa = HaFacts & { readonly kind: 'used' };

function checkHaMaster(ha: ActiveHa, { cluster }: PreflightContext): PreflightCheckFindings {
  const advice = rich`on each node: ${cmd`systemctl status pve-ha-crm`}; one node must become the HA master`;
  if (ha.master === undefined || ha.master === '')
    return {
      severity: 'blocker',
      subject: 'cluster',
      headline: 'the HA manager has no master node, so HA guests cannot be moved',
      evidence: 'HA resources are configured, but no node is the HA master',
      advice,
    };
  if (ha.masterAgeS === undefined)
    return buildReadFailureFinding(
      'cluster',
      `cannot tell when the HA master ${ha.master} last reported`,
      'the HA status has no timestamp',
    );
  if (ha.masterAgeS <= staleAfterS) return [];
  return {
    severity: 'blocker',
    subject: 'cluster',
    headline: `the HA master ${ha.master} does not respond`,
    evidence: `the HA master last reported ${formatDuration(ha.masterAgeS * 1000)} ago; it should report at least every ${staleAfterS} s`,
    advice: cluster.nodes.some(({ name, online }) => name === ha.master && online)
      ? rich`on ${ha.master}: ${cmd`systemctl status pve-ha-crm`}`
      : advice,
  };
}

function checkHaNode(
  name: string,
  node: HaNodeFacts | undefined,
  hasActiveServices: boolean,
  context: PreflightContext,
): readonly FindingWithoutCheckName[] {
  if (node === undefined)
    return !hasActiveServices
      ? []
      : [buildReadFailureFinding(name, `the HA manager reports no status for ${name}`, 'ha-manager status does not list it')];
  const toBlocker = (headline: string, evidence: string, advice: RichText): readonly FindingWithoutCheckName[] => [
    { severity: 'blocker', subject: name, headline, evidence, advice },
  ];
  const { scope, ownedByRun } = context;
  const isAboutToReboot = scope.when === 'before-node' && scope.reboots === true && scope.node === name;
  // The request is what counts. The state follows it up to a minute later, and guests begin to move back then.
  if (isAboutToReboot && ownedByRun.maintenance.includes(name) && !node.maintenanceRequested)
    return toBlocker(
      `someone has ended the HA maintenance of ${name}, so the HA manager may move guests onto it`,
      `this run put ${name} into maintenance, and that request is gone`,
      `find out why it was ended; a resumed run drains ${name} again`,
    );
  if (node.maintenanceRequested || node.state === 'maintenance' || node.lrmMode === 'maintenance') {
    if (ownedByRun.maintenance.includes(name)) return [];
    // A run that moves no guest needs no target. Another run may have left the maintenance in place until its next window.
    if (node.maintenanceRequested && node.state === 'maintenance' && !mayDisplaceGuests(context)) return [];
    // An LRM that the run keeps from starting cannot report that the maintenance has ended.
    if (!node.maintenanceRequested && isLrmBlocked(name, scope.temporaryChanges ?? [])) return [];
    const next = rich`when the maintenance is finished: ${cmd`ha-manager crm-command node-maintenance disable ${posixQuote(name)}`}`;
    return toBlocker(
      `${name} is in HA maintenance mode, which this run did not enable`,
      `HA state: ${node.state}, LRM mode: ${node.lrmMode}`,
      next,
    );
  }
  if (!hasActiveServices) return [];
  if (node.state !== 'online')
    return toBlocker(
      `the HA manager reports ${name} in state ${node.state}`,
      `the node's HA service (pve-ha-lrm) is in state ${node.lrmState} and last reported ${formatDuration(node.lrmAgeS * 1000)} ago`,
      `wait until ha-manager status shows ${name} as online`,
    );
  if (node.lrmMode === 'disarm')
    return toBlocker(
      'HA is disarmed',
      `the HA service (pve-ha-lrm) on ${name} is in disarm mode`,
      rich`to re-enable HA, run: ${cmd`ha-manager crm-command arm-ha`}`,
    );
  if (node.lrmMode !== 'active')
    return toBlocker(
      `the HA service (pve-ha-lrm) on ${name} is not active`,
      `its mode is ${node.lrmMode}`,
      rich`wait a minute; then on ${name}: ${cmd`systemctl status pve-ha-lrm`}`,
    );
  if (node.lrmState === 'lost_agent_lock')
    return toBlocker(
      `the HA service (pve-ha-lrm) on ${name} has lost its lock, so the node may be fenced (forcibly reset)`,
      `its state is ${node.lrmState}`,
      rich`on ${name}: ${cmd`journalctl -u pve-ha-lrm -u pve-cluster -u corosync`}`,
    );
  if (node.lrmAgeS > staleAfterS)
    return toBlocker(
      `the HA service (pve-ha-lrm) on ${name} does not respond`,
      `pve-ha-lrm last reported ${formatDuration(node.lrmAgeS * 1000)} ago; it should report at least every ${staleAfterS} s`,
      rich`on ${name}: ${cmd`systemctl status pve-ha-lrm`}`,
    );
  return [];
}

/** A service in one of these states is being moved, started or stopped, or is about to be. */
const transitionalStates = ['queued', 'request_start', 'request_start_balance', 'request_stop', 'migrate', 'relocate', 'fence', 'recovery'];
const stableStates = ['started', 'stopped', 'ignored', 'disabled'];

/** The recovery from a node's failure concerns every run. */
function isServiceInRun({ sid, state }: HaServiceFacts, context: PreflightContext): boolean {
  const guest = valueOrDefault(context.cluster.guests, []).find(({ vmid }) => sid.endsWith(`:${vmid}`));
  return ['fence', 'recovery'].includes(state) || guest === undefined || mayDisplaceGuests(context) || mayPatchGuest(guest, context);
}

/** An error from before the run blocks only the guest's node, which HA cannot empty. The plan skips the guest itself. */
function isErrorBlocking({ sid, node }: HaServiceFacts, { cluster, config, scope, checkedNodes }: PreflightContext): boolean {
  if (findInterventionNode(getPurpose(config)) !== undefined || checkedNodes.some(({ name }) => name === node)) return true;
  return scope.when !== 'start' && cluster.earlierHaErrors?.includes(sid) !== true;
}

function checkHaService(service: HaServiceFacts, ha: ActiveHa, context: PreflightContext): PreflightCheckFindings {
  const { sid, node, state, target } = service;
  const maintenanceNode = getHaFailbackNode(service);
  if (service.requested === 'ignored') return [];
  const evidence = `its state is ${state}${node === '' ? '' : ` on ${node}`}${target === undefined ? '' : `, moving to ${target}`}; the requested state is ${service.requested}`;
  const toBlocker = (headline: string, advice: RichText): readonly FindingWithoutCheckName[] => [
    { severity: isServiceInRun(service, context) ? 'blocker' : 'warning', subject: sid, headline, evidence, advice },
  ];
  if (state === 'error') {
    const timing =
      findNodeRollback(context.config)?.node === node ? '; if the update is the cause, start it only after the rollback has finished' : '';
    const guests = valueOrDefault(context.cluster.guests, []).filter((guest) => getHaServiceId(guest) === sid);
    return {
      severity: isErrorBlocking(service, context) ? 'blocker' : 'warning',
      subject: sid,
      headline: `the HA manager could not start or move ${guests.map(formatGuestTitle)[0] ?? sid}`,
      evidence,
      advice: rich`find the cause in the Proxmox VE task log, then: ${formatClearHaErrorHint(sid)}${timing}`,
      // A later error may come from the update, and so concerns more than its guest.
      ...(context.scope.when === 'start' ? { guests: guests.map(formatGuestTitle) } : {}),
    };
  }
  if (state === 'fence' || state === 'recovery')
    return toBlocker(
      `the node of ${sid} has failed`,
      'wait until the HA manager has recovered the service; ha-manager status shows the progress',
    );
  if (state === 'freeze') return toBlocker(`the HA manager has frozen ${sid}`, formatFrozenHaServiceHint(node));
  // A restarting LRM begins no migration, yet waits until all its services are frozen, and the manager freezes none that is to move.
  if (['migrate', 'relocate'].includes(state) && ha.nodes[node]?.lrmMode === 'restart')
    return toBlocker(
      `the move of ${sid} and the restart of pve-ha-lrm on ${node} may be waiting for each other`,
      rich`if ${node} has no migration task, cancel the move: ${cmd`ha-manager set ${posixQuote(sid)} --state ignored`}; once pve-ha-lrm has restarted: ${cmd`ha-manager set ${posixQuote(sid)} --state ${posixQuote(service.requested)}`}`,
    );
  if (transitionalStates.includes(state) || target !== undefined)
    return toBlocker(`${sid} is being moved, started or stopped`, 'wait until ha-manager status shows the service as started or stopped');
  if (!stableStates.includes(state))
    return {
      severity: 'unknown',
      subject: sid,
      headline: `${sid} is in an unrecognised HA state`,
      evidence: `the HA manager reports ${state}`,
      advice: 'wait until ha-manager status shows the service as started or stopped',
    };
  // HA keeps a service on another node while the service's original node is in maintenance mode, and moves the service back as soon as that
  // mode ends.
  const home = maintenanceNode === undefined ? undefined : ha.nodes[maintenanceNode];
  const isHomeAvailable = home !== undefined && home.state === 'online' && !home.maintenanceRequested;
  if (maintenanceNode !== undefined && isHomeAvailable && !context.ownedByRun.maintenance.includes(maintenanceNode))
    return toBlocker(
      `HA is about to move ${sid} back to ${maintenanceNode}, where it ran before that node's maintenance`,
      'wait until ha-manager status shows the service on that node',
    );
  return [];
}
