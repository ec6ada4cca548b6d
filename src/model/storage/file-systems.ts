/** Relates paths to a host's file systems. */
import type { FileSystemFacts } from '../cluster/node.ts';

/** Returns the file system with the longest mount point that contains the path, or `undefined` if not even `/` is listed. */
export function findFileSystemForPath(path: string, rows: readonly FileSystemFacts[]): FileSystemFacts | undefined {
  return rows
    .filter((row) => row.mountPoint === '/' || row.mountPoint === path || path.startsWith(`${row.mountPoint}/`))
    .sort((a, b) => b.mountPoint.length - a.mountPoint.length)[0];
}
