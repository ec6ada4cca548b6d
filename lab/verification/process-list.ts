/** This file watches the processes of all hosts at once. The lab's process namespace contains theirs, so its `/proc` shows all of them. */
import { readdir, readFile } from 'node:fs/promises';
import { setTimeout as delay } from 'node:timers/promises';

export interface ProcessWatcher {
  /** The number of times that the process list has been read. */
  readonly looks: number;
  /** Every command line that was seen, as `ps` would show it. */
  readonly seen: ReadonlySet<string>;
  stop(): Promise<void>;
}

const pollIntervalMs = 50;

/** Polls the process list until `stop` is called. */
export function watchProcesses(): ProcessWatcher {
  const seen = new Set<string>();
  const over = new AbortController();
  let sampleCount = 0;
  const work = (async () => {
    while (!over.signal.aborted) {
      for (const pid of await readdir('/proc')) {
        if (!/^\d+$/.test(pid)) continue;
        // The process may have exited in the meantime.
        const words = await readFile(`/proc/${pid}/cmdline`, 'utf8').catch(() => '');
        if (words !== '') seen.add(words.replaceAll('\0', ' ').trim());
      }
      sampleCount++;
      await delay(pollIntervalMs);
    }
  })();
  return {
    get looks() {
      return sampleCount;
    },
    seen,
    stop: () => {
      over.abort();
      return work;
    },
  };
}
