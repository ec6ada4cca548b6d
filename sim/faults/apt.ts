/** Faults that affect a node's packages and repositories. */
import { z } from 'zod';
import { applyPackageInstall, installPackageExternally, publishPackages, refreshPackageLists } from '../packages/apt.ts';
import type { PackageSpec } from '../world/spec.ts';
import { timeSpanSchema } from '../scenario/yaml/parse-yaml.ts';
import type { Fault } from './fault.ts';
import { defineFaultSyntax } from './syntax.ts';

export const aptFaults = {
  /**
   * Makes another process hold dpkg's lock.
   *
   * @param name A package that this process is installing. It is installed when the lock is released.
   */
  locked: (node: string, forMs?: number, name?: string): Fault => ({
    title: `apt is locked on ${node}${name === undefined ? '' : `, by somebody who is at ${name}`}`,
    inject: ({ world }) => {
      const { apt } = world.node(node);
      apt.lockedBy = { pid: world.node(node).nextPid(), program: 'unattended-upgr' };
      if (name !== undefined) apt.states.set(name, 'iF ');
      const over = () => {
        if (name !== undefined) installPackageExternally(apt, name);
        apt.unlock();
      };
      if (forMs !== undefined) world.timers.after(forMs, over);
    },
  }),
  /** Kills dpkg as the out-of-memory killer would. */
  killed: (node: string): Fault => ({
    title: `dpkg is killed on ${node}`,
    inject: ({ world }) => {
      for (const { process } of world.node(node).units.values()) {
        if (process?.argv[0] !== 'apt-get') continue;
        process.err('E: Sub-process /usr/bin/dpkg received signal 9.');
        process.end('signal');
      }
    },
  }),
  /** Another process refreshes the package lists. apt does not wait for that lock. */
  listsLocked: (node: string, forMs?: number): Fault => ({
    title: `somebody else refreshes the package lists of ${node}`,
    inject: ({ world }) => {
      const { apt } = world.node(node);
      apt.listsLockedBy = { pid: world.node(node).nextPid(), program: 'apt-get' };
      if (forMs !== undefined) world.timers.after(forMs, () => (apt.listsLockedBy = undefined));
    },
  }),
  /** Another process downloads packages. apt does not wait for that lock. */
  archivesLocked: (node: string, forMs?: number): Fault => ({
    title: `somebody else downloads packages on ${node}`,
    inject: ({ world }) => {
      const { apt } = world.node(node);
      apt.archivesLockedBy = { pid: world.node(node).nextPid(), program: 'unattended-upgr' };
      if (forMs !== undefined) world.timers.after(forMs, () => (apt.archivesLockedBy = undefined));
    },
  }),
  halfConfigured: (node: string, name: string): Fault => ({
    title: `${name} is half configured on ${node}`,
    inject: ({ world }) => void world.node(node).apt.states.set(name, 'iF '),
  }),
  /** apt unpacks related packages before it configures the first of them, so an interruption can leave this state. */
  unpacked: (node: string, name: string): Fault => ({
    title: `${name} is unpacked on ${node}, and waits for what it depends on`,
    inject: ({ world }) => {
      const { apt } = world.node(node);
      installPackageExternally(apt, name);
      apt.states.set(name, 'iU ');
    },
  }),
  held: (node: string, name: string): Fault => ({
    title: `${name} is held on ${node}`,
    inject: ({ world }) => void world.node(node).apt.held.push(name),
  }),
  asksAboutConffile: (node: string, name: string): Fault => ({
    title: `${name} will ask about a conffile on ${node}`,
    inject: ({ world }) => void world.node(node).apt.askingConffile.add(name),
  }),
  failingPostinst: (node: string, name: string): Fault => ({
    title: `the postinst of ${name} will fail on ${node}`,
    inject: ({ world }) => void world.node(node).apt.failing.add(name),
  }),
  brokenRepository: (node: string, uri: string, says = 'Could not resolve host'): Fault => ({
    title: `${uri} cannot be fetched on ${node}`,
    inject: ({ world }) => void world.node(node).apt.brokenRepositories.set(uri, says),
  }),
  mendedRepository: (node: string, uri: string): Fault => ({
    title: `${uri} can be fetched on ${node} again`,
    inject: ({ world }) => void world.node(node).apt.brokenRepositories.delete(uri),
  }),
  wantsToRemove: (node: string, name: string): Fault => ({
    title: `a dist-upgrade on ${node} would now remove ${name}`,
    inject: ({ world }) => void world.node(node).apt.removals.push(name),
  }),
  refreshed: (node: string): Fault => ({
    title: `a person on ${node}: apt-get update`,
    operatorAction: 'refreshes-lists',
    inject: ({ world }) => refreshPackageLists(world.node(node).apt),
  }),
  /** An operator runs `dpkg --configure -a` successfully. */
  mended: (node: string): Fault => ({
    title: `dpkg is mended on ${node} by hand`,
    operatorAction: 'mends-dpkg',
    inject: ({ world }) => {
      const { apt } = world.node(node);
      apt.failing.clear();
      apt.repair();
    },
  }),
  upgraded: (node: string): Fault => ({
    title: `a person on ${node}: dpkg --configure -a; apt-get dist-upgrade`,
    operatorAction: 'upgrades',
    inject: ({ world }) => {
      const { apt } = world.node(node);
      apt.failing.clear();
      apt.repair();
      for (const pending of apt.upgradable) applyPackageInstall(world, world.node(node), pending);
    },
  }),
  /** @param dropsOlder The repository stops offering the older versions of these packages, which is otherwise so only for Debian's. */
  published: (nodes: readonly string[], packages: readonly PackageSpec[], dropsOlder = false): Fault => ({
    title: `${packages.map(({ name, to }) => `${name} ${to}`).join(', ')} appears in the repository of ${nodes.join(', ')}${dropsOlder ? ', and older versions leave it' : ''}`,
    effect: { kind: 'publishes' },
    inject: ({ world }) => {
      // Another fault may have deleted a guest since this one was scheduled.
      const remaining = nodes.filter((name) => !world.guests.wasDeleted(Number(/^(?:vm|ct) (\d+) /.exec(name)?.[1])));
      for (const node of remaining) publishPackages(world.node(node), packages, dropsOlder);
    },
  }),
} as const;

const nodeNameSchema = z.string();
const definePackageFault = (apt: string, fault: (node: string, name: string) => Fault) =>
  defineFaultSyntax({ apt: z.literal(apt), on: nodeNameSchema, package: z.string() }, (fields) => fault(fields.on, fields.package));

export const aptFaultSyntax = [
  defineFaultSyntax(
    { apt: z.literal('locked'), on: nodeNameSchema, for: timeSpanSchema.optional(), package: z.string().optional() },
    (fields) => aptFaults.locked(fields.on, fields.for, fields.package),
  ),
  defineFaultSyntax({ apt: z.literal('killed'), on: nodeNameSchema }, (fields) => aptFaults.killed(fields.on)),
  defineFaultSyntax({ apt: z.literal('lists-locked'), on: nodeNameSchema, for: timeSpanSchema.optional() }, (fields) =>
    aptFaults.listsLocked(fields.on, fields.for),
  ),
  defineFaultSyntax({ apt: z.literal('archives-locked'), on: nodeNameSchema, for: timeSpanSchema.optional() }, (fields) =>
    aptFaults.archivesLocked(fields.on, fields.for),
  ),
  definePackageFault('half-configured', aptFaults.halfConfigured),
  definePackageFault('unpacked', aptFaults.unpacked),
  definePackageFault('held-package', aptFaults.held),
  definePackageFault('asks-about-conffile', aptFaults.asksAboutConffile),
  definePackageFault('failing-postinst', aptFaults.failingPostinst),
  definePackageFault('wants-to-remove', aptFaults.wantsToRemove),
  defineFaultSyntax({ apt: z.literal('repository-broken'), on: nodeNameSchema, uri: z.string(), says: z.string().optional() }, (fields) =>
    aptFaults.brokenRepository(fields.on, fields.uri, fields.says),
  ),
  defineFaultSyntax({ apt: z.literal('repository-mended'), on: nodeNameSchema, uri: z.string() }, (fields) =>
    aptFaults.mendedRepository(fields.on, fields.uri),
  ),
  defineFaultSyntax(
    {
      apt: z.literal('repository-moves'),
      on: z.array(z.string()),
      packages: z.array(z.strictObject({ name: z.string(), to: z.string() })),
      'drops-older': z.boolean().optional(),
    },
    (fields) => aptFaults.published(fields.on, fields.packages, fields['drops-older']),
  ),
];
