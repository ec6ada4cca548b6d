/** The simulated HTTP client. It routes requests to services by origin and can inject network faults. */
import { HttpRequestError, getUrlOrigin } from '../../src/ports/http.ts';
import type { HttpClient, HttpResponse, HttpErrorKind, HttpRequest } from '../../src/ports/http.ts';
import type { SimTimers } from './timers.ts';

/** Handles the requests to one origin (scheme, host and port). */
export type SimHttpService = (request: HttpRequest, nowMs: number) => HttpResponse;

/** Replaces the normal outcome of one request. `no-answer` is reported when the request's deadline has passed. */
export type HttpFault = { readonly fails: HttpErrorKind } | { readonly answers: HttpResponse };

export class SimHttp implements HttpClient {
  /** Every request in the order it was sent, whether or not it arrived. */
  readonly sent: { readonly atMs: number; readonly request: HttpRequest }[] = [];
  readonly #timers: SimTimers;
  readonly #services: Map<string, SimHttpService>;
  readonly #faults = new Map<string, HttpFault[]>();

  /**
   * Creates a client for a fixed set of services.
   *
   * @param services The services by origin, such as `https://discord.com`.
   */
  constructor(
    timers: SimTimers,
    services: Readonly<Record<string, SimHttpService>> = {},
    /** Handles requests to any other origin. */
    private readonly others: (request: HttpRequest) => HttpResponse | HttpFault | undefined = () => undefined,
  ) {
    this.#timers = timers;
    this.#services = new Map(Object.entries(services));
  }

  addService(origin: string, service: SimHttpService): void {
    this.#services.set(origin, service);
  }

  /** Queues faults for the next requests to an origin, one fault per request. */
  fault(origin: string, ...faults: readonly HttpFault[]): void {
    this.#faults.set(origin, [...(this.#faults.get(origin) ?? []), ...faults]);
  }

  send(request: HttpRequest): Promise<HttpResponse> {
    this.sent.push({ atMs: this.#timers.now(), request });
    const origin = getUrlOrigin(request.url);
    const fault = this.#faults.get(origin)?.shift();
    const service = this.#services.get(origin);
    if (fault !== undefined && 'fails' in fault) return this.#fail(request, fault.fails);
    const other = service === undefined ? this.others(request) : undefined;
    if (other !== undefined && 'fails' in other) return this.#fail(request, other.fails);
    if (other !== undefined) return this.#after(responseTimeMs, () => fault?.answers ?? ('answers' in other ? other.answers : other));
    if (service === undefined) return this.#fail(request, 'unreachable');
    return this.#after(responseTimeMs, () => fault?.answers ?? service(request, this.#timers.now()));
  }

  #fail(request: HttpRequest, kind: HttpErrorKind): Promise<never> {
    const afterMs = kind === 'no-answer' ? request.deadlineMs : responseTimeMs;
    return this.#after(afterMs, () => {
      throw new HttpRequestError(kind, getUrlOrigin(request.url), failureTexts[kind]);
    });
  }

  #after<T>(ms: number, action: () => T): Promise<T> {
    return new Promise<void>((resolve) => void this.#timers.after(ms, resolve)).then(action);
  }
}

/** The round-trip time of a request over the internet. */
const responseTimeMs = 150;

const failureTexts: Readonly<Record<HttpErrorKind, string>> = {
  unreachable: 'connect ECONNREFUSED, ECONNREFUSED',
  certificate: 'self-signed certificate, DEPTH_ZERO_SELF_SIGNED_CERT',
  'no-answer': 'no answer in time',
  'dry-run': 'not sent, because this is a dry run',
};
