/** Builds requests and interprets responses for all clients that talk to web services. */
import type { z } from 'zod';
import { omitUndefined } from '../../model/omit-undefined.ts';
import type { SkipReason } from '../../model/plan/plan.ts';
import type { DeliveryResult } from '../../model/notifications/receiver.ts';
import { HttpRequestError, type HttpResponse, type HttpRequest, type HttpClient } from '../../ports/http.ts';
import type { RichText } from '../../model/text/rich-text.ts';

/** The time that a notification service has to respond. After a timeout, the notification is retried later. */
export const notificationTimeoutMs = 10_000;

/**
 * Builds a POST request with a JSON body.
 *
 * @param trusts The CA certificates to trust, if the server uses a private CA.
 */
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

/** Builds a request that checks a receiver without sending a notification. */
export function buildNotificationProbeRequest(url: string, trusts?: string, headers?: Readonly<Record<string, string>>): HttpRequest {
  return { method: 'GET', url, deadlineMs: notificationTimeoutMs, effect: 'reads', ...omitUndefined({ trusts, headers }) };
}

/** Parses a JSON response body. Returns `undefined` if the body does not match the schema, for example if a proxy responded with HTML. */
export function parseJsonResponse<T>({ body }: HttpResponse, schema: z.ZodType<T>): T | undefined {
  try {
    const parsed = schema.safeParse(JSON.parse(body));
    return parsed.success ? parsed.data : undefined;
  } catch {
    // The body is not JSON, so the caller has to rely on the HTTP status alone.
    return undefined;
  }
}

/**
 * Describes a response by its status and the given details. The whole body is never included, because it may echo secrets from the request.
 */
export function describeHttpResponse({ status }: HttpResponse, details: readonly (string | undefined)[] = []): string {
  const detail = details.filter((word) => word !== undefined && word !== '').join(', ');
  return detail === '' ? `answered ${status}` : `answered ${status}: ${truncateWithEllipsis(detail, 200)}`;
}

/**
 * Builds the result for a notification that should be retried later.
 *
 * @param seconds The retry delay given in the response body. If it is missing, the Retry-After header is used.
 */
export function buildRetryableDeliveryFailure(why: string, { headers }: HttpResponse, seconds?: number): DeliveryResult {
  const retryAfterS = seconds ?? Number(headers['retry-after'] ?? Number.NaN);
  return Number.isFinite(retryAfterS) && retryAfterS >= 0
    ? { kind: 'later', why, afterMs: Math.ceil(retryAfterS * 1000) }
    : { kind: 'later', why };
}

/** Treats 2xx as delivered, 408, 429 and 5xx as temporary failures, and any other status as a permanent failure. */
export function classifyNotificationResponse(response: HttpResponse, details: readonly (string | undefined)[] = []): DeliveryResult {
  if (response.status >= 200 && response.status < 300) return { kind: 'delivered' };
  const why = describeHttpResponse(response, details);
  if (response.status === 429) return buildRetryableDeliveryFailure(why, response);
  return response.status >= 500 || response.status === 408 ? { kind: 'later', why } : { kind: 'refused', why };
}

/** Truncates text to `length` UTF-16 code units, including the ellipsis, without splitting a surrogate pair. */
export function truncateWithEllipsis(text: string, length: number): string {
  const trimmed = text.trim();
  if (trimmed.length <= length) return trimmed;
  return `${trimmed
    .slice(0, length - 1)
    .replace(/[\ud800-\udbff]$/, '')
    .trimEnd()}…`;
}

/**
 * A request to a web service, such as a UniFi controller, failed.
 *
 * - `silent`: The service did not respond, which may be temporary.
 * - `lost`: No response arrived, but the service may have carried out the request.
 * - `refused`: The administrator has to fix something.
 */
export class WebServiceError extends Error {
  override readonly name = 'WebServiceError';
  constructor(
    readonly kind: 'silent' | 'lost' | 'refused',
    message: string,
    readonly advice: RichText,
  ) {
    super(message);
  }
}

/** Converts the error of a web service, such as a UniFi controller, to the reason for skipping the machines that are managed through it. */
export function webServiceErrorToSkipReason({ message, advice }: WebServiceError): SkipReason {
  return { why: message, remedy: advice === '' ? 'check that it is running and reachable from this node' : advice };
}

/**
 * Sends a request to a web service and returns the response.
 *
 * @param createCertificateError Creates the error that is thrown if the server's certificate is not trusted.
 * @throws WebServiceError if no response arrives.
 */
export async function sendWebServiceRequest(
  http: HttpClient,
  request: HttpRequest,
  createCertificateError: (detail: string) => WebServiceError,
): Promise<HttpResponse> {
  try {
    return await http.send(request);
  } catch (error) {
    if (!(error instanceof HttpRequestError) || error.kind === 'dry-run') throw error;
    if (error.kind === 'certificate') throw createCertificateError(error.detail);
    if (error.kind === 'unreachable') throw new WebServiceError('silent', `it cannot be reached: ${error.detail}`, '');
    throw new WebServiceError(request.effect === 'changes' ? 'lost' : 'silent', error.detail, '');
  }
}
