/** Asks the restart gate about each node, and about the guests that its drain restarts. */
import { isNodeNeverRebooted } from '../../../../config/node-settings.ts';
import { getMachineUnlockSetting, getNodeUnlockSetting } from '../../../../config/unlock.ts';
import { listUnwantedStarts, listWokenGuests } from '../../../../gates/boot-safety/guest-autostart.ts';
import { isRepairedOutsideCluster } from '../../../../gates/rollback/node-rollback.ts';
import { findNodeRollback } from '../../../../model/run/run-spec.ts';
import { assessRestartRisks } from '../../../../gates/boot-safety/restart-risks.ts';
import { formatGuestTitle, isKnownToBeRunning, type GuestFacts } from '../../../../model/guests/guest.ts';
import { chooseEvacuationMethod, evacuationRestartsGuest, isShutdownMethod } from '../../../../model/guest-policies/evacuation-method.ts';
import { valueOrDefault } from '../../../../model/query-result.ts';
import type { Finding } from '../../../../model/run/finding.ts';
import { rich } from '../../../../model/text/rich-text.ts';
import { willEvacuateGuest, type PreflightCheck, type PreflightContext, type ReachableNode } from '../check-context.ts';
import { hasIsoImage } from '../../../../model/restart-facts/restart-risks.ts';

export const checkRestartRisks: PreflightCheck = (context) => {
  const nodes = new Set(context.hosts.map(({ node }) => node));
  const guests = valueOrDefault(context.cluster.guests, []).filter((guest) => nodes.has(guest.node) && isKnownToBeRunning(guest));
  return [...context.hosts.flatMap((host) => assessNode(host, context)), ...guests.flatMap((guest) => assessGuest(guest, context))];
};

/** The checks `next-boot` and `zfs` report the gate's answer on a node's drivers and pools. */
function assessNode({ node, facts: { dkms: _dkms, zfs: _zfs, ...facts } }: ReachableNode, context: PreflightContext): readonly Finding[] {
  const { config, scope, manualNode, predictDrainScope } = context;
  const isImminent = scope.when === 'before-node' && scope.reboots === true;
  if (!isImminent && node !== manualNode && (predictDrainScope(node) !== 'all' || isNodeNeverRebooted(config, node))) return [];
  const unlock = getNodeUnlockSetting(config, node);
  const risks = assessRestartRisks({ machine: node, role: 'node', facts, pendingPackages: [], unlock });
  return [...risks.map((risk) => offerPatching(risk, node)), ...assessStoppedGuests(node, context)];
}

/** "Start at boot" is not turned off for an administrator's own reboot, and no guest can be unlocked without quorum. */
function assessStoppedGuests(node: string, { cluster, config, scope, manualNode }: PreflightContext): readonly Finding[] {
  if (node === manualNode || isRepairedOutsideCluster(cluster, node, findNodeRollback(config))) return [];
  const stoppedByRun = (scope.temporaryChanges ?? []).flatMap((change) => (change.kind === 'guest-stopped' ? change.vmid : []));
  return [...listUnwantedStarts(node, cluster, stoppedByRun), ...listWokenGuests(node, cluster)];
}

function assessGuest(guest: GuestFacts, context: PreflightContext): readonly Finding[] {
  const { cluster, config, scope } = context;
  const facts = cluster.guestRiskFacts?.find(({ vmid }) => vmid === guest.vmid)?.facts;
  const suspects = cluster.suspectRestarts?.find(({ vmid }) => vmid === guest.vmid)?.suspects;
  if (((facts ?? suspects) === undefined && !hasIsoImage(guest)) || !willEvacuateGuest(guest, context)) return [];
  const method = chooseEvacuationMethod(guest, cluster, config);
  // A guest that this run has stopped may serve the share, and the image of a VM that migrates is judged with its move.
  const hasStoppedGuests = scope.temporaryChanges?.some(({ kind }) => kind === 'guest-stopped' || kind === 'ha-stopped') === true;
  const machine = formatGuestTitle(guest);
  return assessRestartRisks({
    machine,
    role: 'machine',
    facts: facts ?? {},
    pendingPackages: [],
    unlock: getMachineUnlockSetting(config, { kind: 'guest', machine, guest }),
    guest,
    storages: !hasStoppedGuests && isShutdownMethod(method) ? valueOrDefault(cluster.storages, []) : [],
    suspects: evacuationRestartsGuest(method, guest.kind) ? suspects : undefined,
  }).map((risk) => toNodeRisk({ ...risk, evidence: `${risk.evidence}; draining ${guest.node} restarts it` }, guest));
}

/** A finding can be accepted only under the name of a node. */
function toNodeRisk(risk: Finding, { node, vmid }: GuestFacts): Finding {
  const { key, subject } = risk;
  if (key?.kind !== 'suspect-update' && key?.kind !== 'started-by-hand') return offerPatching(risk, node);
  return { ...risk, subject: node, guests: [subject], key: { ...key, names: [`${vmid}`] } };
}

function offerPatching(risk: Finding, node: string): Finding {
  if (risk.severity === 'warning') return risk;
  const how = `to patch ${node} without a reboot, set nodes.${node}.reboot: never`;
  return { ...risk, advice: rich`${risk.advice}; or, ${how}`, ...(risk.fixes === undefined ? {} : { fixes: [...risk.fixes, { how }] }) };
}
