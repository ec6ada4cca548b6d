/** Replaces a file that belongs to the administrator. */
import { open, realpath, rename, rm, stat } from 'node:fs/promises';

/** A kill or a full disk leaves the old content or the new one. The mode and the owner stay, and so does a symbolic link to the file. */
export async function replaceOwnersFile(path: string, text: string): Promise<void> {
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
      await handle.writeFile(text);
      await handle.sync();
    } finally {
      await handle.close();
    }
    await rename(temporary, target);
  } finally {
    await rm(temporary, { force: true });
  }
}
