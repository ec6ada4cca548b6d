/** What the stages of guests and machines share: refreshing, planning and monitoring. */
import { updateArgv } from '../../clients/apt.ts';
import { cleanUpInside, newestBackupMs } from '../../config/patched-machines.ts';
import type { Config } from '../../config/schema.ts';
import { createBackupJudge } from '../../gates/backups.ts';
import { counted, durationText } from '../../model/amounts.ts';
import { providesQuorumVote } from '../../gates/dependencies.ts';
import { defined } from '../../model/defined.ts';
import { guestTitle, type GuestFacts } from '../../model/guest.ts';
import { settledNode, type LeftOut, type Reason } from '../../model/plan.ts';
import type { Snapshot } from '../../model/snapshot.ts';
import { stageStep } from '../../run/context.ts';
import type { Site, PlannedMachine, Stage, StagePlan } from '../../run/site.ts';
import { orLeftOut } from '../../run/failures.ts';
import { dueIn, insideNow, type Inside } from './inside-now.ts';
import { hostOf, idOf, type Machine } from './machine.ts';
import { claimsOf, neededFor, notOfOthers } from './needed.ts';
import { readRestartReasons } from './restart-due.ts';
import type { CommonSteps } from './steps/index.ts';
import { describeKeptSnapshot } from './steps/rollback-facts.ts';
import { undoFor } from './steps/undo.ts';
import { getRecoveryTarget } from './steps/recovery-target.ts';
import { otherSystems } from './systems.ts';
import { inOrder, isRestartedByHa, trackOf, type OwnSteps } from './track.ts';

interface Looked {
  readonly machine: Machine;
  readonly inside: Inside;
}

export type Open = Extract<Inside, { kind: 'open' }>;

/** @param stop ends the wait for machines that are still booting; without it there is no wait */
function lookInto(machines: readonly Machine[], seen: Snapshot, site: Site, stop?: AbortSignal): Promise<readonly Looked[]> {
  return Promise.all(machines.map(async (machine) => ({ machine, inside: await insideOrWhy(machine, seen, site, stop) })));
}

/** For one machine. An error concerns only this machine. */
export async function insideOrWhy(machine: Machine, seen: Snapshot, site: Site, stop?: AbortSignal): Promise<Inside> {
  const inside = await orLeftOut(machine.title, site, () => insideNow(machine, seen, site, stop));
  return 'why' in inside ? { kind: 'closed', reason: inside } : inside;
}

/** The machines that the configuration names, and those of them that are skipped at once. */
export interface Named {
  readonly machines: readonly Machine[];
  readonly left: readonly LeftOut[];
}

/** A stage of machines that are patched from inside. @param specialOf what only this stage knows of a machine */
export function stageInside(
  name: string,
  steps: CommonSteps,
  allNamedIn: (config: Config, seen: Snapshot) => Named,
  specialOf: (machine: Machine, inside: Open, disksOf: readonly GuestFacts[], config: Config) => Special,
): Stage {
  const namedIn = (config: Config, seen: Snapshot) => withBackups(allNamedIn(config, seen), config, seen);
  return {
    name,
    steps,
    refresh: async (site, seen, stop) => {
      if (site.config.upgrade === 'none') return [];
      return (await lookInto(namedIn(site.config, seen).machines, seen, site, stop)).flatMap(({ machine, inside }) => {
        if (inside.kind === 'closed') return [];
        const word = inside.tool === 'apt' ? 'refresh' : (`${inside.tool}-refresh` as const);
        const refresh = otherSystems.find(({ tool }) => tool === inside.tool)?.refreshArgv ?? updateArgv();
        const step = { ...stageStep(name, machine.title, word, steps[word], 'to see what is pending'), ...idOf(machine) };
        return [{ on: hostOf(machine, seen, site.config), refresh, step }];
      });
    },
    plan: async (site, seen) => {
      const { machines, left } = namedIn(site.config, seen);
      const plan = await planFor(name, await lookInto(machines, seen, site), seen, site, steps, specialOf);
      return { ...plan, left: [...left, ...plan.left] };
    },
    named: (config, seen) => {
      const { machines, left } = namedIn(config, seen);
      return seen.guests.known ? [...machines.map(({ title }) => title), ...left.map(({ subject }) => subject)] : undefined;
    },
    condition: async (site, seen) =>
      (await lookInto(namedIn(site.config, seen).machines, seen, site)).flatMap(({ machine, inside }) => {
        const due = inside.kind === 'open' ? dueIn(inside) : inside.due;
        const restartLeft = inside.kind === 'closed' || machine.settings.reboot === 'never' || isRestartedByHa(machine);
        return due === undefined ? [] : [{ machine: machine.title, stage: name, ...due, restartLeft }];
      }),
    atOnce: ({ limits }) => limits.guests_at_once,
    undo: (step, failure, context) => undoFor(step, failure, context, steps),
    recoveryTarget: getRecoveryTarget,
    afterFailure: describeKeptSnapshot,
    readRestartReasons,
  };
}

/** Without guests that `backups` keeps from being patched. */
function withBackups({ machines, left }: Named, config: Config, seen: Snapshot): Named {
  const mostMs = newestBackupMs(config);
  if (mostMs === undefined) return { machines, left };
  const judge = createBackupJudge(seen, config);
  const lacking = machines.flatMap(({ title: subject, guest }): readonly LeftOut[] => {
    if (guest === undefined) return [];
    const verdict = judge(guest);
    if (verdict.kind === 'ok') return [];
    const why =
      verdict.kind === 'unknown'
        ? `whether it has a backup is not known: ${verdict.why}`
        : `it has no backup of the last ${durationText(mostMs)}: ${verdict.why}`;
    return [{ subject, why, lift: `on ${guest.node}: vzdump ${guest.vmid}` }];
  });
  return { machines: machines.filter(({ title }) => lacking.every(({ subject }) => subject !== title)), left: [...left, ...lacking] };
}

interface Special {
  readonly wave: number | undefined;
  readonly steps?: OwnSteps;
  /** Guests with disks on it are shut down during its turn. */
  readonly stopsGuests?: boolean;
}

async function planFor(
  stage: string,
  looked: readonly Looked[],
  seen: Snapshot,
  site: Pick<Site, 'config' | 'onBug'>,
  steps: CommonSteps,
  specialOf: (machine: Machine, inside: Open, disksOf: readonly GuestFacts[], config: Config) => Special,
): Promise<StagePlan> {
  const places = new Map(
    looked.flatMap(({ machine, inside }) => {
      if (inside.kind === 'closed') return [];
      const addresses = notOfOthers(inside.place.addresses, idOf(machine), site.config);
      return [[machine, { ...inside.place, addresses, ...defined({ vmid: machine.guest?.vmid }) }] as const];
    }),
  );
  const proxies = looked.flatMap(({ inside }) => (inside.kind === 'open' ? [inside.proxy] : []));
  const planned = (machine: Machine, inside: Open): PlannedMachine | Reason => {
    const place = places.get(machine) ?? inside.place;
    const claims = claimsOf(
      place,
      [...places.values()].filter((other) => other !== place),
    );
    const { others, disksOf } = neededFor({ ...place, addresses: claims.own }, seen, proxies, site.config);
    const isVoting = providesQuorumVote(place, seen);
    const needed = [...others, ...(isVoting ? ['the quorum device runs on it'] : [])];
    const special = specialOf(machine, inside, disksOf, site.config);
    const snapshot = machine.settings.snapshot !== false;
    const cleanUp = cleanUpInside(site.config);
    const track = trackOf(
      stage,
      machine,
      { ...inside, snapshot, needed, isVoting, cleanUp, unattended: site.config.unattended_upgrades, wave: special.wave },
      steps,
      special.steps,
    );
    if (track === undefined) return { why: settledNode };
    for (const { address, by } of claims.disputed) {
      const { disksOf: there } = neededFor({ name: '', addresses: [address], servesNames: false }, seen, [], site.config);
      if (there.length > 0) return claimedTwice(address, by, there.map(guestTitle));
    }
    return disksOf.length > 0 && special.stopsGuests !== true ? standingStill(disksOf.map(guestTitle)) : track;
  };
  const machines: PlannedMachine[] = [];
  const left: LeftOut[] = [];
  for (const { machine, inside } of looked) {
    const subject = machine.title;
    const track = inside.kind === 'closed' ? inside.reason : await orLeftOut(subject, site, () => planned(machine, inside));
    if ('why' in track) left.push({ subject, ...track });
    else machines.push(track);
  }
  return { machines: inOrder(machines), left };
}

/** A restart may take the disks away from guests, and shutting them down may be for nothing. */
function claimedTwice(address: string, by: string, guests: readonly string[]): Required<Reason> {
  return {
    why: `disks of ${namedBriefly(guests)} lie at ${address}, and ${by} says that it has this address too`,
    lift: `name the machine that serves them by that address: machines.NAME.host: ${address}`,
  };
}

function standingStill(guests: readonly string[]): Required<Reason> {
  return {
    why: `disks of ${namedBriefly(guests)} are on it`,
    lift: 'let them be shut down for it: guests.by_vmid: { VMID: shutdown }; or patch it by hand',
  };
}

function namedBriefly(guests: readonly string[]): string {
  return guests.length > 5 ? `${guests.slice(0, 5).join(', ')} and ${counted(guests.length - 5, 'more guest')}` : guests.join(', ');
}
