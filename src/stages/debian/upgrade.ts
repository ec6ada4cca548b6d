/** Runs `apt-get dist-upgrade` as a transient unit. Exit codes, `dpkg --audit` and versions decide whether it is done, not its output. */
import { distUpgradeArgv, holdsQuery } from '../../clients/apt.ts';
import { chosenSimulationQuery } from '../../clients/apt-simulation.ts';
import { toldArgv } from './tools/apt-status.ts';
import { findFailedHook } from './tools/apt-warnings.ts';
import type { At } from '../../clients/at.ts';
import {
  auditedMeanwhile,
  auditedPackages,
  auditInWords,
  auditQuery,
  installedQuery,
  keptConffilesQuery,
  repairCommands,
  packagesHalfDone,
  type InstalledVersions,
} from '../../clients/dpkg.ts';
import { bootIdQuery, holdQuery } from '../../clients/host.ts';
import { askPackages, forgetPackages } from '../../clients/packages-now.ts';
import { packageScriptsQuery } from '../../clients/processes.ts';
import { ask, askNamed } from '../../clients/query.ts';
import { upgradeUnit } from '../../clients/unit-names.ts';
import { findReleaseUpgrades } from '../../gates/release-upgrade.ts';
import { counted, durationText } from '../../model/amounts.ts';
import {
  bareName,
  isOutstanding,
  isPartOf,
  setDifference,
  setFingerprint,
  type PackageChange,
  type PackageSet,
} from '../../model/packages.ts';
import { Pause } from '../../model/pause.ts';
import { valueOr, type Reading } from '../../model/reading.ts';
import type { UpgradeStep } from '../../model/step.ts';
import { at, underWayMs, type Context, type Handler, type Satisfaction } from '../../run/context.ts';
import { tellDoing } from '../../run/doing.ts';
import { JustAsked } from '../../run/this-process.ts';
import { valueOf } from '../../run/errors-that-pass.ts';
import { acceptHookFailure, hookFix } from './apt-outcome.ts';
import { demandNotHeld } from './held.ts';
import { forgetRepair, mayRepair, repairOf, startRepair, toReinstall } from './repair.ts';
import {
  logName,
  dropJob,
  followJob,
  isThrough,
  jobState,
  keepLog,
  lockedMeanwhile,
  lockedOut,
  startJob,
  stillAtWork,
  type JobState,
} from './unit-job.ts';

/** Written to the journal before anything changes. Missing in steps of older releases: then nothing is repaired. */
interface BeforeUpgrade {
  readonly [key: string]: string | boolean | readonly string[];
  /** The boot in which the guests were moved away. After another boot, guests may have started again. Missing in early journals. */
  readonly bootId?: string;
  /** dpkg was healthy, so unfinished packages are from this step. */
  readonly whole: boolean;
  readonly keptConffiles: readonly string[];
}

type Upgrading = Pick<UpgradeStep, 'id' | 'node' | 'why' | 'set' | 'wholeBefore'>;
type Upgrades = Handler<Upgrading, BeforeUpgrade>;

/**
 * @param lookedAt the boot that the last look was in; missing if a reboot meanwhile does not matter @param onEnd called when apt has ended, before
 * its result is known
 */
export const upgradeAfter = (
  lookedAt?: (machine: string, context: Context) => Promise<string>,
  onEnd?: (context: Context) => void,
): Upgrades & Required<Pick<Upgrades, 'remember'>> => ({
  remember: async (step, context) => {
    const { node, wholeBefore } = step;
    const queries = { kept: keptConffilesQuery, hold: holdQuery(context.site.config.hold_paths) };
    const [{ kept, hold }, now] = await Promise.all([askNamed(at(context, node), queries), nowOn(step, context)]);
    demandNotHeld(node, hold, context);
    const { audit } = justBefore.keep(step.id, now, context);
    return {
      ...(lookedAt === undefined ? {} : { bootId: await lookedAt(node, context) }),
      whole: wholeBefore === true || (audit.known && audit.value === ''),
      keptConffiles: kept.known ? kept.value : [],
    };
  },
  run: async (step, remembered, context) => {
    const { node, set } = step;
    const on = at(context, node);
    const { run } = context.state();
    const { job, repair, bootId, audit, pending } = await justBefore.orAsk(step.id, context, () => nowOn(step, context));
    if (job.kind === 'working' || typeof repair === 'object') return;
    const boot = valueOf(bootId);
    const unfinished = valueOf(audit);
    // Nothing is begun; `satisfied` waits until it is over, which does not count as a failed attempt.
    if (auditedMeanwhile(unfinished)) return;
    if (unfinished !== '' && !mayRepair(step, remembered, unfinished, context.site.config.repair_dpkg))
      throw new Pause('upgrade.failed', {
        what: `dpkg on ${node} has unfinished packages, so nothing more is installed there`,
        seen: auditInWords(unfinished),
        next: `on ${node}: ${repairCommands(unfinished)}; then: proxroll resume`,
      });
    if (unfinished !== '' && repair === 'none') return startRepair(node, context);
    // It may have rebooted after its guests were moved away.
    demandSameBoot(node, remembered.bootId, boot, unfinished === '' ? 'its upgrade has not begun' : 'its upgrade was interrupted');
    const now = valueOf(pending);
    if (!isPartOf(now, set)) {
      const { added } = setDifference(set, now);
      // Removals and release upgrades were checked with the plan only.
      const removesMore = now.removals.some((name) => !set.removals.includes(name));
      const goesOn = context.site.config.moved_packages === 'go-on' && !removesMore && findReleaseUpgrades(now).length === 0;
      if (goesOn)
        await context.record({ type: 'warned', subject: node, what: `it gets other packages than planned; new: ${added}`, next: '' });
      else
        throw new Pause('plan.moved', {
          what: `${node} would now get other packages than planned`,
          seen: `new: ${added}`,
          next: 'proxroll cancel, then start again to plan with the packages as they are now',
        });
    }
    const again = toReinstall(unfinished, set);
    // Packages that are already installed are not reinstalled.
    const chosen = again.length === 0 ? set.chosen : set.chosen?.filter((word) => setFingerprint(now).split(' ').includes(word));
    await startJob(on, upgradeUnit(run), toldArgv(distUpgradeArgv('everything', chosen, again)));
    if (repair === 'over') await forgetRepair(node, context);
  },
  satisfied: async (step, remembered, context) => {
    const on = at(context, step.node);
    const unit = upgradeUnit(context.state().run);
    const isOver = isThrough(on, unit, context);
    const afterwards = () => {
      forgetPackages(on);
      onEnd?.(context);
    };
    if (isOver) afterwards();
    const state = await followJob(on, unit, context, (doing) =>
      tellDoing(step.id, doing.count === undefined ? doing : { of: Math.max(step.set.changes.length, doing.count), ...doing }, context),
    );
    switch (state.kind) {
      case 'working':
        return stillAtWork(unit, step.node, await longAtWork(step, context));
      case 'absent': {
        // It never started, or the node was rebooted meanwhile: the installed versions tell.
        const repair = await repairOf(step.node, context);
        if (typeof repair === 'object') return repair;
        const found = await verdict(step, remembered, context, repair === 'over' ? 'repaired' : 'absent');
        if (found.yes && repair === 'over') await forgetRepair(step.node, context);
        return found;
      }
      case 'succeeded': {
        if (!isOver) afterwards();
        await keepLog(step.node, unit, context, 'upgrade');
        const found = await verdict(step, remembered, context, 'succeeded');
        await dropJob(on, unit, 'succeeded');
        return found;
      }
      case 'failed': {
        await keepLog(step.node, unit, context, 'upgrade');
        if (await acceptHookFailure(step.node, state.log, (installed) => isApplied(step.set, installed), context)) {
          if (!isOver) afterwards();
          const found = await verdict(step, remembered, context, 'succeeded');
          await dropJob(on, unit, 'failed');
          return found;
        }
        await dropJob(on, unit, 'failed');
        if (state.failure.kind === 'locked') return lockedOut('dpkg', step.node, state.failure.by);
        if (state.killed && remembered.whole && context.site.config.repair_dpkg !== 'never')
          return {
            yes: false,
            seen: `the upgrade of ${step.node} was killed: ${state.cause}`,
            next: afterInterruption(step.node),
            again: true,
          };
        const fix = findFailedHook(state.log) === undefined ? repairCommands('') : `${hookFix}; ${repairCommands('')}`;
        throw new Pause('upgrade.failed', {
          what: `apt-get dist-upgrade failed on ${step.node}`,
          seen: state.cause,
          next: `on ${step.node}: ${fix}; the full log is in the run's folder (${logName('upgrade', step.node)}); then: proxroll resume`,
        });
      }
      default:
        return state satisfies never;
    }
  },
  late: ({ node }, seen, next = `make ${node} answer again, at its console if need be, then`) => ({
    code: 'upgrade.deadline',
    reason: { what: `the upgrade of ${node} has not ended in time`, seen, next: `${next}: proxroll resume` },
  }),
});

interface BeforeIt {
  readonly job: JobState;
  readonly repair: Awaited<ReturnType<typeof repairOf>>;
  readonly bootId: Reading<string>;
  readonly audit: Reading<string>;
  readonly pending: Reading<PackageSet>;
}

const justBefore = new JustAsked<BeforeIt>();

async function nowOn({ node, set }: Upgrading, context: Context): Promise<BeforeIt> {
  const on = at(context, node);
  const [job, repair, told, pending] = await Promise.all([
    jobState(on, upgradeUnit(context.state().run)),
    repairOf(node, context),
    askNamed(on, { bootId: bootIdQuery, audit: auditQuery }),
    pendingNow(set, on),
  ]);
  return { job, repair, ...told, pending };
}

async function pendingNow({ chosen }: PackageSet, on: At): Promise<Reading<PackageSet>> {
  if (chosen === undefined) return (await askPackages(on)).pending;
  return (await askNamed(on, { pending: chosenSimulationQuery(chosen) })).pending;
}

/** Some packages take minutes, such as a kernel with its modules. */
const longMs = 10 * 60_000;

/** @returns the script that dpkg has been waiting for all this time; it is never killed */
async function longAtWork({ id, node }: Upgrading, context: Context): Promise<string | undefined> {
  if (underWayMs({ id }, context) < longMs) return undefined;
  const { scripts } = await askNamed(at(context, node), { scripts: packageScriptsQuery });
  const [longest] = valueOr(scripts, []);
  return longest === undefined ? undefined : `${longest.name} has been running on ${node} for ${durationText(longest.forMs)}`;
}

function afterInterruption(node: string): string {
  return `find out why, and on ${node}: ${repairCommands('')}; then`;
}

/** Done if no package is unfinished and all have the planned versions or newer ones. */
async function verdict(
  step: Upgrading,
  remembered: BeforeUpgrade,
  context: Context,
  unit: 'absent' | 'repaired' | 'succeeded',
): Promise<Satisfaction> {
  const { node, set } = step;
  const { audit, installed, kept } = await askNamed(at(context, node), {
    audit: auditQuery,
    installed: installedQuery,
    kept: keptConffilesQuery,
  });
  if (!audit.known) return { yes: false, seen: audit.why };
  if (!installed.known) return { yes: false, seen: installed.why };
  if (auditedMeanwhile(audit.value)) return lockedMeanwhile('dpkg', node, `somebody who is at ${auditedPackages(audit.value).join(', ')}`);
  const missing = set.changes.filter((change) => isOutstanding(change, installed.value));
  if (audit.value === '' && missing.length === 0) {
    await tellKept(node, remembered, kept, context);
    return { yes: true, detail: counted(set.changes.length, 'package') };
  }
  const seen = audit.value === '' ? missingText(missing, installed.value) : auditInWords(audit.value);
  if (unit !== 'succeeded' && audit.value === '')
    demandSameBoot(
      node,
      remembered.bootId,
      await ask(at(context, node), bootIdQuery),
      `${missing.length} of ${counted(set.changes.length, 'package')} not installed`,
    );
  if (unit !== 'succeeded' && audit.value !== '' && mayRepair(step, remembered, audit.value, context.site.config.repair_dpkg)) {
    const half = packagesHalfDone(audit.value).join(', ') || 'its triggers';
    return {
      yes: false,
      seen: `dpkg on ${node} was interrupted at ${half}${unit === 'repaired' ? ', which is left to apt' : ''}`,
      next: afterInterruption(node),
      again: true,
    };
  }
  // If nothing of the set is installed, the upgrade never began, and unfinished packages are reported by `run`.
  if (unit !== 'succeeded' && (audit.value === '' || missing.length === set.changes.length)) return { yes: false, seen, again: true };
  const held = await heldOf(missing, node, context);
  throw new Pause('upgrade.incomplete', {
    what: unit !== 'succeeded' ? `the upgrade of ${node} was cut short` : `the upgrade of ${node} ended, but not with what was planned`,
    seen,
    next: `on ${node}: ${held.length === 0 ? `${repairCommands(audit.value)}; apt-get dist-upgrade` : `${held.join(', ')} is on hold: apt-mark unhold, or proxroll cancel and plan anew`}; then: proxroll resume`,
  });
}

function isApplied({ changes, removals }: PackageSet, installed: InstalledVersions): boolean {
  return !changes.some((change) => isOutstanding(change, installed)) && removals.every((name) => installed[bareName(name)] === undefined);
}

function missingText(missing: readonly PackageChange[], installed: InstalledVersions): string {
  const told = missing
    .slice(0, 3)
    .map(({ name, to }) => `${name} is ${installed[bareName(name)] ?? 'not installed'}, not ${to}`)
    .join('; ');
  return missing.length > 3 ? `${told}; and ${missing.length - 3} more` : told;
}

/** Lists configuration files that were kept although the package has a new version. */
async function tellKept(node: string, { keptConffiles }: BeforeUpgrade, now: Reading<readonly string[]>, context: Context): Promise<void> {
  if (!now.known) return;
  const before = Array.isArray(keptConffiles) ? keptConffiles : now.value;
  const files = now.value.filter((file) => !before.includes(file)).map((file) => file.replace(/ [\d.]+$/, ''));
  if (files.length === 0) return;
  await context.record({
    type: 'warned',
    subject: node,
    what: `${counted(files.length, 'configuration file')} kept as it was, the new version is beside it: ${files.join(', ')}`,
    next: `compare them on ${node}, and remove what is not needed`,
  });
}

/** Guests that were stopped for the upgrade start with the node, some of them later. @throws Pause if it was rebooted meanwhile */
function demandSameBoot(node: string, bootedAs: string | undefined, bootId: string, missing: string): void {
  if (bootedAs === undefined || bootId === bootedAs) return;
  throw new Pause('upgrade.incomplete', {
    what: `${node} rebooted before its upgrade was over`,
    seen: `it runs from another boot, ${missing}`,
    next: `find out why ${node} went down, then: proxroll resume; guests that started with it leave it again before the upgrade goes on`,
  });
}

async function heldOf(missing: readonly PackageChange[], node: string, context: Context): Promise<readonly string[]> {
  const { holds } = await askNamed(at(context, node), { holds: holdsQuery });
  return holds.known ? missing.map((change) => bareName(change.name)).filter((name) => holds.value.includes(name)) : [];
}
