/** Events of a node. */
import type { SimNode } from '../../../sim/hosts/node.ts';
import { applyPackageInstall, refreshPackageLists } from '../../../sim/packages/apt.ts';
import type { EndEvent, Life } from '../life.ts';
import { dayMs, minuteMs } from '../local-time.ts';
import { allMachines, allNodes } from '../observations.ts';
import { kernelPackage } from '../repositories.ts';
import type { YearSite } from '../sites.ts';
import { ownNode } from '../systemd.ts';
import { expireVendorKey } from './applications.ts';
import { wholeSite, type EventKind } from './event-kind.ts';

const anyNode = (): boolean => true;
const isAtHome = ({ kind }: YearSite): boolean => kind === 'home';
/** These events never overlap, so that the cluster keeps its quorum. */
const resource = 'nodes';

export const nodeEvents = {
  'node-update-fails': defineNodeEvent(anyNode, { days: [3, 21], resource, needsReboot: true, isOnce: true }, failUpdate),
  'node-dead': defineNodeEvent((_site, node) => node !== ownNode, { days: [1, 21], resource }, switchOff),
  'own-node-off': defineNodeEvent((_site, node) => node === ownNode, { days: [1, 3], resource }, switchOff),
  'node-replaced': defineNodeEvent((_site, node) => node === 'pve4', { days: [10, 40], leadDays: 3, resource, isOnce: true }, replaceNode),
  'power-cut': {
    listSubjects: wholeSite,
    resource,
    begin: (life) => {
      for (const node of life.world.nodes) {
        rememberRunningGuests(life, node)();
        life.world.boot.cutPower(node, 'power', true);
        life.beginCondition('circumstance', node.name, 'loses its power')();
      }
    },
  },
  'node-rebooted': defineNodeEvent(anyNode, { resource }, (life, node) => {
    rememberRunningGuests(life, node)();
    life.world.log.record({ type: 'fault', text: `${node.name} is rebooted by hand`, effect: { kind: 'shuts-down', node: node.name } });
    life.world.boot.reboot(node, 'reboot');
  }),
  'node-upgraded': defineNodeEvent(anyNode, { resource, needsReboot: true }, (life, node) => {
    life.repositories.offerTo(node);
    refreshPackageLists(node.apt);
    for (const pending of node.apt.upgradable) applyPackageInstall(life.world, node, pending);
    life.recordPlanChange(node.name, 'is upgraded by hand');
  }),
  'pool-degraded': defineNodeEvent(anyNode, { days: [1, 14], needsReboot: true }, (life, node) => {
    node.zfs = 'degraded';
    const effects = { preventsUpdate: [node.name], symptom: 'DEGRADED' };
    return life.beginCondition('obstacle', node.name, 'has a degraded pool', effects, () => (node.zfs = 'healthy'));
  }),
  // A scrub leaves the pool healthy, so it shows only as a slow boot.
  scrub: defineNodeEvent(
    isAtHome,
    { needsReboot: true },
    (_life, node) => void (node.nextBoot = { ...node.nextBoot, afterMs: 8 * minuteMs }),
  ),
  'pool-nearly-full': defineNodeEvent(isAtHome, { days: [3, 30] }, (life, node) => {
    const { storages } = life.world;
    const { totalBytes, usedBytes } = storages.getUsage('local-zfs', node);
    const bytes = Math.round(0.92 * totalBytes - usedBytes);
    storages.write('local-zfs', node, bytes);
    return life.beginCondition('circumstance', node.name, 'has a pool that is 92 % full', {}, () =>
      storages.write('local-zfs', node, -bytes),
    );
  }),
  'subscription-lapses': defineNodeEvent(anyNode, { days: [2, 21], resource: 'repositories' }, (life, { name, apt, repositories }) => {
    const uri = repositories.find((repository) => repository.uri.includes('proxmox'))?.uri ?? '';
    const symptom = 'Unauthorized';
    apt.brokenRepositories.set(uri, `401  ${symptom}`);
    return life.beginCondition('obstacle', name, 'has no subscription', { preventsUpdate: [name], symptom }, () =>
      apt.brokenRepositories.delete(uri),
    );
  }),
  'node-key-expires': defineNodeEvent(anyNode, { days: [5, 90] }, (life, node) => expireVendorKey(life, node.name, node)),
  'unit-fails': defineNodeEvent(anyNode, { days: [2, 30] }, (life, node) => {
    node.failedUnits.push('logrotate.service');
    const reset = (): void => void (node.failedUnits = node.failedUnits.filter((unit) => unit !== 'logrotate.service'));
    return life.beginCondition('circumstance', node.name, 'has a failed unit', {}, reset);
  }),
  'out-of-memory': defineNodeEvent(anyNode, {}, (_life, node) => {
    node.kernelErrors.push(`Memory cgroup out of memory: Killed process ${node.nextPid()} (java) total-vm:4194304kB`);
  }),
} satisfies Record<string, EventKind>;

function defineNodeEvent(
  matches: (site: YearSite, node: string) => boolean,
  traits: Omit<EventKind, 'listSubjects' | 'begin'>,
  begin: (life: Life, node: SimNode) => EndEvent | void,
): EventKind {
  return {
    ...traits,
    listSubjects: (site) => Object.keys(site.world.nodes).filter((node) => matches(site, node)),
    begin: (life, name) => begin(life, life.world.node(name)),
  };
}

/** The kernel's package script fails while the owner is on holiday. They repair the node and answer on their return. */
function failUpdate(life: Life, node: SimNode): EndEvent {
  const { world, owner } = life;
  const comeBack = owner.goAway();
  let endDamage: EndEvent | undefined;
  node.apt.failing.add(kernelPackage);
  const stopListening = world.log.listen(({ event }) => {
    if (event.type !== 'apt.ended' || event.node !== node.name || node.apt.states.size === 0) return;
    const preventsUpdate = [allNodes, ...world.guests.on(node.name).map(({ title }) => title)];
    endDamage ??= life.beginCondition('damage', node.name, 'has a half-configured package', { preventsUpdate, needsPerson: true });
  });
  return () => {
    stopListening();
    node.apt.failing.clear();
    node.apt.repair();
    endDamage?.();
    comeBack();
    void owner.answerPause();
  };
}

/** A failed node stops the work on all nodes. Without proxroll's own node, nothing is patched or reported. */
function switchOff(life: Life, node: SimNode): EndEvent {
  const { world, site } = life;
  const startGuests = rememberRunningGuests(life, node);
  const guests = world.guests.on(node.name).filter(({ ha }) => ha === undefined);
  const hasBackupServer = guests.some(({ vmid }) => vmid === world.storages.find(site.backupJob.storage)?.servedBy);
  const dependents = hasBackupServer ? world.guests.all.filter(({ supportsSnapshots }) => !supportsSnapshots) : [];
  const effects = {
    preventsUpdate: node.name === ownNode ? [allMachines] : [allNodes, ...[...guests, ...dependents].map(({ title }) => title)],
    preventsBackup: hasBackupServer ? [allMachines] : [],
    preventsMessages: node.name === ownNode,
    changesPlan: true,
    symptom: `delnode ${node.name}`,
  };
  world.boot.cutPower(node, 'power', false);
  return life.beginCondition('obstacle', node.name, 'is off', effects, () => {
    world.nodeCameUp(node.name);
    startGuests();
  });
}

/** A node dies and is removed from the cluster on the next day. At the end, one with its name and its old packages joins. */
function replaceNode(life: Life, node: SimNode): EndEvent {
  const { world } = life;
  const startGuests = rememberRunningGuests(life, node);
  const preventsUpdate = [allNodes, ...world.guests.on(node.name).map(({ title }) => title)];
  world.boot.cutPower(node, 'power', false);
  const remove = life.beginCondition('obstacle', node.name, 'is dead', { preventsUpdate, symptom: `delnode ${node.name}` }, () => {
    for (const guest of world.guests.on(node.name)) world.guests.place(guest, 'pve2');
    world.setMembership(node, false);
    startGuests();
  });
  world.timers.after(dayMs, remove);
  return life.beginCondition('circumstance', node.name, 'is being replaced', { preventsUpdate: [node.name], changesPlan: true }, () => {
    remove();
    world.setMembership(node, true);
    world.nodeCameUp(node.name);
  });
}

/** Returns a function with which the owner starts, a little later, those guests that have not started by themselves. */
function rememberRunningGuests(life: Life, node: SimNode): () => void {
  const guests = life.world.guests.upOn(node.name).filter(({ ha }) => ha === undefined);
  return () => void life.world.timers.after(20 * minuteMs, () => guests.forEach((guest) => life.startGuest(guest)));
}
