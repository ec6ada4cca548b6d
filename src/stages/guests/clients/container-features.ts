/** Reads a container's option `features`. Source: PVE::LXC::Config. */
import { commandTimeoutsMs, readOnlyCommand } from '../../../clients/core/command.ts';
import { createUnparsableOutputError, textQuery, type Query } from '../../../clients/core/query.ts';

/** Lists the features in effect, such as `nesting=1`. A change that waits for the container's restart is in a later section. */
export function containerFeaturesQuery(node: string, vmid: number): Query<readonly string[]> {
  return textQuery(readOnlyCommand(commandTimeoutsMs.file, 'cat', `/etc/pve/nodes/${node}/lxc/${vmid}.conf`), (text, source) => {
    const [current = ''] = text.split(/^\[/m);
    // The error quotes nothing, because the file may hold a password.
    if (!/^rootfs: /m.test(current)) throw createUnparsableOutputError(source, "a container's configuration", '');
    return /^features: (\S+)/m.exec(current)?.[1]?.split(',') ?? [];
  });
}
