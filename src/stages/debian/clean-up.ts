/** Removes packages that are no longer needed. It is simulated first, and they are removed by name, so that nothing else can go with them. */
import { removalQuery, unusedQuery } from '../../clients/apt-simulation.ts';
import { autocleanCommand, removeArgv } from '../../clients/apt.ts';
import { CommandFailed, mustRun, type At } from '../../clients/at.ts';
import { auditedMeanwhile, auditedPackages, auditInWords, auditQuery, installedQuery, ownersOf } from '../../clients/dpkg.ts';
import { servicesQuery } from '../../clients/inside.ts';
import { kernelFactsFrom, readKernels, selectedKernels } from '../../clients/kernel.ts';
import { programsQuery } from '../../clients/processes.ts';
import { ask, askNamed } from '../../clients/query.ts';
import { cleanUnit } from '../../clients/unit-names.ts';
import { unattendedProgram } from '../../clients/unattended.ts';
import type { Config } from '../../config/schema.ts';
import { counted } from '../../model/amounts.ts';
import { bareName } from '../../model/packages.ts';
import { Pause } from '../../model/pause.ts';
import { at, type Context, type Handler, type Satisfaction } from '../../run/context.ts';
import { valueOf } from '../../run/errors-that-pass.ts';
import { acceptHookFailure } from './apt-outcome.ts';
import { isKernelPackage, planCleanUp, removesExactly, type KernelInventory, type RetentionInput } from './kernel-retention.ts';
import { dropJob, jobState, lockedOut, startJob } from './unit-job.ts';

/** Written to the journal first: exactly these are removed, and no package that becomes unused later. */
interface Unused {
  readonly [key: string]: readonly string[];
  readonly removes: readonly string[];
  readonly keeps: readonly string[];
}

type What = Config['clean_up'];
type Where = 'node' | 'machine';

export const cleanUpOn = <S extends { readonly node: string; readonly kernelBefore?: string }>(
  where: Where,
  whatOf: (step: S, context: Context) => What,
): Handler<S, Unused> => ({
  remember: async (step, context) => {
    const on = at(context, step.node);
    const what = whatOf(step, context);
    const unneeded =
      what === 'none' || what === 'autoclean' ? { removes: [], keeps: [] } : await unneededOn(on, where, what, step.kernelBefore);
    if (context.site.config.unattended_upgrades === 'leave') return unneeded;
    const unwanted = await ask(on, ownersOf([unattendedProgram]));
    const all = [...unneeded.removes, ...unwanted];
    if (unwanted.length === 0 || removesExactly(await ask(on, removalQuery(all)), all)) return { ...unneeded, removes: all };
    return { ...unneeded, keeps: [...unneeded.keeps, ...unwanted] };
  },
  run: async (step, { removes }, context) => {
    const { node } = step;
    const on = at(context, node);
    const unit = cleanUnit(context.state().run);
    if ((await jobState(on, unit)).kind === 'working') return;
    if (whatOf(step, context).startsWith('auto')) await dropArchives(node, context);
    if (removes.length > 0) await startJob(on, unit, removeArgv(removes));
  },
  satisfied: async ({ node }, { removes, keeps }, context) => {
    const on = at(context, node);
    const unit = cleanUnit(context.state().run);
    const state = await jobState(on, unit);
    switch (state.kind) {
      case 'working':
        return { yes: false, seen: `${unit} runs on ${node}` };
      case 'failed': {
        const isDone = await acceptHookFailure(
          node,
          state.log,
          (installed) => removes.every((name) => installed[bareName(name)] === undefined),
          context,
        );
        await dropJob(on, unit, 'failed');
        if (isDone) return gone(node, removes, keeps, where, context);
        if (state.failure.kind === 'locked') return lockedOut('dpkg', node, state.failure.by);
        throw failed(node, state.cause, where);
      }
      case 'succeeded':
      case 'absent': {
        const found = await gone(node, removes, keeps, where, context);
        if (state.kind === 'succeeded') await dropJob(on, unit, 'succeeded');
        return found;
      }
      default:
        return state satisfies never;
    }
  },
  late: ({ node }, seen) => failed(node, seen, where),
});

async function unneededOn(on: At, where: Where, scope: RetentionInput['scope'], kernelBefore: string | undefined): Promise<Unused> {
  const { removals } = await ask(on, unusedQuery());
  const kernels = removals.some(isKernelPackage) ? await readInventory(on, where) : undefined;
  const packagesInUse = scope === 'kernels' ? [] : await inUse(on);
  const { removes, keeps } = await planCleanUp(
    removals,
    { scope, kernels, kernelBefore, packagesInUse },
    { autoremove: (kept) => ask(on, unusedQuery(kept)), remove: (names) => ask(on, removalQuery(names)) },
  );
  return { removes, keeps };
}

/** @returns `undefined` if a fact is unknown, as in a container, which has no kernel of its own. */
async function readInventory(on: At, where: Where): Promise<KernelInventory | undefined> {
  const readings = await readKernels(on, where);
  const [facts, selected] = [kernelFactsFrom(readings), selectedKernels(readings)];
  return facts.known && selected.known ? { ...facts.value, selected: selected.value } : undefined;
}

/** A lock or a full disk does not stop the run: the archives are removed another time. */
async function dropArchives(node: string, context: Context): Promise<void> {
  try {
    await mustRun(at(context, node), autocleanCommand());
  } catch (error) {
    if (!(error instanceof CommandFailed)) throw error;
    await context.record({ type: 'warned', subject: node, what: `earlier downloads were left where they are: ${error.message}`, next: '' });
  }
}

async function gone(
  node: string,
  removes: readonly string[],
  keeps: readonly string[],
  where: Where,
  context: Context,
): Promise<Satisfaction> {
  const { audit, installed } = await askNamed(at(context, node), { audit: auditQuery, installed: installedQuery });
  if (!audit.known) return { yes: false, seen: audit.why };
  if (!installed.known) return { yes: false, seen: installed.why };
  const left = removes.filter((name) => installed.value[name.replace(/:.*/s, '')] !== undefined);
  if (left.length > 0) return { yes: false, seen: `still installed: ${left.join(', ')}`, again: true };
  if (removes.length > 0 && auditedMeanwhile(audit.value))
    return { yes: false, seen: `dpkg on ${node} is locked by somebody who is at ${auditedPackages(audit.value).join(', ')}` };
  if (removes.length > 0 && audit.value !== '') throw failed(node, auditInWords(audit.value), where);
  const kept = keeps.length === 0 ? [] : [`kept ${keeps.join(', ')}`];
  const detail = [...(removes.length === 0 ? [] : [`${counted(removes.length, 'package')} removed: ${removes.join(', ')}`]), ...kept].join(
    '; ',
  );
  return detail === '' ? { yes: true } : { yes: true, detail };
}

function failed(node: string, seen: string, where: Where): Pause {
  const byHand = 'dpkg --audit; apt-get autoremove';
  return new Pause('clean-up.failed', {
    what: `${node} is patched, but packages that it no longer needs could not be removed`,
    seen,
    next:
      where === 'node'
        ? `on ${node}: ${byHand}; then: proxroll resume; or set clean_up: none`
        : `in it: ${byHand}; or set guests: { clean_up: none }`,
  });
}

/** Packages with a program or a service that runs: of a unit that somebody has written, no package says what it needs. */
async function inUse(on: At): Promise<readonly string[]> {
  const { programs, services } = await askNamed(on, { programs: programsQuery, services: servicesQuery });
  const files = valueOf(programs).flatMap((path) => (path.startsWith('/usr/') ? [path, path.slice('/usr'.length)] : [path]));
  const units = valueOf(services).map((name) => name.replace(/@.*(?=\.)/s, '@'));
  return ask(
    on,
    ownersOf([...files, ...units.flatMap((name) => [`*/systemd/system/${name}`, `/etc/init.d/${name.replace(/\.service$/, '')}`])]),
  );
}
