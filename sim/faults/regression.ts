/** Faults that belong to a version. They appear on every machine that runs the kernel or has the package, and on no other. */
import { z } from 'zod';
import type { SimNode } from '../hosts/node.ts';
import { timeSpanSchema } from '../scenario/yaml/parse-yaml.ts';
import type { World } from '../world/world.ts';
import type { Fault } from './fault.ts';
import { defineFaultSyntax, faultVmidSchema } from './syntax.ts';

/** A kernel as `uname -r` prints it, or a version of a package. */
type BadVersion = { readonly kernel: string } | { readonly package: string; readonly version: string };

function describeVersion(bad: BadVersion): string {
  return 'kernel' in bad ? `kernel ${bad.kernel}` : `${bad.package} ${bad.version}`;
}

function usesVersion(host: SimNode | undefined, bad: BadVersion): boolean {
  return 'kernel' in bad ? host?.runningKernel === bad.kernel : host?.apt.installed.get(bad.package) === bad.version;
}

/** Calls `show` for each node that has been running the kernel for `afterMs`. */
function afterBootOf(world: World, kernel: string, afterMs: number, show: (node: SimNode) => void): void {
  world.log.listen(({ event }) => {
    if (event.type !== 'node.up' || event.kernel !== kernel) return;
    const node = world.node(event.node);
    world.timers.after(afterMs, () => {
      if (node.power === 'up' && node.bootId === event.bootId) show(node);
      world.damage.sample();
    });
  });
}

/** Calls `undo` once, when the node next goes down. */
function untilNextBoot(world: World, node: SimNode, undo: () => void): void {
  let isUndone = false;
  world.log.listen(({ event }) => {
    if (isUndone || event.type !== 'node.down' || event.node !== node.name) return;
    isUndone = true;
    undo();
  });
}

/** Builds a fault that breaks a part of each node that runs the kernel, until that node boots again. */
function damageNodes(title: string, { kernel, after = 0 }: DamageTiming, damage: (node: SimNode, world: World) => void): Fault {
  return {
    title: `with kernel ${kernel}, ${title}`,
    inject: ({ world }) =>
      afterBootOf(world, kernel, after, (node) => {
        node.kernelDamage = [...node.kernelDamage, () => damage(node, world)];
        damage(node, world);
      }),
  };
}

interface DamageTiming {
  readonly kernel: string;
  /** The time after the boot, in milliseconds. */
  readonly after?: number | undefined;
}

/** Undoes every repair of what a running kernel has broken. */
export function restoreKernelDamage({ nodes }: World): void {
  for (const node of nodes) for (const damage of node.kernelDamage) damage();
}

function degradePool(node: SimNode, world: World): void {
  if (node.zfs !== 'healthy') return;
  node.zfs = 'degraded';
  untilNextBoot(world, node, () => (node.zfs = 'healthy'));
}

function stopCorosync(node: SimNode, { corosync, clustered, latencies }: World): void {
  if (!clustered) return;
  node.sickUnits.set('corosync', 'failed');
  corosync.leave(node, latencies.leaveMs);
  corosync.changed();
}

/** The invariants demand a stop only for these lines. They do not use proxroll's own rules, so that they can catch a mistake in them. */
const certainFault = /Unit Hang|transmit queue.* timed out|\b(BUG|Oops): |^nvme .*timeout|failed command: |I\/O error, dev (sd|nvme)/;

const regressionFaults = {
  hangsAtBoot: (kernel: string): Fault => ({
    title: `kernel ${kernel} hangs as it boots`,
    inject: ({ world }) => {
      for (const node of world.nodes) node.badKernels.add(kernel);
    },
  }),
  hasNoNetwork: (kernel: string): Fault => ({
    title: `kernel ${kernel} leaves a node without network`,
    inject: ({ world }) =>
      afterBootOf(world, kernel, 0, (node) => {
        world.cut(node.name, true);
        untilNextBoot(world, node, () => world.timers.after(0, () => world.cut(node.name, false)));
      }),
  }),
  crashes: (kernel: string, afterMs: number): Fault => ({
    title: `kernel ${kernel} crashes after some time`,
    inject: ({ world }) => afterBootOf(world, kernel, afterMs, (node) => world.boot.cutPower(node, 'power', true)),
  }),
  logsError: (kernel: string, afterMs: number, text: string): Fault => ({
    title: `kernel ${kernel} will log: ${text}`,
    inject: ({ world }) =>
      afterBootOf(world, kernel, afterMs, (node) => {
        node.kernelErrors.push(text);
        if (certainFault.test(text)) world.log.record({ type: 'kernel.error', node: node.name, kernel });
      }),
  }),
  /** If the guest has the package itself, its own version counts, and otherwise that of its node. */
  breaksStart: (bad: BadVersion, vmids: readonly number[]): Fault => ({
    title: `guests ${vmids.join(', ')} do not start with ${describeVersion(bad)}`,
    inject: ({ world }) => {
      for (const vmid of vmids) {
        const guest = world.guest(vmid);
        const isInside = 'package' in bad && guest.inside?.apt.installed.has(bad.package) === true;
        guest.isStartBrokenOn = (node) => usesVersion(isInside ? guest.inside : node, bad);
      }
    },
  }),
  /** QEMU starts, but the guest's system does not boot. A live migration does not show this, because the guest does not boot then. */
  breaksBoot: (bad: BadVersion, vmids: readonly number[]): Fault => ({
    title: `guests ${vmids.join(', ')} hang as they boot with ${describeVersion(bad)}`,
    inject: ({ world }) =>
      world.log.listen(({ event }) => {
        if (event.type !== 'guest.runs' || event.how !== 'started' || !vmids.includes(event.vmid)) return;
        const guest = world.guest(event.vmid);
        world.timers.after(0, () => (guest.hangs = usesVersion(world.node(guest.node), bad)));
      }),
  }),
} as const;

const kernelShape = { kernel: z.string() };
const damageShape = { ...kernelShape, after: timeSpanSchema.optional() };
const packageShape = { package: z.string(), version: z.string() };
const guestShape = { regression: z.enum(['guests-do-not-start', 'guests-do-not-boot']), guests: z.array(faultVmidSchema).min(1) };

function buildGuestRegression(fields: z.output<z.ZodObject<typeof guestShape>> & BadVersion): Fault {
  return regressionFaults[fields.regression === 'guests-do-not-start' ? 'breaksStart' : 'breaksBoot'](fields, fields.guests);
}

export const regressionFaultSyntax = [
  defineFaultSyntax({ regression: z.literal('hangs-at-boot'), ...kernelShape }, ({ kernel }) => regressionFaults.hangsAtBoot(kernel)),
  defineFaultSyntax({ regression: z.literal('has-no-network'), ...kernelShape }, ({ kernel }) => regressionFaults.hasNoNetwork(kernel)),
  defineFaultSyntax({ regression: z.literal('crashes'), ...kernelShape, after: timeSpanSchema }, ({ kernel, after }) =>
    regressionFaults.crashes(kernel, after),
  ),
  defineFaultSyntax({ regression: z.literal('logs-error'), ...kernelShape, after: timeSpanSchema, says: z.string() }, (fields) =>
    regressionFaults.logsError(fields.kernel, fields.after, fields.says),
  ),
  defineFaultSyntax({ regression: z.literal('osds-do-not-start'), ...damageShape }, (fields) =>
    damageNodes('OSDs do not run', fields, (node) => (node.osdsDown = true)),
  ),
  defineFaultSyntax({ regression: z.literal('loses-a-pool-disk'), ...damageShape }, (fields) =>
    damageNodes('a disk of the ZFS pool is missing', fields, degradePool),
  ),
  defineFaultSyntax({ regression: z.literal('stays-outside-the-cluster'), ...damageShape }, (fields) =>
    damageNodes('corosync fails', fields, stopCorosync),
  ),
  defineFaultSyntax({ regression: z.literal('loses-storage'), ...damageShape, storage: z.string() }, (fields) =>
    damageNodes(`storage ${fields.storage} is lost`, fields, (node) => node.missingStorages.add(fields.storage)),
  ),
  defineFaultSyntax({ regression: z.literal('fails-unit'), ...damageShape, unit: z.string() }, (fields) =>
    damageNodes(`${fields.unit} fails`, fields, (node) => node.sickUnits.set(fields.unit, 'failed')),
  ),
  defineFaultSyntax({ regression: z.literal('loses-link'), ...damageShape, link: z.string() }, (fields) =>
    damageNodes(`${fields.link} is down`, fields, (node) => node.downLinks.add(fields.link)),
  ),
  defineFaultSyntax({ ...guestShape, ...kernelShape }, buildGuestRegression),
  defineFaultSyntax({ ...guestShape, ...packageShape }, buildGuestRegression),
];

/** Lists each value of `regression` that a kernel can have, with the other keys that it needs. */
export function listKernelSymptoms(): readonly { readonly regression: string; readonly keys: readonly string[] }[] {
  return regressionFaultSyntax.flatMap(({ shape: { regression, kernel, ...others } }) => {
    if (kernel === undefined) return [];
    const names = regression instanceof z.ZodEnum ? regression.options : regression instanceof z.ZodLiteral ? [regression.value] : [];
    return names.map((name) => ({ regression: String(name), keys: Object.keys(others) }));
  });
}
