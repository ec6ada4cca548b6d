/** Reads the stored runs as `proxroll status` does, in a separate process so that it can be measured. The argument is the state folder. */
import { createFileStateStore } from '../src/adapters/files/file-store.ts';
import { formatRunStatus } from '../src/report/status/status.ts';
import { readEarlierRuns, readLatestAndUnfinishedRuns } from '../src/engine/stored-runs/stored-runs.ts';

const store = createFileStateStore(process.argv[2] ?? '');
const newest = (await readLatestAndUnfinishedRuns(store)).at(-1);
if (newest?.readable !== true) throw new Error('the state folder contains no readable run');
const { state } = newest;
const earlier = state.phase === 'running' ? await readEarlierRuns(store, state.run) : [];
process.stdout.write(formatRunStatus(state, state.lastAtMs, { width: 100, colour: false }, earlier));
