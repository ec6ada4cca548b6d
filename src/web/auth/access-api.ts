/** Queries the Proxmox VE API for the permissions of the account that a login ticket or an API token belongs to. */
import { z } from 'zod';
import { lenientBooleanSchema, lenientNumberSchema } from '../../clients/core/lenient-json.ts';
import { HttpRequestError, type HttpClient, type HttpResponse } from '../../ports/http.ts';
import type { PvePermissionsByPath } from './permissions.ts';

/** The address of pvedaemon on this node. Unlike pveproxy, pvedaemon has no address filter and no certificate. */
const localApi = 'http://127.0.0.1:85';
/** The request timeout must allow for the 3 s by which Proxmox VE delays its response to an invalid ticket. */
const timeoutMs = 10_000;
/** The size limit is generous, because the list of an account's permissions takes about 1 KB for each guest that is in a pool. */
const maxResponseLength = 16 * 1024 * 1024;

const dumpSchema = z.object({ data: z.record(z.string(), z.record(z.string(), lenientBooleanSchema)) });
const guestsSchema = z.object({ data: z.array(z.object({ vmid: lenientNumberSchema })) });

export class LoginRejectedError extends Error {
  override readonly name = 'LoginRejectedError';
}

export class PveApiUnavailableError extends Error {
  override readonly name = 'PveApiUnavailableError';
}

type CredentialHeaders = { readonly cookie: string } | { readonly authorization: string };

/** Every method throws `LoginRejectedError` or `PveApiUnavailableError` if it gets no usable answer. */
export interface PveAccessApi {
  /** Returns the effective privileges on one path, or on all paths that have any. */
  getPermissions(path?: string): Promise<PvePermissionsByPath>;
  listAuditableGuests(): Promise<ReadonlySet<number>>;
}

/**
 * Creates a client that acts as the owner of the credentials.
 *
 * @param clientAddress - The browser's address, which Proxmox VE logs with failed logins.
 */
export function createPveAccessApi(
  http: HttpClient,
  credentials: CredentialHeaders,
  clientAddress: string,
  origin: string = localApi,
): PveAccessApi {
  async function send(path: string): Promise<HttpResponse> {
    try {
      return await http.send({
        method: 'GET',
        url: `${origin}/api2/json${path}`,
        headers: { ...credentials, pveclientip: clientAddress },
        deadlineMs: timeoutMs,
        maxBodyLength: maxResponseLength,
        effect: 'reads',
      });
    } catch (error) {
      throw error instanceof HttpRequestError ? new PveApiUnavailableError(error.message) : error;
    }
  }

  async function get<T>(path: string, schema: z.ZodType<{ data: T }>): Promise<T> {
    const { status, body } = await send(path);
    if (status === 401) throw new LoginRejectedError();
    if (status !== 200) throw new PveApiUnavailableError(`the Proxmox VE API answered with status ${status}`);
    const parsed = schema.safeParse(parseJson(body));
    if (!parsed.success) throw new PveApiUnavailableError('the Proxmox VE API returned a response in an unexpected format');
    return parsed.data.data;
  }

  return {
    getPermissions: (path) => get(`/access/permissions${path === undefined ? '' : `?path=${encodeURIComponent(path)}`}`, dumpSchema),
    listAuditableGuests: async () => new Set((await get('/cluster/resources?type=vm', guestsSchema)).map(({ vmid }) => vmid)),
  };
}

function parseJson(body: string): unknown {
  try {
    return JSON.parse(body);
  } catch {
    return undefined;
  }
}
