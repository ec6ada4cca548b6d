/**
 * A simulated Alertmanager that behaves like version 0.28, together with the Prometheus that feeds it. Prometheus has one rule: `NodeDown`
 * fires for a node that is down.
 */
import type { AlertLabelMatcher } from '../../src/model/run/silence.ts';
import type { HttpRequest, HttpResponse } from '../../src/ports/http.ts';
import type { SimEnvironment } from '../world/environment.ts';

export interface SimSilence {
  readonly id: string;
  readonly matchers: readonly AlertLabelMatcher[];
  readonly createdBy: string;
  readonly comment: string;
  readonly startsAtMs: number;
  endsAtMs: number;
}

interface SimAlert {
  readonly labels: Readonly<Record<string, string>>;
  readonly startsAtMs: number;
  isNotified: boolean;
}

interface PostedSilence extends Partial<Pick<SimSilence, 'id' | 'createdBy' | 'comment'>> {
  readonly matchers: readonly AlertLabelMatcher[];
  readonly startsAt: string;
  readonly endsAt: string;
}

/** Prometheus notices a change after a scrape and an evaluation, and sends a firing alert again at about this interval. */
const prometheusDelayMs = 60_000;
const snapshotIntervalMs = 15 * 60_000;

const respond = (status: number, body: unknown): HttpResponse => ({ status, headers: {}, body: JSON.stringify(body) });
const formatTime = (ms: number) => new Date(ms).toISOString();

function matches({ name, value, isRegex, isEqual }: AlertLabelMatcher, labels: SimAlert['labels']): boolean {
  const text = labels[name] ?? '';
  return (isRegex ? new RegExp(`^(?:${value})$`).test(text) : text === value) === isEqual;
}

export class SimAlertmanager {
  silences: SimSilence[] = [];
  /** The longest time into the future for which any silence was ever saved. */
  longestLeaseMs = 0;
  /** The times at which Alertmanager was down. `untilMs` is infinite while it still is. */
  readonly outages: { readonly fromMs: number; untilMs: number }[] = [];
  readonly #alerts = new Map<string, SimAlert>();
  readonly #downNodes = new Set<string>();
  /** It is `undefined` while Alertmanager is down. */
  #startedAtMs: number | undefined;
  #lastId = 0;

  /** @param host The address, such as `192.0.2.9:9093`. */
  constructor(
    private readonly world: SimEnvironment,
    readonly host: string,
  ) {
    this.#startedAtMs = world.timers.now() - 86_400_000;
  }

  get activeSilences(): readonly SimSilence[] {
    return this.silences.filter(({ endsAtMs }) => endsAtMs > this.world.timers.now());
  }

  setNodeDown(node: string, isDown: boolean): void {
    if (isDown) this.#downNodes.add(node);
    else this.#downNodes.delete(node);
    // A node that is back before the rule fires causes no alert.
    this.world.timers.after(prometheusDelayMs, () => {
      if (this.#downNodes.has(node) === isDown) this.setFiring('NodeDown', `${node}:9100`, isDown);
    });
  }

  setFiring(alertname: string, instance: string, isFiring: boolean): void {
    const title = `${alertname} (${instance})`;
    if (isFiring !== this.#alerts.has(title)) this.world.log.record({ type: 'alert', name: alertname, instance, isFiring });
    if (!isFiring) this.#alerts.delete(title);
    else if (!this.#alerts.has(title))
      this.#alerts.set(title, { labels: { alertname, instance }, startsAtMs: this.world.timers.now(), isNotified: false });
    this.#notify();
  }

  /** A killed Alertmanager loses the silences that are newer than its last snapshot. */
  goDown(how: 'stops' | 'is-killed'): void {
    if (this.#startedAtMs !== undefined) this.outages.push({ fromMs: this.world.timers.now(), untilMs: Number.POSITIVE_INFINITY });
    this.#startedAtMs = undefined;
    if (how === 'is-killed')
      this.silences = this.silences.filter(({ startsAtMs }) => this.world.timers.now() - startsAtMs > snapshotIntervalMs);
  }

  start(): void {
    const outage = this.outages.at(-1);
    if (outage !== undefined) outage.untilMs = this.world.timers.now();
    this.#startedAtMs = this.world.timers.now();
    this.world.timers.after(prometheusDelayMs, () => this.#notify());
  }

  /** Returns `undefined` while Alertmanager is down. */
  answer({ method, url, body = '' }: HttpRequest): HttpResponse | undefined {
    if (this.#startedAtMs === undefined) return undefined;
    const route = `${method} ${new URL(url).pathname}`;
    if (route === 'GET /api/v2/status') return respond(200, { uptime: formatTime(this.#startedAtMs) });
    if (route === 'GET /api/v2/alerts') return respond(200, this.#listAlertRows());
    if (route === 'GET /api/v2/silences')
      return { ...respond(200, this.#listSilenceRows()), headers: { date: new Date(this.world.timers.now()).toUTCString() } };
    if (route === 'POST /api/v2/silences') return this.#save(JSON.parse(body) as PostedSilence);
    const silence = this.silences.find(({ id }) => route === `DELETE /api/v2/silence/${id}`);
    if (silence === undefined) return { status: 404, headers: {}, body: '' };
    silence.endsAtMs = Math.min(silence.endsAtMs, this.world.timers.now());
    this.#notify();
    return { status: 200, headers: {}, body: '' };
  }

  /** Alertmanager knows no alerts after its start, until Prometheus sends them again. */
  #listKnownAlerts(): readonly (readonly [title: string, alert: SimAlert])[] {
    return this.#startedAtMs !== undefined && this.world.timers.now() - this.#startedAtMs >= prometheusDelayMs ? [...this.#alerts] : [];
  }

  #listSilencingIds({ labels }: SimAlert): readonly string[] {
    return this.activeSilences
      .filter(({ matchers, startsAtMs }) => startsAtMs <= this.world.timers.now() && matchers.every((matcher) => matches(matcher, labels)))
      .map(({ id }) => id);
  }

  #listAlertRows(): readonly object[] {
    return this.#listKnownAlerts().map(([, alert]) => {
      const silencedBy = this.#listSilencingIds(alert);
      const status = { state: silencedBy.length === 0 ? 'active' : 'suppressed', silencedBy, inhibitedBy: [] };
      return { labels: alert.labels, startsAt: formatTime(alert.startsAtMs), status };
    });
  }

  #listSilenceRows(): readonly object[] {
    const nowMs = this.world.timers.now();
    return this.silences.map(({ startsAtMs, endsAtMs, ...silence }) => ({
      ...silence,
      startsAt: formatTime(startsAtMs),
      endsAt: formatTime(endsAtMs),
      status: { state: endsAtMs <= nowMs ? 'expired' : startsAtMs > nowMs ? 'pending' : 'active' },
    }));
  }

  #save({ id, matchers, createdBy, comment, startsAt, endsAt }: PostedSilence): HttpResponse {
    const nowMs = this.world.timers.now();
    const [startsAtMs, endsAtMs] = [Date.parse(startsAt), Date.parse(endsAt)];
    if (comment === undefined || createdBy === undefined) return respond(422, { code: 602, message: 'comment in body is required' });
    if (endsAtMs < nowMs) return respond(400, "Failed to create silence: end time can't be in the past");
    if (matchers.every((matcher) => matcher.isEqual && matches(matcher, {})))
      return respond(400, 'invalid silence: at least one matcher must not match the empty string');
    const old = this.silences.find((silence) => silence.id === id);
    if (id !== undefined && old === undefined) return respond(404, 'silence not found');
    this.longestLeaseMs = Math.max(this.longestLeaseMs, endsAtMs - nowMs);
    this.world.timers.after(endsAtMs - nowMs, () => this.#notify());
    if (
      old !== undefined &&
      old.endsAtMs > nowMs &&
      old.startsAtMs === startsAtMs &&
      JSON.stringify(old.matchers) === JSON.stringify(matchers)
    ) {
      old.endsAtMs = endsAtMs;
      return respond(200, { silenceID: old.id });
    }
    if (old !== undefined) old.endsAtMs = Math.min(old.endsAtMs, nowMs);
    const silenceID = `00000000-0000-4000-8000-${`${++this.#lastId}`.padStart(12, '0')}`;
    this.silences.push({ id: silenceID, matchers, createdBy, comment, startsAtMs: Math.max(startsAtMs, nowMs), endsAtMs });
    return respond(200, { silenceID });
  }

  #notify(): void {
    for (const [title, alert] of this.#listKnownAlerts()) {
      if (alert.isNotified || this.#listSilencingIds(alert).length > 0) continue;
      alert.isNotified = true;
      this.world.log.record({ type: 'alert.notified', alert: title });
    }
  }
}
