/** Shared by all clients that talk to web services. */
import type { z } from 'zod';
import { omitUndefined } from '../../model/omit-undefined.ts';
import type { SkipReason } from '../../model/plan/plan.ts';
import type { DeliveryResult } from '../../model/notifications/receiver.ts';
import { HttpRequestError, type HttpResponse, type HttpRequest, type Http } from '../../ports/http.ts';

/** Slower receivers are tried again later. */
export const notificationTimeoutMs = 10_000;

/** @param trusts the CA certificates of the server, if it has its own */
export function buildJsonPostRequest(
  url: string,
  body: object,
  headers: Readonly<Record<string, string>> = {},
  trusts?: string,
): HttpRequest {
  return {
    method: 'POST',
    url,
    headers: { 'content-type': 'application/json', ...headers },
    body: JSON.stringify(body),
    deadlineMs: notificationTimeoutMs,
    effect: 'changes',
    ...omitUndefined({ trusts }),
  };
}

/** Checks a receiver without sending a message. */
export function buildProbeRequest(url: string, trusts?: string, headers?: Readonly<Record<string, string>>): HttpRequest {
  return { method: 'GET', url, deadlineMs: notificationTimeoutMs, effect: 'reads', ...omitUndefined({ trusts, headers }) };
}

/** Nothing for another form: a proxy in between answers in HTML. */
export function parseJsonResponse<T>({ body }: HttpResponse, shape: z.ZodType<T>): T | undefined {
  try {
    const parsed = shape.safeParse(JSON.parse(body));
    return parsed.success ? parsed.data : undefined;
  } catch {
    // Then only the status counts.
    return undefined;
  }
}

/** `answered 429: You are being rate limited., code 0`. Never the whole body: it may repeat what was sent. */
export function describeHttpResponse({ status }: HttpResponse, said: readonly (string | undefined)[] = []): string {
  const words = said.filter((word) => word !== undefined && word !== '').join(', ');
  return words === '' ? `answered ${status}` : `answered ${status}: ${truncateWithEllipsis(words, 200)}`;
}

/** @param seconds from the body; otherwise the header counts */
export function buildRetryLaterDelivery(why: string, { headers }: HttpResponse, seconds?: number): DeliveryResult {
  const asked = seconds ?? Number(headers['retry-after'] ?? Number.NaN);
  return Number.isFinite(asked) && asked >= 0 ? { kind: 'later', why, afterMs: Math.ceil(asked * 1000) } : { kind: 'later', why };
}

/** 2xx is delivered; 429 and errors of the server are temporary; the rest is not. */
export function classifyDeliveryResponse(answer: HttpResponse, said: readonly (string | undefined)[] = []): DeliveryResult {
  if (answer.status >= 200 && answer.status < 300) return { kind: 'delivered' };
  const why = describeHttpResponse(answer, said);
  if (answer.status === 429) return buildRetryLaterDelivery(why, answer);
  return answer.status >= 500 || answer.status === 408 ? { kind: 'later', why } : { kind: 'refused', why };
}

/** Cuts a text to UTF-16 units, without half a character, and marks the cut. */
export function truncateWithEllipsis(text: string, length: number): string {
  const trimmed = text.trim();
  if (trimmed.length <= length) return trimmed;
  return `${trimmed
    .slice(0, length - 1)
    .replace(/[\ud800-\udbff]$/, '')
    .trimEnd()}…`;
}

/**
 * A web service, such as a UniFi controller, did not do what it was asked. `silent` is temporary. `lost`: the order may have been received.
 * `refused`: a person has to change something.
 */
export class WebServiceError extends Error {
  override readonly name = 'ServiceFailed';
  constructor(
    readonly kind: 'silent' | 'lost' | 'refused',
    message: string,
    readonly next: string,
  ) {
    super(message);
  }
}

/** Why a machine is left out that is reached through this service. */
export function serviceErrorToSkipReason({ message, next }: WebServiceError): SkipReason {
  return { why: message, lift: next === '' ? 'see whether it is on and can be reached from here' : next };
}

/** @param untrusted the error for a certificate that is not trusted @throws WebServiceError */
export async function sendServiceRequest(
  http: Http,
  request: HttpRequest,
  untrusted: (detail: string) => WebServiceError,
): Promise<HttpResponse> {
  try {
    return await http.send(request);
  } catch (error) {
    if (!(error instanceof HttpRequestError) || error.kind === 'dry-run') throw error;
    if (error.kind === 'certificate') throw untrusted(error.detail);
    if (error.kind === 'unreachable') throw new WebServiceError('silent', `it cannot be reached: ${error.detail}`, '');
    throw new WebServiceError(request.effect === 'changes' ? 'lost' : 'silent', error.detail, '');
  }
}
