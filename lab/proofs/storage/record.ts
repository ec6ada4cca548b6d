/** Runs a sequence on real storage. */
import { MiB } from '../../../sim/world/spec.ts';
import type { VmHost } from '../../vm/host.ts';
import { RealThinPool, RealZfsPool, withRealPool, type RealPool } from './real-pool.ts';
import type { RecordedAnswer, SequenceRecording } from './recordings.ts';
import type { Sequence, SequenceStep } from './sequences.ts';
import { toArgv } from './setup.ts';

export function recordSequence(host: VmHost, { setup, steps }: Sequence): Promise<SequenceRecording> {
  return withRealPool(host, setup, async (pool) => {
    const { totalBytes, metadataPercent } = await pool.readUsage();
    const metadataPercents = [metadataPercent];
    const answers: RecordedAnswer[] = [];
    for (const step of steps) {
      // ZFS counts space only when it has written a transaction group.
      if (typeof step === 'string' && /^zfs (get|list -Hp -d1)/.test(step) && !steps.some(isMakeUnhealthy)) await pool.readUsage();
      if (typeof step === 'string') answers.push({ command: step, ...(await host.try(toArgv(step), { timeoutMs: 60_000 })) });
      else await perform(pool, step);
      if (typeof step === 'string' && step.startsWith('lvremove') && pool instanceof RealThinPool) await pool.waitForQueuedWrites();
      if (typeof step !== 'string' && step.kind === 'use-metadata') metadataPercents.push((await pool.readUsage()).metadataPercent);
    }
    return { totalBytes, metadataPercents, answers };
  });
}

function isMakeUnhealthy(step: SequenceStep): boolean {
  return typeof step !== 'string' && step.kind === 'make-unhealthy';
}

async function perform(pool: RealPool, step: Exclude<SequenceStep, string>): Promise<void> {
  const volume = pool.setup.volumes[0]?.name ?? '';
  if (step.kind === 'use') return pool.useTo(step.percent, step.keepsWriting);
  if (step.kind === 'make-unhealthy') return pool.makeUnhealthy();
  if (step.kind === 'use-metadata' && pool instanceof RealThinPool) return pool.useMetadataTo(step.percent);
  if (step.kind === 'add' && pool instanceof RealZfsPool) return pool.add(volume, step.addition, step.name);
  if (step.kind !== 'write' || !(await pool[step.replaces === true ? 'overwrite' : 'append'](volume, step.mib * MiB)))
    throw new Error(`the step ${JSON.stringify(step)} has failed on ${pool.setup.type}`);
}
