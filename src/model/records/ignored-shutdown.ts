/** Watches a guest that a run has left stopped, or that may still obey that run's shutdown. Nothing starts it again. */
import { z } from 'zod';
import { getGuestCliTool, type GuestFacts } from '../guests/guest.ts';
import { faultSchema } from './turn-facts.ts';
import type { AdviceStep } from '../text/advice-steps.ts';

export const ignoredShutdownSchema = z.object({
  atMs: z.number(),
  /** It is set once the guest has been found stopped. */
  outage: faultSchema.optional(),
});
type IgnoredShutdown = Readonly<z.infer<typeof ignoredShutdownSchema>>;

/** A guest that still runs after this long is not going to obey. */
const maxShutdownMs = 24 * 60 * 60_000;

export function reviewIgnoredShutdown(
  shutdown: IgnoredShutdown,
  { status, node, kind, vmid }: GuestFacts,
  nowMs: number,
): IgnoredShutdown | undefined {
  if (!status.known) return shutdown;
  if (status.value.kind === 'running')
    return shutdown.outage === undefined && Math.abs(nowMs - shutdown.atMs) < maxShutdownMs ? shutdown : undefined;
  if (status.value.kind !== 'stopped' || shutdown.outage !== undefined) return shutdown;
  const cause = 'it is stopped: a run asked it to shut down, and it did so only after that run had stopped waiting';
  const advice = [{ text: `start it, on ${node}`, command: `${getGuestCliTool(kind)} start ${vmid}` }, adviseStayingOff(vmid)];
  return { ...shutdown, outage: { cause, advice, sinceMs: nowMs } };
}

export function adviseStayingOff(vmid: number): AdviceStep {
  return { text: 'if it is meant to stay off', command: `proxroll updates ${vmid} --accept` };
}
