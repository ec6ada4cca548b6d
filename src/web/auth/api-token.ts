/** Reads a Proxmox VE API token from a request. Only Proxmox VE verifies it. */

export interface PveApiToken {
  /** The id has the form `USER@REALM!NAME`. */
  readonly id: string;
  readonly secret: string;
}

/** Proxmox VE logs the id of a rejected token. The pattern is strict so that a badly pasted secret does not end up in that part. */
const headerPattern = /^PVEAPIToken[= ]([^\s:/;=]{1,200}@[\w.-]{1,64}![\w.-]{1,200})=([\w-]{1,100})$/;

export function parsePveApiToken(authorizationHeader: string): PveApiToken | undefined {
  if (!/^[\x20-\x7e\x80-\xff]+$/.test(authorizationHeader)) return undefined;
  const [, id, secret] = headerPattern.exec(authorizationHeader) ?? [];
  return id === undefined || secret === undefined ? undefined : { id, secret };
}

export function formatPveApiTokenHeader({ id, secret }: PveApiToken): string {
  return `PVEAPIToken=${id}=${secret}`;
}
