/** Who looks at the page: the login of Proxmox VE, which its own API checks. */
import { z } from 'zod';
import { foreignFlag } from '../clients/foreign-json.ts';
import type { ClusterResources } from '../model/cluster-resources.ts';
import { defined } from '../model/defined.ts';
import { oneLine } from '../model/foreign.ts';
import type { Clock } from '../ports/clock.ts';
import { HttpFailure, type Http } from '../ports/http.ts';
import type { PageWorld } from './answers.ts';

/** What its owner may do: `look` at everything, `pause` and resume runs, `change` what runs do. */
export type Right = 'look' | 'pause' | 'change';

export interface Person {
  readonly name: string;
  readonly rights: readonly Right[];
}

export type Login =
  | { readonly kind: 'person'; readonly person: Person }
  /** `half`: the second factor is missing. `over`: it is too old. */
  | { readonly kind: 'none' | 'half' | 'over' | 'refused' }
  | { readonly kind: 'silent'; readonly why: string };

export type ResourceSource = () => Promise<ClusterResources | { readonly unavailable: string }>;

/** Proxmox VE's own cookie; its other products have moved to the second name already. */
const cookieNames = ['__Host-PVEAuthCookie', 'PVEAuthCookie'] as const;
const longestTicket = 4096;

/** @param header `Cookie` of a request @returns the ticket of Proxmox VE, if there is one */
export function ticketIn(header: string | undefined): string | undefined {
  const cookies = new Map((header ?? '').split(';').map((pair) => [pair.split('=')[0]?.trim(), pair.slice(pair.indexOf('=') + 1).trim()]));
  const value = cookieNames.map((name) => cookies.get(name)).find((found) => found !== undefined && found !== '');
  if (value === undefined || value.length > longestTicket) return undefined;
  try {
    const ticket = decodeURIComponent(value);
    return /^[\x21-\x7e]+$/.test(ticket) && !/[;,"]/.test(ticket) ? ticket : undefined;
  } catch {
    return undefined;
  }
}

const validMs = 2 * 60 * 60_000;

/** `PVE:USER@REALM:HEXTIME::SIGNATURE`. Whether the signature is right is for Proxmox VE to say. */
function readTicket(ticket: string, nowMs: number): { readonly name: string } | 'half' | 'over' | 'none' {
  if (ticket.startsWith('PVE:!')) return 'half';
  const [, name, time] = /^PVE:([^\s:/]+@[A-Za-z0-9._-]+):([0-9A-F]{8}):/.exec(ticket) ?? [];
  if (name === undefined || time === undefined) return 'none';
  return nowMs - Number.parseInt(time, 16) * 1000 > validMs ? 'over' : { name: oneLine(name, 100) };
}

/** `pvedaemon` on this node: unlike the web server in front of it, it has no rules about who may ask it, and no certificate. */
const ownApi = 'http://127.0.0.1:85';
/** A wrong ticket is answered after 3 s. */
const deadlineMs = 10_000;

const answerSchema = z.object({ data: z.object({ '/nodes': z.record(z.string(), foreignFlag).optional() }) });

/** @param from the address of the browser: failed logins are logged with it @param api another one in tests */
export async function askLogin(
  { http, clock }: { readonly http: Http; readonly clock: Pick<Clock, 'now'> },
  ticket: string | undefined,
  from: string,
  api: string = ownApi,
): Promise<Login> {
  const read = ticket === undefined ? 'none' : readTicket(ticket, clock.now());
  if (typeof read === 'string') return { kind: read };
  const value = encodeURIComponent(ticket ?? '');
  try {
    const { status, body } = await http.send({
      method: 'GET',
      url: `${api}/api2/json/access/permissions?path=/nodes`,
      headers: { cookie: cookieNames.map((name) => `${name}=${value}`).join('; '), pveclientip: from },
      deadlineMs,
      effect: 'reads',
    });
    if (status === 401) return { kind: 'refused' };
    if (status !== 200) return { kind: 'silent', why: `the API of Proxmox VE answered with status ${status}` };
    const answer = answerSchema.safeParse(parsed(body));
    if (!answer.success) return { kind: 'silent', why: 'the API of Proxmox VE answered with something unknown' };
    return { kind: 'person', person: { name: read.name, rights: rightsIn(answer.data.data['/nodes'] ?? {}) } };
  } catch (error) {
    if (!(error instanceof HttpFailure)) throw error;
    return { kind: 'silent', why: error.message };
  }
}

function parsed(body: string): unknown {
  try {
    return JSON.parse(body);
  } catch {
    return undefined;
  }
}

/** A privilege is true if it holds for all nodes below `/nodes` too; one that is false holds for the list of nodes alone. */
function rightsIn(privileges: Readonly<Record<string, boolean>>): readonly Right[] {
  const power = privileges['Sys.PowerMgmt'] === true;
  return [
    ...('Sys.Audit' in privileges ? (['look'] as const) : []),
    ...(power ? (['pause'] as const) : []),
    ...(power && privileges['Sys.Modify'] === true ? (['change'] as const) : []),
  ];
}

/** Proxmox VE is asked again whether a login still holds. */
const keptMs = 30_000;
/** While Proxmox VE is upgraded it does not answer. People it has confirmed before may go on looking; to act, it has to answer. */
const silenceMs = 10 * 60_000;
const mostKept = 200;
/** Proxmox VE answers a wrong ticket after 3 s: strangers must not keep it busy through us, nor anybody else waiting. */
const mostStrangers = { atOnce: 8, fromOneAddress: 2 };

interface Kept {
  readonly atMs: number;
  readonly login: Promise<Login>;
  /** When it was confirmed last: its owner is no stranger. */
  readonly confirmed?: { readonly atMs: number; readonly login: Login };
}

/** Keeps what Proxmox VE has said a moment ago, and bounds how many logins it is asked for. @returns who has this ticket */
export function keptLogins(world: PageWorld): (ticket: string | undefined, from: string) => Promise<Login> {
  const { clock } = world;
  const kept = new Map<string, Kept>();
  const strangers: string[] = [];

  return async (ticket, from) => {
    if (ticket === undefined) return { kind: 'none' };
    const before = kept.get(ticket);
    if (before !== undefined && clock.elapsed() - before.atMs < keptMs) return before.login;
    const confirmed = before?.confirmed;
    if (confirmed !== undefined) return keep(ticket, check(ticket, from, confirmed), confirmed);
    const { atOnce, fromOneAddress } = mostStrangers;
    if (strangers.length >= atOnce || strangers.filter((address) => address === from).length >= fromOneAddress)
      return { kind: 'silent', why: 'too many logins are being checked' };
    strangers.push(from);
    try {
      return await keep(ticket, check(ticket, from));
    } finally {
      strangers.splice(strangers.indexOf(from), 1);
    }
  };

  async function check(ticket: string, from: string, confirmed?: Kept['confirmed']): Promise<Login> {
    const login = await askLogin(world, ticket, from, world.api);
    const isOld = confirmed === undefined || clock.elapsed() - confirmed.atMs >= silenceMs;
    return login.kind === 'silent' && !isOld ? confirmed.login : login;
  }

  async function keep(ticket: string, asked: Promise<Login>, confirmed?: Kept['confirmed']): Promise<Login> {
    const atMs = clock.elapsed();
    kept.delete(ticket);
    kept.set(ticket, { atMs, login: asked, ...defined({ confirmed }) });
    const [oldest] = [...kept].find(([, one]) => one.confirmed === undefined) ?? [...kept][0] ?? [''];
    if (kept.size > mostKept) kept.delete(oldest);
    const login = await asked;
    if (login.kind === 'silent') kept.delete(ticket);
    else if (login.kind === 'person' && login !== confirmed?.login) kept.set(ticket, { atMs, login: asked, confirmed: { atMs, login } });
    return login;
  }
}
