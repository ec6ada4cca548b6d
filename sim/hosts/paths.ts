/** What lies under a path of a simulated node, as the mode that stat tells. Its files are those of the spec; devices and folders follow from names. */
import type { SimNode } from './node.ts';

/** Every node has these. */
const defaultDevices = /^\/dev\/(null|random|urandom|fuse|kvm|net\/tun|loop\d+)$/;
const defaultFolders = /^\/(dev\/(net|shm|bus\/usb)|lib\/modules|proc|sys|run|tmp|usr|etc\/pve)$/;
const defaultFiles = /^\/etc\/(localtime|timezone|hosts|resolv\.conf)$/;

/** Where a storage of the type `dir` lies on each node. */
export function getStorageFolder(storage: string): string {
  return storage === 'local' ? '/var/lib/vz' : `/srv/${storage}`;
}

/** The file of a snippet: `local:snippets/mounts.sh`. */
export function getSnippetPath(volume: string): string | undefined {
  const [, storage, name] = /^([^:]+):snippets\/(.+)$/.exec(volume) ?? [];
  return storage === undefined || name === undefined ? undefined : `${getStorageFolder(storage)}/snippets/${name}`;
}

const fileModes = { device: 0o20666, disk: 0o60660, folder: 0o40755, script: 0o100755, text: 0o100644 } as const;

/** @returns nothing when there is no such path; a file is executable when it begins as a script does */
export function getFileMode(node: SimNode, path: string): number | undefined {
  const text = node.files.get(path);
  if (text === undefined) {
    if (defaultFolders.test(path) || [...node.files.keys()].some((file) => file.startsWith(`${path}/`))) return fileModes.folder;
    if (defaultFiles.test(path)) return fileModes.text;
    return defaultDevices.test(path) ? fileModes.device : undefined;
  }
  if (/^\/dev\/(sd|nvme|mapper\/|disk\/)/.test(path)) return fileModes.disk;
  if (path.startsWith('/dev/')) return fileModes.device;
  return text.startsWith('#!') ? fileModes.script : fileModes.text;
}
