/** apt's download cache, which takes space on the file system that holds it. Archives are named `name=version`. */
import type { SimNode } from '../hosts/node.ts';

export function storeArchive(node: SimNode, archive: string, bytes: number): void {
  node.apt.fetched.set(archive, bytes);
  addFreeBytes(node, -bytes);
}

export function deleteArchive(node: SimNode, archive: string): void {
  addFreeBytes(node, node.apt.fetched.get(archive) ?? 0);
  node.apt.fetched.delete(archive);
}

export function deleteArchiveAtPath(node: SimNode, path: string): void {
  for (const archive of node.apt.fetched.keys())
    if (path === `/var/cache/apt/archives/${formatDebFileName(archive)}`) deleteArchive(node, archive);
}

export function formatDebFileName(archive: string): string {
  return `${archive.replace('=', '_').replaceAll(':', '%3a')}_amd64.deb`;
}

export function getCacheFreeBytes(node: SimNode): number {
  return node.fileSystems[findCacheMountPoint(node)]?.freeBytes ?? 0;
}

function findCacheMountPoint({ fileSystems }: SimNode): string {
  return ['/var/cache/apt/archives', '/var/cache/apt', '/var/cache', '/var'].find((path) => path in fileSystems) ?? '/';
}

function addFreeBytes(node: SimNode, bytes: number): void {
  const mountPoint = findCacheMountPoint(node);
  const { totalBytes = 0, freeBytes = 0 } = node.fileSystems[mountPoint] ?? {};
  node.fileSystems[mountPoint] = { totalBytes, freeBytes: Math.min(totalBytes, Math.max(0, freeBytes + bytes)) };
}
