/** Remembers when each service or container of a host last started, and how often it has been restarted automatically. */

interface Start {
  readonly atMs: number;
  readonly restarts: number;
}

export class SimStartHistory {
  /** What has no entry has been running since the boot. */
  readonly #starts = new Map<string, Start>();
  /** What has crashed, and waits for its automatic restart. */
  readonly awaitingRestart = new Set<string>();
  /** What will go on crashing for as long as nothing changes. */
  readonly crashLoops = new Set<string>();
  /** These are called at each start that is no automatic restart. */
  readonly listeners: ((name: string) => void)[] = [];

  get(name: string): Start | undefined {
    return this.#starts.get(name);
  }

  /** A start by the boot, a package or a person resets the count, as it does in systemd and Docker. */
  recordStart(name: string, atMs: number): void {
    this.#starts.set(name, { atMs, restarts: 0 });
    this.awaitingRestart.delete(name);
    for (const listener of this.listeners) listener(name);
  }

  recordAutomaticRestart(name: string, atMs: number): void {
    this.#starts.set(name, { atMs, restarts: (this.#starts.get(name)?.restarts ?? 0) + 1 });
    this.awaitingRestart.delete(name);
  }
}
