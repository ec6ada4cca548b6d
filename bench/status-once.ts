/** What `proxroll status` reads of the runs on disk, in a process of its own, for its time and memory: `node status-once.mjs FOLDER`. */
import { createFileStore } from '../src/adapters/files/file-store.ts';
import { formatRunStatus } from '../src/report/status/status.ts';
import { readEarlierRuns, readLatestAndUnfinishedRuns } from '../src/engine/journal/stored-runs.ts';

const store = createFileStore(process.argv[2] ?? '');
const newest = (await readLatestAndUnfinishedRuns(store)).at(-1);
if (newest?.readable !== true) throw new Error('there is no run to tell of');
const { state } = newest;
const earlier = state.phase === 'running' ? await readEarlierRuns(store, state.run) : [];
process.stdout.write(formatRunStatus(state, state.lastAtMs, { width: 100, colour: false }, earlier));
