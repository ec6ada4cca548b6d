/** What a person asks of a running run. It is a file, so that it survives the death of the process; the run reads it before each step. */
import { omitUndefined } from '../../model/omit-undefined.ts';
import { toSingleLine } from '../../model/text/untrusted-text.ts';
import { PauseError } from '../../model/run/pause.ts';
import type { Step } from '../../model/plan/step.ts';
import type { StateStore } from '../../ports/store.ts';

const controlRequests = ['pause', 'pause-between', 'stop', 'cancel'] as const;

/**
 * `pause`: after the current step. `pause-between`: once the turn of the present machines is over. `stop`: at the next safe point, undo the
 * temporary changes and end. `cancel`: the same at once, for a run that does not go on.
 */
export type ControlRequest = (typeof controlRequests)[number];

const path = 'control';
const maxNameLength = 100;

/** @param by who wishes it, if known @returns false for a run that is being cancelled: it does not pause any more */
export async function sendControlRequest(store: StateStore, wish: ControlRequest, by?: string): Promise<boolean> {
  const before = await readControlRequest(store);
  if (endsRun(before) && !endsRun(wish)) return false;
  if (before !== 'cancel') await store.write(path, `${wish}\n${by === undefined ? '' : `${by}\n`}`);
  return true;
}

function endsRun(wish: ControlRequest | 'nothing'): boolean {
  return wish === 'stop' || wish === 'cancel';
}

/** Nothing unless somebody has asked to cancel the run. */
export async function readCancelRequest(store: StateStore): Promise<{ readonly by?: string } | undefined> {
  const { wish, ...who } = (await readPendingPauseOrCancel(store)) ?? {};
  return wish === 'cancel' ? who : undefined;
}

/** A file with any other text counts as the more careful `pause`. */
export async function readControlRequest(store: StateStore): Promise<ControlRequest | 'nothing'> {
  const text = await store.read(path);
  if (text === undefined) return 'nothing';
  return controlRequests.find((wish) => wish === text.split('\n')[0]?.trim()) ?? 'pause';
}

export async function readControlRequester(store: StateStore): Promise<string | undefined> {
  return parseUserName((await store.read(path))?.split('\n')[1]);
}

/** Nothing unless somebody has asked the run to pause or to end. */
export async function readPendingPauseOrCancel(
  store: StateStore,
): Promise<{ readonly wish: 'pause' | 'cancel'; readonly by?: string } | undefined> {
  const wish = await readControlRequest(store);
  return wish === 'nothing'
    ? undefined
    : { wish: endsRun(wish) ? 'cancel' : 'pause', ...omitUndefined({ by: await readControlRequester(store) }) };
}

export async function clearControlRequest(store: StateStore): Promise<void> {
  await store.remove(path);
}

/** Before the turn of a machine begins. @throws PauseError when a person asked for one between two machines */
export async function pauseBetweenTurnsIfRequested(
  next: string,
  { readControlRequest: read }: { readonly readControlRequest: () => Promise<ControlRequest | 'nothing'> },
): Promise<void> {
  if ((await read()) === 'pause-between') throw createRequestedPause(`no machine is in the middle of its turn; the next one is ${next}`);
}

const callerPath = 'asked-by';

/** Left by a command for the service that it starts. */
export async function saveRequestingUser(store: StateStore, by: string | undefined): Promise<void> {
  if (by === undefined) await store.remove(callerPath);
  else await store.write(callerPath, `${by}\n`);
}

/** It is gone afterwards: the next start of the service may be somebody else's. */
export async function consumeRequestingUser(store: StateStore): Promise<string | undefined> {
  const by = parseUserName(await store.read(callerPath));
  await store.remove(callerPath);
  return by;
}

function parseUserName(line: string | undefined): string | undefined {
  const name = toSingleLine(line ?? '', maxNameLength);
  return name === '' ? undefined : name;
}

/** This process was stopped while a step was in flight. What the step started goes on; a later process follows it. */
export class ProcessStoppedError extends Error {
  override readonly name = 'StopAsked';
  constructor(readonly step: Step) {
    super(`stopped while ${step.id} was in flight`);
  }
}

/** A person asked the run to stop: the catcher undoes its temporary changes. */
export class CancelRequestedError extends Error {
  override readonly name = 'StopWished';
}

/** A person asked the run to pause. @param seen where it is */
export function createRequestedPause(seen: string): PauseError {
  return new PauseError('asked', { what: 'the run was asked to pause', seen, next: 'continue with: proxroll resume' });
}
