/** The network shares that a host mounts from its fstab. */
import { parseSimFstab } from './boot-blockers.ts';
import { resolveHost } from './host-names.ts';
import type { SimNode } from './node.ts';
import type { WorldSpec } from '../world/spec.ts';

export interface SimShare {
  readonly source: string;
  readonly target: string;
  readonly type: 'nfs4' | 'cifs';
  readonly isReadOnly?: true;
  /** The server's address. */
  readonly server: string;
  /** A share with `x-systemd.automount` is idle, and one with only `noauto` is not mounted on the node. A container keeps its own mount. */
  readonly state: 'mounted' | 'idle' | 'unmounted';
}

/** The shares were mounted at boot, so later edits of the fstab do not count. */
export function listShares({ spec }: Pick<SimNode, 'spec'>, world: WorldSpec): readonly SimShare[] {
  return parseSimFstab(spec.files?.['/etc/fstab'] ?? '').flatMap(({ source, target, options }): readonly SimShare[] => {
    const [, smbServer, nfsServer] = /^(?:\/\/([^/]+)\/|([^/:]+):\/)/.exec(source) ?? [];
    const server = smbServer ?? nfsServer;
    const state = options.includes('x-systemd.automount') ? 'idle' : options.includes('noauto') ? 'unmounted' : 'mounted';
    return server === undefined
      ? []
      : [
          {
            source,
            target,
            server: resolveHost(world, server),
            state,
            type: smbServer === undefined ? 'nfs4' : 'cifs',
            ...(options.includes('ro') ? { isReadOnly: true } : {}),
          },
        ];
  });
}
