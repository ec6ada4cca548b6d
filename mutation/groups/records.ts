/** The files that decide when a problem ends, and so when a copy loses its protection. */
import type { AreaGroup } from './group.ts';

export const recordsGroup: AreaGroup = {
  name: 'records',
  sources: [
    'src/model/copies/held-copies.ts',
    'src/model/copies/decide-copies.ts',
    'src/model/records/ignored-shutdown.ts',
    'src/engine/records/match-cluster.ts',
    'src/engine/start-and-resume/begin-journal.ts',
    'src/inventory/problems/review-problems.ts',
    'src/inventory/problems/inspect-damage.ts',
  ],
};
