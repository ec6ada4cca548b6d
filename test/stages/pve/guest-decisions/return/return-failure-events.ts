/** Journal events for the tests of guests that fail to return to pve1. */
import type { GuestOperation } from '../../../../../src/model/run/event.ts';
import type { PauseCode } from '../../../../../src/model/run/pause.ts';
import { operated } from '../rounds.ts';
import type { PastEvent } from '../situations.ts';

/** An operation that failed five minutes ago, possibly because of pve1. */
export function failedOnTarget(vmid: number, how: GuestOperation = 'live-migration'): readonly PastEvent[] {
  return operated(5, how, how === 'start' ? 'pve1' : 'pve2>pve1', {}, vmid).map(([ago, event]) => [
    ago,
    event.type === 'guest.stays' ? { ...event, isTargetSuspect: true } : event,
  ]);
}

export function resumedFrom(code: PauseCode, ago = 2, acceptedId?: string): readonly PastEvent[] {
  const accepted = acceptedId === undefined ? {} : { accepted: [{ id: acceptedId, subject: 'pve1', headline: '', atMs: 0 }] };
  return [
    [ago + 1, { type: 'run.paused', code, headline: '', evidence: '', advice: '' }],
    [ago, { type: 'run.resumed', node: 'pve1', bootId: 'b1', version: '0.5.0', ...accepted }],
  ];
}
