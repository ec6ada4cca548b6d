/** This file watches the processes of all hosts at once. The lab's process namespace contains theirs, so its `/proc` shows all of them. */
import { readdirSync, readFileSync } from 'node:fs';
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
      for (const pid of readdirSync('/proc')) {
        if (!/^\d+$/.test(pid)) continue;
        const words = readCommandLine(pid);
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

/** Reads synchronously, because thousands of asynchronous reads per second would keep a core busy. */
function readCommandLine(pid: string): string {
  try {
    return readFileSync(`/proc/${pid}/cmdline`, 'utf8');
  } catch {
    // The process has exited in the meantime.
    return '';
  }
}
