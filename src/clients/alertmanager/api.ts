/** Talks to version 2 of Alertmanager's HTTP API. */
import { z } from 'zod';
import type { AuthorizationHeaderCredentials } from '../../model/network/credentials.ts';
import { omitUndefined } from '../../model/omit-undefined.ts';
import { silenceAuthor, type DesiredSilence, type FiringAlert, type StoredSilence } from '../../model/run/silence.ts';
import { toSingleLine } from '../../model/text/untrusted-text.ts';
import { HttpRequestError, type HttpClient, type HttpResponse } from '../../ports/http.ts';
import { parseJsonResponse, WebServiceError } from '../core/web-service.ts';

const requestTimeoutMs = 10_000;
/**
 * The limit is high because a large site has thousands of alerts, and Alertmanager also lists silences that expired in the last five days.
 */
const maxResponseLength = 32 * 1024 * 1024;
const suggestedFix = 'check that Alertmanager is running, and check the alertmanager setting';

const timeSchema = z.string().refine((text) => Number.isFinite(Date.parse(text)));
/** A silence id is inserted into request URLs, so only URL-safe characters are accepted. */
const silenceIdSchema = z.string().regex(/^[\w-]{1,100}$/);
const statusSchema = z.object({ uptime: timeSchema });
const silencesSchema = z.array(
  z.object({
    id: silenceIdSchema,
    createdBy: z.string().default(''),
    comment: z.string().default(''),
    startsAt: timeSchema,
    status: z.object({ state: z.string() }),
  }),
);
const alertsSchema = z.array(
  z.object({
    labels: z.record(z.string(), z.string()),
    startsAt: timeSchema,
    status: z.object({ silencedBy: z.array(z.string()).nullable() }),
  }),
);
/** Alertmanager normally sends an error as a JSON string. If the request violates the API's schema, it sends an object with a `message`. */
const errorSchema = z.union([z.string(), z.object({ message: z.string() }).transform(({ message }) => message)]);

/** Every method throws a `WebServiceError` if it does not get the expected response. */
export class AlertmanagerClient {
  /** Alertmanager's own time at its last response, if it stated one. */
  serverTimeMs: number | undefined;

  constructor(
    private readonly server: string,
    private readonly credentials: AuthorizationHeaderCredentials,
    private readonly http: HttpClient,
  ) {}

  async readStartTimeMs(): Promise<number> {
    return Date.parse(parseOrThrow(await this.#send('GET', 'status'), statusSchema, 'its status').uptime);
  }

  /** Lists all firing alerts, including silenced and inhibited ones. */
  async listAlerts(): Promise<readonly FiringAlert[]> {
    return parseOrThrow(await this.#send('GET', 'alerts'), alertsSchema, 'a list of alerts').map(({ labels, startsAt, status }) => ({
      labels,
      startedAtMs: Date.parse(startsAt),
      silencedBy: status.silencedBy ?? [],
    }));
  }

  async listUnexpiredSilences(): Promise<readonly StoredSilence[]> {
    const silences = parseOrThrow(await this.#send('GET', 'silences'), silencesSchema, 'a list of silences');
    return silences.flatMap(({ status, ...silence }) => (status.state === 'expired' ? [] : [silence]));
  }

  /** Creates a silence that ends at `endsAtMs`. If `stored` is given, the end time of that existing silence is updated instead. */
  async saveSilence(silence: DesiredSilence, endsAtMs: number, stored?: StoredSilence): Promise<void> {
    // Alertmanager replaces a start time in the past with its own current time. A new silence is therefore active at once, even if
    // Alertmanager's clock differs from the local clock.
    const startsAt = stored?.startsAt ?? '2000-01-01T00:00:00.000Z';
    const body = { ...silence, id: stored?.id, createdBy: silenceAuthor, startsAt, endsAt: new Date(endsAtMs).toISOString() };
    parseOrThrow(await this.#send('POST', 'silences', JSON.stringify(body)), z.object({ silenceID: z.string() }), 'the id of a silence');
  }

  async expireSilence(id: string): Promise<void> {
    const response = await this.#send('DELETE', `silence/${id}`);
    if (response.status !== 200) throw createResponseError(response, 'ending a silence');
  }

  async #send(method: 'GET' | 'POST' | 'DELETE', path: string, body?: string): Promise<HttpResponse> {
    const { authorization, trusts } = this.credentials;
    try {
      const response = await this.http.send({
        method,
        url: `${this.server}/api/v2/${path}`,
        headers: omitUndefined({ authorization, 'content-type': body === undefined ? undefined : 'application/json' }),
        deadlineMs: requestTimeoutMs,
        effect: method === 'GET' ? 'reads' : 'changes',
        maxBodyLength: maxResponseLength,
        ...omitUndefined({ body, trusts }),
      });
      const dateMs = Date.parse(response.headers['date'] ?? '');
      this.serverTimeMs = Number.isNaN(dateMs) ? undefined : dateMs;
      return response;
    } catch (error) {
      if (!(error instanceof HttpRequestError) || error.kind === 'dry-run') throw error;
      if (error.kind !== 'certificate') throw new WebServiceError('silent', error.message, suggestedFix);
      throw new WebServiceError('refused', error.message, 'set alertmanager.ca_file to the certificate of its CA');
    }
  }
}

function parseOrThrow<T>(response: HttpResponse, schema: z.ZodType<T>, expected: string): T {
  const parsed = response.status === 200 ? parseJsonResponse(response, schema) : undefined;
  if (parsed === undefined) throw createResponseError(response, expected);
  return parsed;
}

function createResponseError(response: HttpResponse, expected: string): WebServiceError {
  const { status } = response;
  const isInvalidRequest = status === 400 || status === 422;
  const reason = isInvalidRequest ? parseJsonResponse(response, errorSchema) : undefined;
  return new WebServiceError(
    status >= 500 || status === 429 ? 'silent' : 'refused',
    `Alertmanager returned HTTP ${status} instead of ${expected}${reason === undefined ? '' : `: ${toSingleLine(reason, 200)}`}`,
    status === 401 || status === 403
      ? 'check alertmanager.token or alertmanager.login'
      : reason === undefined
        ? suggestedFix
        : "check alertmanager.silences, and the clock of Alertmanager's machine",
  );
}
