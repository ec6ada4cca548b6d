/** Tells the repositories of Debian and Proxmox from those of other vendors. */
import type { RepositoryFacts } from '../cluster/node.ts';

export function isProxmoxVeRepository({ component, uri }: RepositoryFacts): boolean {
  return /^(pve-enterprise|pve-no-subscription|pve-test|pvetest)$/.test(component) || /\/debian\/pve\/?$/.test(uri);
}

/**
 * Returns whether a repository belongs to a third party, meaning neither Debian nor Proxmox. The answer is based on the origin in the
 * repository's Release file, or on its URL if apt has not fetched that file yet.
 */
export function isThirdPartyRepository(row: RepositoryFacts): boolean {
  // Debian and Proxmox always set an origin, so a Release file without one belongs to a third party.
  if (row.origin !== undefined || row.trusted !== undefined) return !/^(Debian|Proxmox)\b/i.test(row.origin ?? '');
  return !isOfficial(row) && !looksLikeMirror(row);
}

/** Recognises a mirror of Debian or Proxmox VE by its path and component. */
function looksLikeMirror({ uri, component }: RepositoryFacts): boolean {
  if (/^(pve-|pvetest$)/.test(component) || /proxmox|\/debian\/(pve|ceph-\w+)\/?$/.test(uri)) return true;
  return /^(main|contrib|non-free(-firmware)?)$/.test(component) && /\/debian(-security)?\/?$/.test(uri);
}

export function isOfficial(row: RepositoryFacts): boolean {
  return /\b(debian\.org|proxmox\.com)\b/.test(row.uri);
}
