/** Parses checks for services that must respond, such as `http://:3000/api/health`, `tcp://:5432` or `dns:///example.org`. */
import { describeUrl } from '../secrets/public-form.ts';

export interface ServiceCheck {
  /** Identifies the check in journals and messages. It leaves out the query, which may hold an API key. */
  readonly name: string;
  readonly kind: 'http' | 'https' | 'tcp' | 'dns';
  /** The host to connect to. If it is missing, the check connects to the machine that is being patched. */
  readonly host?: string;
  readonly port: number;
  /** The URL path for an HTTP check, or the name to resolve for a DNS check. */
  readonly wanted: string;
}

const defaultPorts = { http: 80, https: 443, tcp: undefined, dns: 53 } as const;

export function parseServiceCheck(text: string): ServiceCheck | undefined {
  const [, scheme = '', bracketed, plain, digits, rest = ''] =
    /^(https?|tcp|dns):\/\/(?:\[([0-9a-fA-F:.]+)\]|([A-Za-z0-9._-]*))(?::(\d{1,5}))?(\/[\x21-\x7e]*)?$/.exec(text) ?? [];
  if (!Object.hasOwn(defaultPorts, scheme)) return undefined;
  const kind = scheme as ServiceCheck['kind'];
  const port = digits === undefined ? defaultPorts[kind] : Number(digits);
  if (port === undefined || port < 1 || port > 65_535) return undefined;
  const name = rest.slice(1);
  if (kind === 'dns' && !/^(?!-)[A-Za-z0-9_-]{1,63}(\.[A-Za-z0-9_-]{1,63})*\.?$/.test(name)) return undefined;
  if (kind === 'tcp' && name !== '') return undefined;
  const host = bracketed ?? plain ?? '';
  return { name: describeUrl(text), kind, ...(host === '' ? {} : { host }), port, wanted: kind === 'dns' ? name : rest || '/' };
}

export function parseServiceChecks(texts: readonly string[]): readonly ServiceCheck[] {
  return texts.flatMap((text) => parseServiceCheck(text) ?? []);
}
