/** Runs the commands that advice names, as root on one node. */
import type { Argv } from '../../src/ports/shell.ts';
import type { SimHaService } from '../cluster/ha/state.ts';
import { injectFault, injectFaultUnlogged, type FaultContext } from '../faults/fault.ts';
import { operatorFaults } from '../faults/operator.ts';
import { rejectionFaults } from '../faults/rejection.ts';
import type { SimNode } from '../hosts/node.ts';
import { stopSimUnit } from '../hosts/transient-units.ts';
import { applyPackageInstall } from '../packages/apt.ts';
import type { AdviceAction, AdviceActions } from './action.ts';

/** These commands only print something. */
const readOnlyPattern = new RegExp(
  `^(?:${[
    'apt-cache|apt-get -s|ceph (?:-s|health|mon stat|osd tree|osd pool ls)|chronyc tracking|df|diff|dpkg --audit|getent|journalctl|lvs|zfs (?:holds|list)',
    'proxmox-backup-manager task list|proxmox-boot-tool kernel list|proxroll (?:changes|check|config|plan|resume|run|status|undrain)',
    String.raw`qm agent|\S+ status|systemctl is-system-running|systemd-inhibit --list`,
  ].join('|')})(?: |$)`,
);

/** The simulator implements these as it does for proxroll. */
const simulatedPattern = new RegExp(
  `^(?:${[
    '(?:qm|pct) (?:start|unlock|delsnapshot|rollback)|ha-manager crm-command|dpkg --configure|apt-get update$',
    'lvcreate|zfs (?:destroy|release|rollback)',
    'proxmox-boot-tool (?:refresh|kernel)|systemctl (?:daemon-reload|reset-failed|stop)',
  ].join('|')})`,
);

type ManualCommand = (operands: readonly string[], node: SimNode, context: FaultContext) => string | undefined | void;

/** The commands that proxroll never runs in this form, or whose effect the invariants must not blame on it. Each returns its error. */
const manualCommands: readonly (readonly [RegExp, ManualCommand])[] = [
  [
    /^(?:qm|pct) (stop|shutdown|resume) (\d+)$/,
    ([verb, vmid], node, context) => {
      const guest = context.world.guests.find(Number(vmid));
      if (guest?.node !== node.name) return `guest ${vmid ?? ''} is not on ${node.name}`;
      if (verb === 'resume' && guest.up) guest.status = 'running';
      else if (guest.up) injectFaultUnlogged(context, operatorFaults[verb === 'stop' ? 'killsGuest' : 'stopsGuest'](guest.vmid));
      return undefined;
    },
  ],
  [/^apt-get (?:-f install|install --reinstall .+)$/, (_, { apt }) => (apt.failing.size > 0 ? 'dpkg has failed' : apt.repair())],
  [
    /^apt-get dist-upgrade$/,
    (_, node, { world }) => {
      if (node.apt.failing.size > 0) return 'dpkg has failed';
      for (const pending of node.apt.upgradable) applyPackageInstall(world, node, pending);
      return undefined;
    },
  ],
  [/^apt-get update --allow-releaseinfo-change$/, (_, { apt }) => apt.brokenRepositories.clear()],
  [
    /^apt-mark unhold (.+)$/,
    ([names = ''], { apt }) => void apt.held.splice(0, Infinity, ...apt.held.filter((name) => !names.split(' ').includes(name))),
  ],
  [/^systemctl (?:start|restart) ([\w-]+)(?:\.service)?$/, ([unit = ''], node, context) => startUnit(unit, node, context)],
  [
    /^systemctl stop '([\w-]+)\*/,
    ([prefix = ''], node) => node.units.forEach((unit) => (unit.name.startsWith(prefix) ? stopSimUnit(node, unit) : undefined)),
  ],
  [/^proxroll reject --lift (\S+)$/, ([name = ''], _, context) => injectFault(context, rejectionFaults.lifts(name))],
  [/^proxroll unhold (\S+)$/, ([name = ''], _, context) => injectFault(context, operatorFaults.releasesNode(name))],
];

export function startUnit(unit: string, node: SimNode, { world }: FaultContext): void {
  const wasDown = node.sickUnits.delete(unit) || node.sickUnits.delete(`${unit}.service`);
  if (wasDown && unit === 'corosync') world.corosync.join(node, 3_000);
}

export function interpretCommand(line: string, node: SimNode, context: FaultContext): AdviceActions {
  if (line === 'proxroll cancel') return [{ kind: 'continue', decision: 'start-over' }];
  const [, target, name] = /^proxroll rollback (\S+)(?: --package (\S+))?$/.exec(line) ?? [];
  if (target !== undefined)
    return [{ kind: 'continue', decision: { kind: 'rolls-back', node: target, ...(name === undefined ? {} : { package: name }) } }];
  if (readOnlyPattern.test(line)) return [];
  const [, sid = '', state] = /^ha-manager set (\S+) --state (\w+)$/.exec(line) ?? [];
  if (state === 'started' || state === 'disabled' || state === 'ignored') return [setHaState(sid, state, context)];
  for (const [pattern, command] of manualCommands) {
    const operands = pattern.exec(line)?.slice(1);
    if (operands !== undefined) return [onNode(line, node, () => Promise.resolve(command(operands, node, context) ?? undefined))];
  }
  return simulatedPattern.test(line) ? [runProgram(line, node, context)] : undefined;
}

function onNode(line: string, node: SimNode, run: () => Promise<string | undefined>): AdviceAction {
  return {
    kind: 'act',
    run: async () => {
      const error = node.alive ? await run() : 'the node does not answer';
      return error === undefined ? undefined : `${line} failed on ${node.name}: ${error}`;
    },
  };
}

const commandTimeoutMs = 300_000;

export function runProgram(line: string, node: SimNode, { world }: FaultContext): AdviceAction {
  const argv = line.split(' ').map((word) => word.replaceAll("'", '')) as unknown as Argv;
  return onNode(
    line,
    node,
    () =>
      new Promise((resolve) => {
        // A program never ends if its node goes down.
        const cancel = world.timers.after(commandTimeoutMs, () => resolve('it does not end'));
        void world.log
          .withoutRecordingCommands(() => world.execute(node, argv))
          .then(({ exitCode, stderr }) => {
            cancel();
            // The real HA manager polls, so it notices a guest that has been unlocked.
            world.ha.scheduleRound();
            resolve(exitCode === 0 ? undefined : stderr.trim());
          });
      }),
  );
}

const haRoundsMs = 30_000;

/** This works on any node. The HA manager acts in its next rounds, and the operator watches that before typing the next command. */
function setHaState(sid: string, state: SimHaService['requested'], { world }: FaultContext): AdviceAction {
  const run = (): Promise<string | undefined> => {
    const service = world.ha.services.find(sid);
    if (service === undefined) return Promise.resolve(`there is no HA resource ${sid}`);
    world.ha.services.request(service, state, { byOperator: true });
    return new Promise((resolve) => void world.timers.after(haRoundsMs, () => resolve(undefined)));
  };
  return { kind: 'act', run };
}
