/**
 * The file modes that `stat` reports on a simulated node. Files come from the spec, while devices and folders are derived from
 * path names.
 */
import type { SimNode } from './node.ts';

/** These paths exist on every node. */
const defaultDevices = /^\/dev\/(null|random|urandom|fuse|kvm|net\/tun|loop\d+)$/;
const defaultFolders = /^\/(dev\/(net|shm|bus\/usb)|lib\/modules|proc|sys|run|tmp|usr|etc\/pve)$/;
const defaultFiles = /^\/etc\/(localtime|timezone|hosts|resolv\.conf)$/;

/** Returns the folder of a `dir` storage, which is the same on every node. */
export function getStorageFolder(storage: string): string {
  return storage === 'local' ? '/var/lib/vz' : `/srv/${storage}`;
}

/** Returns the file path of a snippet volume such as `local:snippets/mounts.sh`. */
export function getSnippetPath(volume: string): string | undefined {
  const [, storage, name] = /^([^:]+):snippets\/(.+)$/.exec(volume) ?? [];
  return storage === undefined || name === undefined ? undefined : `${getStorageFolder(storage)}/snippets/${name}`;
}

const fileModes = { device: 0o20666, disk: 0o60660, folder: 0o40755, script: 0o100755, text: 0o100644 } as const;

/** Returns the mode of a path, or `undefined` if it does not exist. A file is executable if it starts with a shebang. */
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
