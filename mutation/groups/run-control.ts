/** The files that decide when a scheduled run starts, what its steps know about the cluster, and how it ends early. */
import type { AreaGroup } from './group.ts';

export const runControlGroup: AreaGroup = {
  name: 'run-control',
  sources: [
    'src/engine/schedules/take-turns.ts',
    'src/engine/schedules/update-queue.ts',
    'src/engine/schedules/retries.ts',
    'src/engine/schedules/paused-approval.ts',
    'src/engine/run-spec/retry-scope.ts',
    'src/engine/schedules/unfinished-runs.ts',
    'src/engine/context/run-context.ts',
    'src/engine/cancel-and-postpone/abandon-run.ts',
  ],
};
