/** The event log records what happened to the hosts and when. The proofs use it as evidence. */

export type LabEvent =
  | { readonly type: 'powered-on'; readonly host: string }
  | { readonly type: 'booted'; readonly host: string; readonly bootId: string; readonly kernel: string }
  | { readonly type: 'went-down'; readonly host: string; readonly how: 'reboot' | 'power-off' | 'cut-short' }
  /** The complete membership as corosync on this host sees it, reported after each change. */
  | { readonly type: 'quorum'; readonly host: string; readonly quorate: boolean; readonly members: readonly number[] };

export type TimestampedLabEvent = LabEvent & { readonly atMs: number };

export class LabEventLog {
  readonly entries: TimestampedLabEvent[] = [];
  readonly #listeners: ((entry: TimestampedLabEvent) => void)[] = [];

  listen(listener: (entry: TimestampedLabEvent) => void): void {
    this.#listeners.push(listener);
  }

  add(event: LabEvent): void {
    const entry = { ...event, atMs: Date.now() };
    this.entries.push(entry);
    for (const listener of this.#listeners) listener(entry);
  }

  boots(host: string): readonly Extract<TimestampedLabEvent, { type: 'booted' }>[] {
    return this.entries.flatMap((entry) => (entry.type === 'booted' && entry.host === host ? [entry] : []));
  }

  /** Returns the latest quorum state that the host has reported since its last boot. */
  quorumOn(host: string): Extract<TimestampedLabEvent, { type: 'quorum' }> | undefined {
    for (const entry of [...this.entries].reverse()) {
      if (entry.host !== host) continue;
      if (entry.type === 'quorum') return entry;
      if (entry.type === 'booted' || entry.type === 'went-down') return undefined;
    }
    return undefined;
  }
}
