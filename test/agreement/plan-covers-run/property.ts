/**
 * The plan covers the run: without faults, the plan, the advance notice and the start dialog name every guest, node and other machine that
 * goes down, and a run that is bound to a plan interrupts nothing else, whatever has changed since. In turn, the plan says that a machine may
 * restart only if one of its updates can cause that. The plan and the notice also name every backup and every freeze.
 *
 * Every fifth seed lets the timer run without an approval. The others approve a plan and then change something. In half of those, newer
 * updates and a VM appear too.
 */
import { parse } from 'yaml';
import { readBackupStorage, readSnapshotDemand } from '../../../sim/invariants/configuration.ts';
import { parseConfigText } from '../../../src/config/load.ts';
import { SeededRandom } from '../../../sim/runtime/random.ts';
import type { OsSpec, WorldSpec } from '../../../sim/world/spec.ts';
import type { SimulatedProgram } from '../../cli/simulated-program.ts';
import { openCluster, type TestCluster } from '../clusters.ts';
import { mentions, openStartDialog, readPlan, sendAdvanceNotice, type JsonPlan } from './announcements.ts';
import { listUnannouncedBackups } from './backups.ts';
import { changesAfterApproval, editConfig, publishUpdatesAndCreateVm, removeBackupSettings } from './changes.ts';

export async function checkPlanCoversRun(cluster: TestCluster, seed: number): Promise<readonly string[]> {
  const change = changesAfterApproval[(seed % (changesAfterApproval.length + 1)) - 1];
  const timer = change === undefined ? 'any-plan' : 'approved-plans';
  const config = editConfig(cluster.config, ({ windows: _windows, schedule: _schedule, ...others }) => ({
    ...others,
    timer,
    announce_runs: true,
  }));
  const program = await openCluster({ ...cluster, world: removeDamagingUpgrades(cluster.world), config });
  if (change === undefined) return announceAndRun(program, 'plan');

  const { description, getEarlierConfig = (same) => same, apply } = change;
  program.config = editConfig(config, (settings) =>
    getEarlierConfig(
      removeBackupSettings(settings, new SeededRandom(seed).stream('earlier backups')),
      new SeededRandom(seed).stream('earlier-config'),
    ),
  );
  let hasBegun = false;
  program.onRunEvent = ({ type }) => void (hasBegun ||= type === 'run.began');
  const violations = await announceAndRun(program, 'approve', async () => {
    program.config = config;
    await apply?.(program);
    if (new SeededRandom(seed).stream('newer updates').chance(0.5)) publishUpdatesAndCreateVm(program);
  });
  // The timer refuses a plan that has changed, so the new one is approved.
  const later = hasBegun ? [] : await announceAndRun(program, 'approve');
  return [...violations.map((text) => `${text}, when ${description} after the approval`), ...later];
}

async function announceAndRun(program: SimulatedProgram, command: 'plan' | 'approve', meanwhile?: () => Promise<void>) {
  const plan = await readPlan(program);
  if (command === 'approve') await program.calls(['approve', '--yes']);
  const dialog = await openStartDialog(program);
  const groundless = listGroundlessWarnings(plan, program);
  await meanwhile?.();
  const notice = await sendAdvanceNotice(program);
  program.startedByTimer = true;
  // A named schedule is otherwise due only once a day.
  program.disk.files.delete('schedule-queue.json');
  await program.runs();
  program.startedByTimer = false;
  // The web UI starts no blocked plan. The timer may still run it, because it waits for a backup or another obstacle to pass.
  // Nor does it start the plan of a named schedule.
  const needsDialog = dialog !== undefined || (!plan.blocked && program.schedule === undefined);
  const names = {
    'the plan': plan.interruptions.flatMap(({ title, effect }) => (effect === 'freeze' ? [] : title)).join('\n'),
    'the advance notice': [notice['reboots'], notice['guests down']].join('\n'),
    ...(needsDialog ? { 'the start dialog': dialog } : {}),
  };
  const unannounced = listInterruptedMachines(program).flatMap((name) =>
    Object.entries(names).flatMap(([view, text]) => (mentions(text, name) ? [] : `${name} went down, but ${view} did not say so`)),
  );
  return [...unannounced, ...listUnannouncedBackups(program.world, plan, notice), ...groundless];
}

function listInterruptedMachines({ world, config }: SimulatedProgram): readonly string[] {
  const names = world.log.entries.flatMap(({ event }) => {
    if (event.type === 'guest.stopped') return event.title;
    if (event.type === 'node.down') return event.node;
    return event.type === 'machine' && !event.up ? getConfiguredName(event.machine, world.spec, config) : [];
  });
  return [...new Set(names)];
}

/** proxroll calls a machine or a network device by its name in the configuration, which may differ from its own. */
function getConfiguredName(name: string, { machines = {}, controllers = {} }: WorldSpec, config: string): string {
  const specs = [...Object.entries(machines), ...Object.values(controllers).flatMap(({ devices }) => Object.entries(devices))];
  const [address] = specs.find(([, spec]) => spec.name === name) ?? [''];
  const entries = Object.entries(parseEntries(config).machines ?? {});
  return entries.flatMap(([key, { host, devices }]) => devices?.[address] ?? (host === address ? key : []))[0] ?? name;
}

function listGroundlessWarnings({ interruptions }: JsonPlan, { world, config }: SimulatedProgram): readonly string[] {
  const possible = interruptions.filter(({ certainty, effect }) => certainty === 'possible' && effect !== 'freeze');
  const systems = [
    ...world.guests.all.flatMap(({ title, inside }) => (inside === undefined ? [] : { name: title, apt: inside.apt })),
    ...world.machines.all.map(({ name, apt }) => ({ name: getConfiguredName(name, world.spec, config), apt })),
  ];
  return systems.flatMap(({ name, apt }) => {
    if (!possible.some(({ title }) => mentions(title, name))) return [];
    const canCauseRestart = apt.pending.some(
      ({ origin, changelog, requestsReboot }) => /security/i.test(origin) || changelog.length > 0 || requestsReboot,
    );
    return canCauseRestart || (apt.pending.length > 0 && hasWayBack(name, world, config)) || hasUpdateCommand(name, world.spec, config)
      ? []
      : `the plan says that ${name} may restart, but no update of it can cause that`;
  });
}

/** A guest with a snapshot or backup restarts for the old code of any update. */
function hasWayBack(name: string, world: SimulatedProgram['world'], text: string): boolean {
  const [vmid, loaded] = [world.guests.all.find(({ title }) => title === name)?.vmid, parseConfigText(text, 'the test')];
  if (vmid === undefined || !('config' in loaded)) return false;
  const configured = { world, config: loaded.config };
  return readSnapshotDemand(vmid, configured) !== 'none' || readBackupStorage(vmid, configured) !== undefined;
}

/** An `update` command belongs to the entry of one guest or machine, so that entry's key is the VMID or the name. */
function hasUpdateCommand(name: string, world: WorldSpec, config: string): boolean {
  const { guests, machines } = parseEntries(config);
  const vmid = /^(?:vm|ct) (\d+)$/.exec(name)?.[1];
  const keys = vmid === undefined ? [name] : [vmid, world.guests?.[Number(vmid)]?.name];
  return Object.entries({ ...guests?.patch, ...machines }).some(
    ([key, entry]) => entry.update !== undefined && (keys.includes(key) || keys.includes(String(entry.vmid))),
  );
}

interface ConfigEntry {
  readonly vmid?: number;
  readonly host?: string;
  readonly update?: string;
  readonly devices?: Readonly<Record<string, string>>;
}

function parseEntries(config: string): {
  readonly guests?: { readonly patch?: Readonly<Record<string, ConfigEntry>> };
  readonly machines?: Readonly<Record<string, ConfigEntry>>;
} {
  return parse(config) as ReturnType<typeof parseEntries>;
}

/** An upgrade that breaks its machine is a fault, and the rollback that follows is no planned restart. */
function removeDamagingUpgrades(world: WorldSpec): WorldSpec {
  const repair = <Os extends OsSpec>(os: Os): Os => ({
    ...os,
    failing: [],
    hanging: [],
    losesServices: [],
    hangsOnceUpgraded: false,
    updateCommand: {},
  });
  const guests = Object.entries(world.guests ?? {}).map(
    ([vmid, guest]) => [vmid, { ...guest, ...(guest.inside && { inside: repair(guest.inside) }) }] as const,
  );
  const machines = Object.entries(world.machines ?? {}).map(([address, machine]) => [address, repair(machine)] as const);
  return { ...world, guests: Object.fromEntries(guests), machines: Object.fromEntries(machines) };
}
