/**
 * Handles control requests, which ask an active run to pause or stop. A request is stored in a file so that it survives a crash. The run
 * reads the file before each step, during each wait, and right before each disruption.
 */
import { omitUndefined } from '../../model/omit-undefined.ts';
import { toSingleLine } from '../../model/text/untrusted-text.ts';
import { PauseError } from '../../model/run/pause.ts';
import type { Step } from '../../model/plan/step.ts';
import type { StateStore } from '../../ports/store.ts';
import { cmd, rich } from '../../model/text/rich-text.ts';

const controlRequests = ['pause', 'pause-between', 'stop', 'cancel'] as const;

/**
 * The requests that a user can send to a run.
 *
 * - `pause`: pause after the current step.
 * - `pause-between`: pause once the machines that are being patched are finished.
 * - `stop`: at the next safe point, revert the temporary changes and end the run.
 * - `cancel`: revert and end immediately, for a run that is not being executed.
 */
export type ControlRequest = (typeof controlRequests)[number];

/**
 * The file has the request, the user, and the reason of a refusal, each with a line break. The service's invocation follows without one.
 */
const path = 'control';
const maxNameLength = 100;

/**
 * Stores a request for the run.
 *
 * @param by - The requesting user, if known.
 * @param invocation - systemd's id for the start of the service that is active, or the empty string.
 * @returns False if a pause was requested for a run that is already being cancelled.
 */
export async function sendControlRequest(store: StateStore, request: ControlRequest, by?: string, invocation = ''): Promise<boolean> {
  const pending = await readControlRequest(store);
  if (endsRun(pending) && !endsRun(request)) return false;
  if (pending !== 'cancel')
    await store.write(path, `${request}\n${by === undefined && invocation === '' ? '' : `${by ?? ''}\n`}${invocation}`);
  else if (invocation !== '') await store.write(path, `${await readCancellationLines(store)}${invocation}`);
  return true;
}

/** A cancellation that is under way keeps its user and its reason. */
async function readCancellationLines(store: StateStore): Promise<string> {
  const [, by = '', ...reason] = (await store.read(path))?.split('\n').slice(0, -1) ?? [];
  return ['cancel', by, ...reason, ''].join('\n');
}

/** Returns whether the stored request ends the run, and the start of the service to which it was sent, if any was active. */
export async function readAddressedRequest(
  store: StateStore,
): Promise<{ readonly endsRun: boolean; readonly invocation?: string } | undefined> {
  const text = await store.read(path);
  if (text === undefined) return undefined;
  const invocation = text.split('\n').slice(2).at(-1) ?? '';
  return { endsRun: endsRun(parseControlRequest(text)), ...(invocation === '' ? {} : { invocation }) };
}

/**
 * Stores a request to cancel a run that was not allowed to start. If this process dies while it ends the run, the next one reads the
 * reason, so that the run does not appear to have been cancelled by a user.
 */
export async function sendRefusal(store: StateStore, reason: string): Promise<void> {
  await store.write(path, `cancel\n${(await readPauseOrCancelRequestUser(store)) ?? ''}\n${reason}\n`);
}

export async function readRefusalReason(store: StateStore): Promise<string | undefined> {
  const reason = (await store.read(path))?.split('\n').slice(2, -1).join('\n');
  return reason === '' ? undefined : reason;
}

function endsRun(request: ControlRequest | 'nothing'): boolean {
  return request === 'stop' || request === 'cancel';
}

/** Returns `undefined` unless a user has asked to cancel the run. */
export async function readCancelRequest(store: StateStore): Promise<{ readonly by?: string } | undefined> {
  const { wish, ...requester } = (await readPendingPauseOrCancel(store)) ?? {};
  return wish === 'cancel' ? requester : undefined;
}

export async function readControlRequest(store: StateStore): Promise<ControlRequest | 'nothing'> {
  const text = await store.read(path);
  return text === undefined ? 'nothing' : parseControlRequest(text);
}

/** Unrecognised file content counts as `pause`, which is the safest interpretation. */
function parseControlRequest(text: string): ControlRequest {
  return controlRequests.find((request) => request === text.split('\n')[0]?.trim()) ?? 'pause';
}

export async function readPauseOrCancelRequestUser(store: StateStore): Promise<string | undefined> {
  return parseUserName((await store.read(path))?.split('\n')[1]);
}

/** Returns `undefined` unless a user has asked the run to pause or end. */
export async function readPendingPauseOrCancel(
  store: StateStore,
): Promise<{ readonly wish: 'pause' | 'cancel'; readonly by?: string } | undefined> {
  const request = await readControlRequest(store);
  return request === 'nothing'
    ? undefined
    : { wish: endsRun(request) ? 'cancel' : 'pause', ...omitUndefined({ by: await readPauseOrCancelRequestUser(store) }) };
}

export async function clearControlRequest(store: StateStore): Promise<void> {
  await store.remove(path);
}

/** The part of a run's context that reads requests. An active run sees `cancel` as `stop`. */
export interface ControlRequestReader {
  readonly readControlRequest: () => Promise<Exclude<ControlRequest, 'cancel'> | 'nothing'>;
}

/**
 * Ends the current work if a user has asked the run to pause or stop.
 *
 * @param position - Describes how far the run has got.
 * @throws PauseError or CancelRequestedError.
 */
export async function throwIfPauseOrCancelRequested(position: string, context: ControlRequestReader): Promise<void> {
  const request = await context.readControlRequest();
  if (request === 'pause') throw createUserRequestedPauseError(position);
  if (request === 'stop') throw new CancelRequestedError(`cancelled; ${position}`);
}

export async function isPauseOrCancelRequested(context: ControlRequestReader): Promise<boolean> {
  return ['pause', 'stop'].includes(await context.readControlRequest());
}

/**
 * Pauses the run before it starts on the next machine, if a user has asked for that.
 *
 * @throws PauseError if a user asked for a pause between two machines.
 */
export async function pauseBetweenMachinesIfRequested(next: string, context: ControlRequestReader): Promise<void> {
  if ((await context.readControlRequest()) === 'pause-between')
    throw createUserRequestedPauseError(`no machine is being patched; the next one is ${next}`);
}

/** Returns a context for work that undoes changes because the run is already pausing or ending, which no request can interrupt. */
export function ignoringControlRequests<C extends ControlRequestReader>(context: C): C {
  return { ...context, readControlRequest: () => Promise.resolve('nothing') };
}

/** Returns a context for work that restores service, which a user can pause but not cancel. */
export function ignoringCancellation<C extends ControlRequestReader>(context: C): C {
  return replacingRequest('stop', 'nothing', context);
}

/** Returns a context for work that must be finished before the run pauses. */
export function ignoringPause<C extends ControlRequestReader>(context: C): C {
  return replacingRequest('pause', 'nothing', context);
}

/** Returns a context for the time before a machine's turn, in which `pause --after-node` takes effect at once. */
export function betweenMachines<C extends ControlRequestReader>(context: C): C {
  return replacingRequest('pause-between', 'pause', context);
}

function replacingRequest<C extends ControlRequestReader>(from: ControlRequest, to: 'nothing' | 'pause', context: C): C {
  return {
    ...context,
    readControlRequest: async () => {
      const request = await context.readControlRequest();
      return request === from ? to : request;
    },
  };
}

export function parseUserName(line: string | undefined): string | undefined {
  const name = toSingleLine(line ?? '', maxNameLength);
  return name === '' ? undefined : name;
}

/**
 * Thrown if the proxroll process is stopped during a step. Background work that the step started keeps running, and the process that
 * resumes the run continues to monitor it.
 */
export class ProcessStoppedError extends Error {
  override readonly name = 'ProcessStoppedError';
  /**
   * Creates the error for a process that was stopped in the middle of a run.
   *
   * @param step - The step that was in progress. It is omitted if the process was waiting for a hook.
   */
  constructor(readonly step?: Step) {
    super(`stopped while ${step?.id ?? 'a hook'} was in progress`);
  }
}

/** A user asked to cancel the run. The code that catches this error reverts the temporary changes. */
export class CancelRequestedError extends Error {
  override readonly name = 'CancelRequestedError';
}

/**
 * Creates the pause that a user requested.
 *
 * @param evidence - Describes how far the run has got.
 */
export function createUserRequestedPauseError(evidence: string): PauseError {
  return new PauseError('asked', {
    headline: 'the run was asked to pause',
    evidence,
    advice: rich`continue with: ${cmd`proxroll resume`}`,
  });
}
