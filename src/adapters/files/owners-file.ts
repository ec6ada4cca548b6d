/** Replaces a file that belongs to the administrator. */
import { open, readFile, realpath, rename, rm, stat } from 'node:fs/promises';
import { dirname } from 'node:path';

/** A kill or a full disk leaves the old content or the new one. The mode and the owner stay, and so does a symbolic link to the file. */
export async function replaceOwnersFile(path: string, content: string | Uint8Array): Promise<void> {
  const target = await realpath(path);
  const temporary = `${target}.proxroll-new`;
  const { mode, uid, gid } = await stat(target);
  try {
    const handle = await open(temporary, 'w', 0o600);
    try {
      // The cluster file system sets both by itself, and refuses to change them.
      const created = await handle.stat();
      if (created.uid !== uid || created.gid !== gid) await handle.chown(uid, gid);
      if (created.mode !== mode) await handle.chmod(mode & 0o7777);
      await handle.writeFile(content);
      await handle.sync();
    } finally {
      await handle.close();
    }
    await rename(temporary, target);
    const folder = await open(dirname(target), 'r');
    await folder.sync().finally(() => folder.close());
  } catch (error) {
    // The error of a write has no path, and its message must say which disk is full.
    throw Object.assign(error as Error, { path });
  } finally {
    await rm(temporary, { force: true });
  }
}

/** A missing file is first created empty, which also works through a symbolic link whose target is missing. */
export async function rewriteOwnersFile(path: string, change: (bytes: Uint8Array) => Uint8Array, mode = 0o644): Promise<void> {
  await (await open(path, 'a', mode)).close();
  await replaceOwnersFile(path, change(await readFile(path)));
}
