/** Reads `/etc/pve/ceph.conf`. */
import { readOnlyCommand, commandTimeoutsMs } from '../core/command.ts';
import { splitAndSortList } from '../core/lenient-json.ts';
import { optionalFileQuery, createUnparsableOutputError, type Query } from '../core/query.ts';

/**
 * Checks whether the cluster runs its own Ceph. If it does not, callers must not run any other Ceph query. A ceph.conf that names no
 * monitor is left over from an unfinished setup, because `pveceph` writes `mon_host` when it creates the first monitor.
 */
export const cephConfiguredQuery: Query<boolean> = configQuery(false, (text) =>
  /^[ \t]*(mon[ _-]host[ \t]*=[ \t]*[^\s#;]|\[mon\.)/m.test(text),
);

/** Lists Ceph's public and cluster networks in CIDR notation, such as `10.0.0.0/24`. */
export const cephNetworksQuery: Query<readonly string[]> = configQuery([], (text) => {
  const lines = text.matchAll(/^[ \t]*(?:public|cluster)[ _-]network[ \t]*=[ \t]*([^#;\n]*)/gm);
  return [...new Set([...lines].flatMap(([, networks]) => splitAndSortList(networks)))];
});

function configQuery<T>(missing: T, parse: (text: string) => T): Query<T> {
  return optionalFileQuery(readOnlyCommand(commandTimeoutsMs.file, 'cat', '/etc/pve/ceph.conf'), missing, (text, source) => {
    if (!/^[ \t]*\[\w[^\]\n]*\]/m.test(text)) throw createUnparsableOutputError(source, 'a section', undefined);
    return parse(text);
  });
}
