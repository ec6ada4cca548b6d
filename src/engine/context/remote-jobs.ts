/** Watches background jobs on other hosts, so that a wait can poll as soon as a job ends. */

/** The remote background jobs that are being watched. Each key is the host name and the job name, separated by a space. */
export type RemoteJobWatcherMap = Map<string, CompletionWatch>;

export interface RemoteJobWaitContext {
  readonly watches: RemoteJobWatcherMap;
}

/**
 * The result of waiting for a remote job. `not-yet` means that the wait timed out. `cannot` means that the host does not support waiting
 * for the job, so the wait is not tried again.
 */
export type RemoteJobWaitResult = 'ended' | 'not-yet' | 'cannot';

interface CompletionWatch {
  readonly host: string;
  /** Resolves when the remote job ends. The promise never rejects. */
  readonly end: Promise<void>;
  /** `ended` becomes `reported` once the end of the job has woken up a sleep, so that later sleeps are not cut short as well. */
  state: 'pending' | 'ended' | 'reported';
}

/** Each watch occupies one of the host's eight SSH sessions, and queries need some of them too. */
const maxWatchesPerHost = 4;

/**
 * Starts watching a background job on a host, so that a polling loop can wake up as soon as the job ends. If the host does not support
 * this, the loop polls at its normal interval.
 *
 * @param wait - Blocks until the job ends or a timeout expires. It is not called while an earlier call is pending, and it must not reject.
 */
export function watchRemoteJob(host: string, what: string, wait: () => Promise<RemoteJobWaitResult>, context: RemoteJobWaitContext): void {
  const { watches } = context;
  const key = `${host} ${what}`;
  const existing = watches.get(key);
  if (existing !== undefined && existing.state !== 'reported') return;
  if ([...watches.values()].filter((watch) => watch.host === host && watch.state !== 'reported').length >= maxWatchesPerHost) return;
  const end = new Promise<void>((resolve) => {
    void wait().then((result) => {
      if (result === 'ended') {
        one.state = 'ended';
        resolve();
      }
      if (result === 'not-yet') watches.delete(key);
    });
  });
  const one: CompletionWatch = { host, end, state: 'pending' };
  watches.set(key, one);
}

/**
 * Returns true if the host has reported completion. The watch is then removed, so that a caller whose follow-up query fails does not retry
 * in a tight loop.
 */
export function checkAndClearRemoteJobFinished(host: string, what: string, context: RemoteJobWaitContext): boolean {
  const state = context.watches.get(`${host} ${what}`)?.state;
  if (state !== 'ended' && state !== 'reported') return false;
  stopWatchingRemoteJob(host, what, context);
  return true;
}

export function stopWatchingRemoteJob(host: string, what: string, context: RemoteJobWaitContext): void {
  context.watches.delete(`${host} ${what}`);
}

/**
 * Calls `onEnd` when a watched job ends. Each end is reported only once.
 *
 * @param host - If given, only the jobs on this host count.
 */
export function onRemoteJobEnd(onEnd: () => void, context: RemoteJobWaitContext, host: string | undefined): void {
  for (const watch of context.watches.values())
    if (watch.state !== 'reported' && (host ?? watch.host) === watch.host)
      void watch.end.then(() => {
        watch.state = 'reported';
        onEnd();
      });
}
