/** Finds repository keys that depend on SHA-1, which apt 3 rejects. Source: doc/DETAILS of GnuPG, seen with 2.2. */
import { commandTimeoutsMs, readOnlyCommand, splitCommandLineAtSpaces } from '../../../../clients/core/command.ts';
import { createUnparsableOutputError, nonEmptyLines, rawQuery, textQuery, type Query } from '../../../../clients/core/query.ts';

/** Lists the keyrings that apt trusts for every repository, except those of Debian and Proxmox. */
export const thirdPartyKeyringsQuery: Query<readonly string[]> = rawQuery(
  readOnlyCommand(commandTimeoutsMs.file, ...splitCommandLineAtSpaces('find /etc/apt/trusted.gpg.d -maxdepth 1')),
  (result, source, fail) => {
    if (result.exitCode > 1) throw fail();
    // find lists the folder itself first, even if it is empty.
    if (result.exitCode === 0 && !result.stdout.startsWith('/etc/apt/trusted.gpg.d'))
      throw createUnparsableOutputError(source, 'a list of keyrings', result.stdout);
    return nonEmptyLines(result.stdout)
      .filter((path) => /^\/etc\/apt\/trusted\.gpg\.d\/(?!debian-archive-|proxmox-)[\w.-]+\.(gpg|asc)$/.test(path))
      .sort();
  },
);

/** These options keep gpg from reading or creating anything in root's home directory. */
const showKeysArgv = splitCommandLineAtSpaces(
  'gpg --batch --no-options --homedir /nonexistent --no-keyring --trust-model always --with-colons --with-sig-list --show-keys --',
);

const sha1AlgorithmId = '2';

/**
 * Lists the ids of the primary keys and signing subkeys whose self-signatures all use SHA-1.
 *
 * @param keyring The path of a keyring file, or an ASCII-armoured key.
 */
export function sha1KeyIdsQuery(keyring: { readonly path: string } | { readonly armoured: string }): Query<readonly string[]> {
  const command = readOnlyCommand(commandTimeoutsMs.file, ...showKeysArgv, 'path' in keyring ? keyring.path : '-');
  return textQuery('path' in keyring ? command : { ...command, stdin: keyring.armoured }, (text, source) => {
    const keys: { id: string; isNeeded: boolean; hashes: string[] }[] = [];
    let primaryId: string | undefined;
    for (const fields of nonEmptyLines(text).map((line) => line.split(':'))) {
      const [type, validity = '', , , id = ''] = fields;
      if (type === 'pub') primaryId = id;
      const isUsable = !['e', 'r'].includes(validity) && /^[0-9A-F]{16}$/.test(id);
      if (type === 'pub' || type === 'sub')
        keys.push({ id, isNeeded: isUsable && (type === 'pub' || fields[11]?.includes('s') === true), hashes: [] });
      else if (type === 'sig' && id === primaryId) keys.at(-1)?.hashes.push(fields[15] ?? '');
    }
    if (keys.length === 0) throw createUnparsableOutputError(source, 'a key', text);
    return keys
      .filter(({ isNeeded, hashes }) => isNeeded && hashes.length > 0 && hashes.every((hash) => hash === sha1AlgorithmId))
      .map(({ id }) => id);
  });
}
