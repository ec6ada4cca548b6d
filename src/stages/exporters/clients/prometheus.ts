/**
 * Lists the scrape targets through the `targets` endpoint of the Prometheus HTTP API. This client was tested with Prometheus 2.42 and 2.53.
 */
import { z } from 'zod';
import type { AuthorizationHeaderCredentials } from '../../../model/network/credentials.ts';
import { HttpRequestError, type HttpClient } from '../../../ports/http.ts';
import { parseJsonResponse, truncateWithEllipsis, WebServiceError } from '../../../clients/core/web-service.ts';

export interface PrometheusTarget {
  readonly address: string;
  readonly port: number;
  /** `unknown` means that the target has not been scraped yet. */
  readonly health: 'up' | 'down' | 'unknown';
  readonly lastError: string;
  /** This timestamp changes with every scrape. */
  readonly lastScrape: string;
}

const suggestedFix = 'check that Prometheus is running and that its URL and credentials in the configuration are correct';
const requestTimeoutMs = 15_000;
/** The size limit is generous, because the response from Prometheus can contain thousands of targets with all of their labels. */
const maxResponseBytes = 64 * 1024 * 1024;

const targetsSchema = z.object({
  status: z.literal('success'),
  data: z.object({
    activeTargets: z.array(
      z.object({
        scrapeUrl: z.string(),
        health: z.enum(['up', 'down', 'unknown']),
        lastError: z.string().default(''),
        lastScrape: z.string().default(''),
      }),
    ),
  }),
});

export interface PrometheusConnection extends AuthorizationHeaderCredentials {
  readonly server: string;
}

export async function fetchPrometheusTargets(
  { server, authorization, trusts }: PrometheusConnection,
  http: HttpClient,
): Promise<readonly PrometheusTarget[]> {
  const response = await http
    .send({
      method: 'GET',
      url: `${server.replace(/\/+$/, '')}/api/v1/targets?state=active`,
      deadlineMs: requestTimeoutMs,
      effect: 'reads',
      maxBodyLength: maxResponseBytes,
      ...(authorization === undefined ? {} : { headers: { authorization } }),
      ...(trusts === undefined ? {} : { trusts }),
    })
    .catch((error: unknown) => {
      if (error instanceof HttpRequestError)
        throw new WebServiceError(error.kind === 'certificate' ? 'refused' : 'silent', error.message, suggestedFix);
      throw error;
    });
  const parsed = parseJsonResponse(response, targetsSchema);
  if (parsed !== undefined) return parsed.data.activeTargets.flatMap(toTarget);
  const isTransient = response.status >= 500 || response.status === 429;
  throw new WebServiceError(
    isTransient ? 'silent' : 'refused',
    `Prometheus returned HTTP ${response.status} instead of a list of targets`,
    suggestedFix,
  );
}

function toTarget({
  scrapeUrl,
  lastError,
  ...rest
}: z.infer<typeof targetsSchema>['data']['activeTargets'][number]): readonly PrometheusTarget[] {
  if (!URL.canParse(scrapeUrl)) return [];
  const { hostname, port, protocol } = new URL(scrapeUrl);
  const address = hostname.replace(/^\[|\]$/g, '');
  return [{ ...rest, address, port: Number(port || (protocol === 'https:' ? 443 : 80)), lastError: truncateWithEllipsis(lastError, 200) }];
}
