/** Reads what decides the names of a node's physical network interfaces. Source: `man systemd.link`, `man udevadm`. */
import { commandTimeoutsMs, readOnlyCommand, splitCommandLineAtSpaces } from '../../../../clients/core/command.ts';
import { createUnparsableOutputError, nonEmptyLines, rawQuery, textQuery, type Query } from '../../../../clients/core/query.ts';

const interfaceNamePattern = /^[\w.@-]{1,15}$/;

/** Lists the interfaces that belong to a device, as opposed to bridges, bonds, VLANs and the interfaces of guests. */
export const physicalInterfaceNamesQuery: Query<readonly string[]> = textQuery(
  readOnlyCommand(
    commandTimeoutsMs.file,
    ...splitCommandLineAtSpaces('find /sys/class/net -maxdepth 1 -type l -not -lname */devices/virtual/* -printf %f\\n'),
  ),
  (text, source) => {
    const names = nonEmptyLines(text);
    const invalid = names.find((name) => !interfaceNamePattern.test(name));
    if (invalid !== undefined) throw createUnparsableOutputError(source, 'an interface name', invalid);
    return [...names].sort();
  },
);

/** Lists the names that `.link` files assign. `pve-network-interface-pinning` writes its files below `/usr/local`. */
export const pinnedInterfaceNamesQuery: Query<readonly string[]> = rawQuery(
  readOnlyCommand(
    commandTimeoutsMs.file,
    ...splitCommandLineAtSpaces('grep -Rhs --include=*.link Name /etc/systemd/network /usr/local/lib/systemd/network'),
  ),
  (result, source, fail) => {
    // grep exits with 2 if one of the folders is missing, even if it found matches in the other.
    if (result.exitCode > 2) throw fail();
    if (result.exitCode === 0 && !result.stdout.includes('Name')) throw createUnparsableOutputError(source, 'a Name line', result.stdout);
    return nonEmptyLines(result.stdout).flatMap((line) => /^Name\s*=\s*(\S+)$/.exec(line.trim())?.[1] ?? []);
  },
);

/** Returns the name that the installed udev would give the interface at the next boot, or `undefined` if it keeps the kernel's name. */
export function nextBootInterfaceNameQuery(name: string): Query<string | undefined> {
  return textQuery(
    readOnlyCommand(commandTimeoutsMs.systemd, 'udevadm', 'test-builtin', 'net_setup_link', `/sys/class/net/${name}`),
    (text, source) => {
      const nextName = nonEmptyLines(text).flatMap((line) => /^ID_NET_NAME=(.*)$/.exec(line.trim())?.[1] ?? [])[0];
      if (nextName !== undefined && !interfaceNamePattern.test(nextName))
        throw createUnparsableOutputError(source, 'ID_NET_NAME', nextName);
      return nextName;
    },
  );
}
