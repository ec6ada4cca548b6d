/** Checks the promises of hooks against what the simulated programs really saw. */
import type { WorldEvent } from '../world/events.ts';
import { foldTagCase, listGuestKeys } from './configuration.ts';
import { type RunHistory } from './history.ts';

type Environment = Extract<WorldEvent, { type: 'hook.started' }>['environment'];

function formatPair({ PROXROLL_HOOK: hook, PROXROLL_KIND: kind, PROXROLL_VMID: vmid, PROXROLL_NAME: name }: Environment): string {
  return `hook ${hook ?? ''} for ${kind ?? ''} ${vmid ?? name ?? ''}`.trim();
}

/** The hooks of a whole run have neither a VMID nor a name. */
function namesAfterHook(line: string, { PROXROLL_HOOK: hook = '', PROXROLL_VMID: vmid, PROXROLL_NAME: name }: Environment): boolean {
  const subject = vmid ?? name;
  return line.startsWith(`hook ${hook} after `) && (subject === undefined || line.includes(` ${subject} `));
}

/** When a run has ended, every "before" command that started must have been followed by its "after" command, or be reported as due. */
export function checkAfterHooksRan({ facts, journal, config }: RunHistory): string | undefined {
  const end = journal.filter(({ event }) => event.type === 'run.finished' || event.type === 'run.abandoned').at(-1);
  if (end === undefined) return undefined;
  const reported = journal.flatMap(({ event }) =>
    event.type === 'run.finished' ? event.left : event.type === 'run.abandoned' ? event.outstanding : [],
  );
  const open = new Map<string, Environment>();
  for (const { event } of facts.slice(0, end.at)) {
    if (event.type !== 'hook.started') continue;
    const { PROXROLL_HOOK: hook = '', PROXROLL_PHASE: phase } = event.environment;
    if (phase === 'after') open.delete(formatPair(event.environment));
    else if (config.hooks[hook]?.after !== undefined) open.set(formatPair(event.environment), event.environment);
  }
  const [pair] = [...open].find(([, environment]) => !reported.some((line) => namesAfterHook(String(line), environment))) ?? [];
  return pair === undefined ? undefined : `the "before" command of ${pair} started, but its "after" command never did`;
}

/** A node is only asked to reboot, and a guest is only shut down by the run, while their "before" commands have succeeded. */
export function checkBeforeHooksRan({ facts, journal, config, world }: RunHistory): string | undefined {
  // The hooks may have been removed from the configuration since.
  if (journal.some(({ event }) => event.type === 'run.resumed' && event.settings?.some((line) => line.startsWith('hooks')) === false))
    return undefined;
  const hooks = Object.entries(config.hooks).filter(([, { before }]) => before !== undefined);
  if (hooks.length === 0) return undefined;
  const isPrepared = (at: number, pair: string): boolean => {
    const last = facts
      .slice(0, at)
      .flatMap(({ event }) => (event.type === 'hook.started' || event.type === 'hook.ended' ? [event] : []))
      .filter(({ environment }) => formatPair(environment) === pair)
      .at(-1);
    return last?.type === 'hook.ended' && last.succeeded && last.environment['PROXROLL_PHASE'] === 'before';
  };
  for (const { at, event } of journal)
    for (const [name, { for: scope, only }] of hooks) {
      const isSelected = (keys: readonly string[]) => only?.some((target) => keys.includes(foldTagCase(`${target}`))) ?? true;
      if (scope === 'nodes' && event.type === 'step.started') {
        const [, node] = /^pve\/([^/]+)\/(upgrade|reboot)$/.exec(event.step) ?? [];
        if (node !== undefined && isSelected([node]) && !isPrepared(at, `hook ${name} for node ${node}`))
          return `${event.step} started without the consent of hook ${name}`;
      }
      if (scope !== 'guests' || event.type !== 'guest.leaving' || !/^(shutdown|halt|restart-migration)$/.test(event.how)) continue;
      if (isSelected(listGuestKeys(event.vmid, world).flat()) && !isPrepared(at, `hook ${name} for guest ${event.vmid}`))
        return `${event.title} was stopped without the consent of hook ${name}`;
    }
  return undefined;
}
