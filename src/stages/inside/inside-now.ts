/** One look into a machine that is not a node: its system, its pending packages, and what prevents patching it. */
import type { At } from '../../clients/at.ts';
import { chosenSimulationQuery, simulationQuery } from '../../clients/apt-simulation.ts';
import { auditedMeanwhile, auditedPackages, auditInWords, auditQuery, changedSinceBoot, repairCommands } from '../../clients/dpkg.ts';
import { clockQuery, holdQuery, rebootMarkQuery, rebootPackagesQuery, rebootRequired, uptimeQuery } from '../../clients/host.ts';
import {
  applianceMarksQuery,
  applianceOf,
  installTimesInsideQuery,
  kernelPackagesQuery,
  listenersQuery,
  ownAddressesQuery,
  packageRoomQuery,
  systemQuery,
  type SystemFacts,
} from '../../clients/inside.ts';
import { runsSystemdQuery } from '../../clients/systemd.ts';
import { aptSettingsQuery, worksUnattended } from '../../clients/unattended.ts';
import { guestStatusQuery } from '../../clients/guest-tool.ts';
import { askNamed, attempt } from '../../clients/query.ts';
import { guestByVmid } from '../../config/patched-machines.ts';
import type { Config } from '../../config/schema.ts';
import { findReleaseUpgrades } from '../../gates/release-upgrade.ts';
import { defined } from '../../model/defined.ts';
import type { GuestFacts } from '../../model/guest.ts';
import { holdOf, holdWords } from '../../model/hold.ts';
import { chosenForSecurity, countSecurity, emptySet, type PackageSet, surprisingRemovals } from '../../model/packages.ts';
import type { MachineCondition } from '../../model/metrics.ts';
import type { FileSystemFacts, HoldFacts } from '../../model/node.ts';
import { allKnown, known, mapReading, valueOr, type Reading } from '../../model/reading.ts';
import type { Reason } from '../../model/plan.ts';
import type { Snapshot } from '../../model/snapshot.ts';
import { ShellFailure, type Host } from '../../ports/shell.ts';
import type { Site } from '../../run/site.ts';
import { configOf, hostOf, products, type Machine, type Product } from './machine.ts';
import type { Place } from './needed.ts';
import { fullBoot, fullDisk } from './room.ts';
import { dueRestartReasons } from './track.ts';
import { servesNames } from './steps/answering.ts';
import { agentQuery, isAgentOn } from './tools/agent.ts';
import { countedSystems, otherSystems, type OtherSystem } from './systems.ts';

export type Inside =
  /** `restart`: why a restart is already needed. */
  | {
      readonly kind: 'open';
      readonly system: SystemFacts;
      readonly tool: 'apt' | OtherSystem['tool'];
      readonly pending: PackageSet;
      readonly restart: readonly string[];
      /** Packages with a kernel. */
      readonly kernels: readonly string[];
      readonly place: Place;
      /** `ADDRESS:PORT` */
      readonly ports: readonly string[];
      /** The proxy of apt; empty without one. */
      readonly proxy: string;
      readonly lacksAgent: boolean;
      /** unattended-upgrades works in it, too. */
      readonly isUnattended: boolean;
    }
  /** `system`: if it could be reached. `due`: what its owner has to patch, if known. */
  | { readonly kind: 'closed'; readonly system?: SystemFacts; readonly reason: Reason; readonly due?: Due };

export type Due = Pick<MachineCondition, 'packages' | 'security' | 'restartDue'>;

export function dueIn({ pending, restart }: Pick<Extract<Inside, { kind: 'open' }>, 'pending' | 'restart'>): Due {
  return { packages: pending.changes.length, security: countSecurity(pending), restartDue: restart.length > 0 };
}

/** The guest agent of a VM answers some 100 s after its start. */
const bootingS = 180;

const brokenMs = 10_000;

/** @param stop ends the wait for the agent of a booting VM; without it there is no wait */
export async function insideNow(
  machine: Machine,
  seen: Snapshot,
  { ports, config }: Pick<Site, 'ports' | 'config'>,
  stop?: AbortSignal,
): Promise<Inside> {
  const { guest } = machine;
  if (guest?.config.known === true && guest.config.value.isWindows === true) return closed('it runs Windows', 'leave it to Windows Update');
  const host = hostOf(machine, seen, config);
  for (let tries = 1; ; tries++) {
    const beganMs = ports.clock.elapsed();
    try {
      return await lookedInto(machine, host, { ports, config: configOf(machine, config) });
    } catch (error) {
      if (!(error instanceof ShellFailure)) throw error;
      // A connection that breaks once does not cost a machine its updates; one that hangs would hang again.
      if (tries === 1 && error.kind === 'no-answer' && ports.clock.elapsed() - beganMs < brokenMs) continue;
      if (stop?.aborted !== false || !(await isBooting(error, host, ports)))
        return closed(`cannot connect: ${error.detail}`, wayIn(guest, error));
      await ports.clock.sleep(5_000, stop);
    }
  }
}

function closed(why: string, lift?: string, system?: SystemFacts): Inside {
  return { kind: 'closed', reason: { why, ...defined({ lift }) }, ...defined({ system }) };
}

/** The name of the machine is printed before the reason. */
function behindItsName(why: string, { name }: Host): string {
  return why.startsWith(`${name}: `) ? why.slice(name.length + 2) : why;
}

/** @throws ShellFailure if it cannot be reached */
async function lookedInto(machine: Machine, host: Host, { ports, config }: Pick<Site, 'ports' | 'config'>): Promise<Inside> {
  const said = await look(host, { ports, config });
  if (!said.system.known) return closed(`which system it runs is not known: ${behindItsName(said.system.why, host)}`);
  const system = said.system.value;
  const { guest, product } = machine;
  const other = otherProduct(product, applianceOf(system, valueOr(said.marks, [])));
  if (other !== undefined) return { kind: 'closed', system, reason: other };
  const family = otherSystems.find((one) => system.family.includes(one.family));
  if (family === undefined && !system.family.includes('debian')) return leftToOwner(system, { shell: ports.shell, host });
  if (config.upgrade === 'security' && family?.tellsSecurity === false)
    return closed(`${family.tool} does not say which packages are for security`, 'patch it by hand, or set upgrade: full', system);
  const { listeners, addresses, settings, available, runsSystemd, marks: _, ...decisive } = said;
  if (family?.needsSystemd !== false && !valueOr(runsSystemd, true))
    return closed('it does not run systemd, which proxroll needs to upgrade it', withoutSystemd, system);
  const all = allKnown(family === undefined ? decisive : { ...decisive, ...(await packagesBy(family, host, { ports, config })) });
  const full = fullDisk(all.known ? all.value.room : valueOr(said.room, []), config.limits);
  if (!all.known && full !== undefined) return { kind: 'closed', system, reason: full };
  // Somebody else installs packages now: its turn waits for that. Until then apt may report conflicts.
  const isBusy = auditedMeanwhile(valueOr(said.audit, ''));
  if (!all.known && isBusy) return closed(beingChanged(valueOr(said.audit, '')), 'wait until that is over, then: proxroll run', system);
  if (!all.known && family?.tool === 'dnf' && isKeptFromAgent(host, all.why))
    return closed('SELinux does not let its guest agent run dnf', bySsh, system);
  if (!all.known) return closed(behindItsName(all.why, host), undefined, system);
  const { pending, kernels } = all.value;
  const restart = dueRestartReasons(all.value, guest?.kind);
  // With `upgrade: security` the chosen packages may come from the next release without the one that carries its version.
  const offered = [...pending.changes, ...valueOr(available, emptySet).changes];
  const reason = full ?? whyLeft({ ...all.value, offered, audit: isBusy ? '' : all.value.audit, nowMs: ports.clock.now() }, config);
  if (reason !== undefined) return { kind: 'closed', system, reason, due: dueIn({ pending, restart }) };
  const listening = valueOr(listeners, []).map((listener) => listener.place);
  const address = host.ssh?.address;
  const reached = [...new Set([...(address === undefined ? [] : [address]), ...valueOr(addresses, [])])];
  const place = { name: machine.name, addresses: reached, servesNames: servesNames({ ports: listening }) };
  return {
    kind: 'open',
    system,
    tool: family?.tool ?? 'apt',
    pending,
    restart,
    kernels,
    place,
    ports: listening,
    proxy: settings.known ? settings.value.proxy : '',
    isUnattended: settings.known && settings.value.unattended && valueOr(await worksUnattended({ shell: ports.shell, host }), false),
    lacksAgent: family === undefined && (await lacksAgent(guest, { shell: ports.shell, host }, config)),
  };
}

/** Only a VM that `guests.patch` names, with its ssh. */
async function lacksAgent(guest: GuestFacts | undefined, on: At, config: Config): Promise<boolean> {
  if (guest?.kind !== 'qemu' || !guest.config.known || guestByVmid(config, guest.vmid)?.ssh === undefined) return false;
  return !isAgentOn(guest.config.value.agent) || !valueOr(await attempt(on, agentQuery), true);
}

interface Decisive {
  readonly pending: PackageSet;
  /** Everything that its repositories offer, including what the configuration leaves out. */
  readonly offered: PackageSet['changes'];
  /** Unfinished packages, if nobody is working on them. */
  readonly audit: string;
  readonly hold: readonly HoldFacts[];
  readonly kernels: readonly string[];
  readonly room: readonly FileSystemFacts[];
  readonly nowMs: number;
}

/** @returns nothing if it may be patched */
function whyLeft(
  { pending, offered, audit, hold, kernels, room, nowMs }: Decisive,
  { allow_removals, limits }: Config,
): Reason | undefined {
  const held = holdOf(hold, nowMs);
  if (held !== 'none') {
    const words = holdWords(held.text);
    return { why: `held by ${held.path} in it${words === '' ? '' : `: ${words}`}`, lift: 'remove that file' };
  }
  if (audit !== '') return { why: `its packages are not fully installed: ${auditInWords(audit)}`, lift: `in it: ${repairCommands(audit)}` };
  const [release] = findReleaseUpgrades({ changes: offered });
  if (release !== undefined)
    return {
      why: `its upgrade would cross to another release of ${release.product}: ${release.name} ${release.from} to ${release.to}`,
      lift: 'set its repositories back to its own release, or upgrade it by hand',
    };
  const removed = surprisingRemovals(pending, undefined, allow_removals);
  if (removed.length > 0)
    return { why: `its upgrade would remove ${removed.join(', ')}`, lift: 'upgrade it by hand, or name them in allow_removals' };
  return fullBoot(room, pending, kernels, limits);
}

function beingChanged(audit: string): string {
  const names = auditedPackages(audit);
  return `its packages are being changed just now${names.length === 0 ? '' : `: ${names.join(', ')}`}`;
}

/** @returns why it is skipped if it is another product than the configuration says */
function otherProduct(wanted: Product | undefined, found: string | undefined): Reason | undefined {
  if (wanted?.name === found) return undefined;
  if (wanted !== undefined)
    return {
      why: `it is ${found ?? 'a plain system'}, and the configuration calls it ${wanted.name}`,
      lift: 'correct its kind under machines',
    };
  const [kind] = Object.entries(products).find(([, product]) => product.name === found) ?? [];
  const lift = kind === undefined ? 'take it out of the configuration' : `name it under machines, with kind: ${kind}`;
  return { why: `it is ${found ?? ''}, which has its own way of updating`, lift };
}

async function leftToOwner(system: SystemFacts, on: At): Promise<Inside> {
  const left = closed(`it runs ${system.name}, which proxroll cannot patch`, 'patch it by its own means', system);
  const counted = countedSystems.find(({ family }) => system.family.includes(family));
  if (counted === undefined) return left;
  const { waiting } = await askNamed(on, { waiting: counted.query });
  const reason = { why: `it runs ${system.name}, whose packages are only counted`, lift: `in it: ${counted.upgrade}` };
  return { kind: 'closed', system, reason, ...(waiting.known ? { due: { packages: waiting.value } } : {}) };
}

async function isBooting({ message }: ShellFailure, { through }: Host, { shell }: Pick<Site['ports'], 'shell'>): Promise<boolean> {
  if (through?.kind !== 'qemu' || !/guest agent is not running/.test(message)) return false;
  const now = await attempt({ shell, host: through.node }, guestStatusQuery(through));
  return now.known && now.value.kind === 'here' && (now.value.uptimeS ?? bootingS) < bootingS;
}

async function look(host: Host, { ports, config }: Pick<Site, 'ports' | 'config'>) {
  const { mark, packages, times, nowMs, uptimeS, ...said } = await askNamed(
    { shell: ports.shell, host },
    {
      system: systemQuery,
      pending: simulationQuery,
      audit: auditQuery,
      hold: holdQuery(config.hold_paths),
      room: packageRoomQuery,
      mark: rebootMarkQuery,
      packages: rebootPackagesQuery,
      times: installTimesInsideQuery,
      kernels: kernelPackagesQuery,
      nowMs: clockQuery,
      uptimeS: uptimeQuery,
      listeners: listenersQuery,
      addresses: ownAddressesQuery,
      settings: aptSettingsQuery,
      marks: applianceMarksQuery,
      runsSystemd: runsSystemdQuery,
    },
  );
  return {
    ...said,
    available: said.pending,
    pending: await wantedOf(said.pending, host, { ports, config }),
    asked: rebootRequired(mark, packages),
    changed: changedSinceBoot(times, nowMs, uptimeS),
  };
}

/** For systems without apt. */
async function packagesBy(other: OtherSystem, host: Host, { ports, config }: Pick<Site, 'ports' | 'config'>) {
  const { pending, changed, kernels, room } = await other.look({ shell: ports.shell, host });
  const wanted = mapReading(pending, (set): PackageSet => {
    if (config.upgrade === 'full') return set;
    const chosen = chosenForSecurity(set, config.upgrade_also);
    return { ...set, changes: set.changes.filter(({ name, to }) => chosen.includes(`${name}=${to}`)), chosen };
  });
  return { pending: wanted, changed, kernels, room, audit: known(''), asked: known([]) };
}

/** Applies `upgrade` of the configuration. */
async function wantedOf(
  pending: Reading<PackageSet>,
  host: Host,
  { ports, config }: Pick<Site, 'ports' | 'config'>,
): Promise<Reading<PackageSet>> {
  if (config.upgrade === 'full' || !pending.known) return pending;
  const chosen = chosenForSecurity(pending.value, config.upgrade_also);
  if (chosen.length === 0) return known({ ...emptySet, keptBack: pending.value.keptBack });
  return (await askNamed({ shell: ports.shell, host }, { set: chosenSimulationQuery(chosen) })).set;
}

/** How to make the machine reachable. */
export function wayIn(
  guest: Pick<GuestFacts, 'vmid' | 'node'> | undefined,
  { message }: Pick<ShellFailure, 'message'>,
): string | undefined {
  if (guest === undefined) return undefined;
  const { vmid, node } = guest;
  if (/No QEMU guest agent configured/.test(message))
    return `on ${node}: qm set ${vmid} --agent 1; install qemu-guest-agent in it; then shut it down and start it`;
  if (/guest agent is not running/.test(message)) return 'in it: apt install qemu-guest-agent; systemctl start qemu-guest-agent';
  // Source: qga/main.c and qapi of QEMU; Fedora and its relatives forbid it by default.
  if (/guest-exec has been disabled/.test(message)) return `${bySsh}; to allow guest-exec is not enough where SELinux is enforcing`;
  return undefined;
}

const withoutSystemd = 'replace an application container with one from a newer image; patch any other system by hand';

const bySsh = 'name its ssh in the configuration: ssh: USER@ADDRESS';

/** SELinux lets the guest agent run neither dnf nor rpm (domain `virt_qemu_ga_t`, fedora-selinux, virt.te). */
function isKeptFromAgent({ through, ssh }: Host, why: string): boolean {
  return through?.kind === 'qemu' && ssh === undefined && /permission denied/i.test(why);
}
