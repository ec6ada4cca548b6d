/** Types of values that several keys have. */
import { z } from 'zod';
import { parseHostAndPort } from '../../model/network/address.ts';

/** For a message that is complete without the value. */
export const completeMessageParams = { together: true };

export const absolutePathSchema = z.string().startsWith('/', 'must be an absolute path');

/** @param key or the path to it @param what is said as it is, without the value */
export function addSchemaIssue({ addIssue }: z.core.$RefinementCtx, key: string | readonly string[], what: string): void {
  addIssue({ code: 'custom', path: [key].flat(), message: what, params: completeMessageParams });
}

export const vmidSchema = z.int().min(100).max(999_999_999);
export const portSchema = z.int().min(1).max(65535);
export const userNameSchema = z.string().regex(/^[a-z_][a-z0-9_-]*$/, {
  error: ({ input }) => {
    const [, beforeGroup] = /^([a-z_][a-z0-9_-]*)[:.]/.exec(String(input)) ?? [];
    return `must be a user name${beforeGroup === undefined ? '' : `: write ${beforeGroup}`}`;
  },
});

/** @returns the vmid in `113`, `ct 113`, `vm:113` or `lxc/113` */
export function parseVmidReference(text: string): number | undefined {
  const [, digits] = /^\s*(?:(?:vm|ct|lxc|qemu|guest|vmid)\s*[\s:/#]\s*)?#?0*([1-9]\d{2,8})\s*$/i.exec(text) ?? [];
  return digits === undefined ? undefined : Number(digits);
}

export const vmidKeySchema = z
  .string()
  .refine((text) => parseVmidReference(text) !== undefined, {
    error: ({ input }) => {
      const [vmid, another] = String(input).match(/(?<!\d)[1-9]\d{2,8}(?!\d)/g) ?? [];
      if (another !== undefined) return 'must be one VMID: write a line for each guest';
      return vmid === undefined ? 'must be a VMID such as 110' : `must be a VMID: write ${vmid}`;
    },
  })
  .overwrite((text) => String(parseVmidReference(text) ?? text));

/** A guest by its vmid, a machine by its name under `machines`, or a node. */
const machineReferenceMessage = 'must be the VMID of a guest, a name under machines, or the name of a node';
export const machineReferenceSchema = z
  .union(
    [
      vmidSchema,
      z.string().refine((text) => parseVmidReference(text) !== undefined || /^(?!\s*\d*\s*$)[^\p{C}/]+$/u.test(text), {
        error: machineReferenceMessage,
        abort: true,
      }),
    ],
    { error: machineReferenceMessage },
  )
  .transform((said) => (typeof said === 'number' ? said : (parseVmidReference(said) ?? said.normalize('NFC').trim())));

export const hostSchema = z.string().transform((text, { addIssue }) => {
  const [address = '', user] = text.split('@').reverse();
  const found = parseHostAndPort(address);
  if (found !== undefined && found.port === undefined && user === undefined) return found.host;
  // `coerce-values.ts` has moved them to their own keys, unless those say something else.
  const key = user === undefined ? 'port' : 'user';
  addIssue(
    found === undefined || user?.includes(':') === true
      ? { code: 'custom', message: 'must be an address or a host name' }
      : { code: 'custom', message: `has another ${key} than the setting ${key}: write host: ${found.host}`, params: completeMessageParams },
  );
  return z.NEVER;
});

/** Root if there is no user. */
export const sshLoginSchema = z
  .string()
  .refine((text) => normalizeSshLogin(text) !== undefined, 'must be USER@ADDRESS, or USER@ADDRESS:PORT')
  .transform((text) => normalizeSshLogin(text) ?? text);

function normalizeSshLogin(text: string): string | undefined {
  const [, user = 'root', address = ''] = /^(?:ssh:\/\/)?(?:([a-z_][a-z0-9_-]*)@)?([^@/]+)\/?$/.exec(text.trim()) ?? [];
  return parseHostAndPort(address) === undefined ? undefined : `${user}@${address}`;
}

/** A word without anything that is special to a shell. */
const shellWordPattern = /(?:'([^']*)'|"([^"$`\\]*)"|([\w@%+=:,./-]+))(?=\s|$)\s*/y;

/** @returns nothing for a text that needs a shell */
function splitCommandLine(text: string): readonly string[] | undefined {
  const words: string[] = [];
  shellWordPattern.lastIndex = 0;
  for (let at = 0; at < text.length; at = shellWordPattern.lastIndex) {
    const found = shellWordPattern.exec(text);
    if (found === null) return undefined;
    words.push(found[1] ?? found[2] ?? found[3] ?? '');
  }
  return words;
}

/** A blank behind the last slash separates words; one before it may be part of a folder. */
const severalWordsPattern = /^[^/]*\s|\s[-/]|\s[^/]*$/;

/** `/opt/my app/reload now`. */
const ambiguousPathPattern = /^\/\S+\s+[^\s/-][^\s/]*\/.*\s/;

/** A list of words, or one text with all of them that needs no shell. */
export const commandArgvSchema = z
  .union([z.string(), z.array(z.string())], { error: 'must be a program and its arguments, such as [systemctl, reload, nginx]' })
  .transform((said, { addIssue }): readonly string[] => {
    const given = typeof said === 'string' ? [said] : said;
    const [first = ''] = given;
    // A path with a blank is complete if its arguments are in the list.
    const isText = severalWordsPattern.test(first) && (given.length === 1 || !/^\/(?!.*\s-)/.test(first));
    const words = isText && given.length === 1 ? splitCommandLine(first.trim()) : given;
    const wrong = (message: string) => addIssue({ code: 'custom', message, params: completeMessageParams });
    const isForShell = /^~\/|\$/.test(words?.[0] ?? '') || given.some((word) => word === '&&' || word === '||');
    if (words === undefined || isForShell) wrong(formatShellCommandHint(given.join(' ')));
    else if (words.length === 1 && /^(no|none|nothing|never|off)$/i.test(first))
      wrong(`must be a program and its arguments; to run nothing, write ['true']`);
    else if (isText && given.length === 1 && ambiguousPathPattern.test(first))
      wrong(`must be a list of words, because of the blanks: [${words.join(', ')}]`);
    else if (isText && given.length > 1) {
      const all = given.map((text) => splitCommandLine(text.trim()) ?? []);
      const isOne = all.slice(1).every(({ length }) => length === 1);
      wrong(isOne ? `must be a list of words: [${all.flat().join(', ')}]` : formatShellCommandHint(given.join(' && ')));
    } else if (words.length === 0 || words.includes(''))
      wrong('must be a program and its arguments, none of them empty: [systemctl, reload, nginx]');
    return words ?? [];
  });

function formatShellCommandHint(text: string): string {
  return `must be one program with its arguments; for a shell command write [sh, -c, ${JSON.stringify(text)}]`;
}

const macGroupings: readonly (readonly [groups: number, digits: RegExp])[] = [
  [6, /^[0-9a-f]{1,2}$/],
  [3, /^[0-9a-f]{4}$/],
  [2, /^[0-9a-f]{6}$/],
  [1, /^[0-9a-f]{12}$/],
];

/** @returns `74:ac:b9:00:00:01`, however it is written */
export function parseMacAddress(text: string): string | undefined {
  const groups = text
    .trim()
    .toLowerCase()
    .split(/[:.\s-]/);
  if (!macGroupings.some(([count, digits]) => groups.length === count && groups.every((group) => digits.test(group)))) return undefined;
  const all = groups.map((group) => (groups.length === 6 ? group.padStart(2, '0') : group)).join('');
  return (all.match(/../g) ?? []).join(':');
}

export const macAddressSchema = z
  .string()
  .refine((text) => parseMacAddress(text) !== undefined, 'must be a MAC address, such as 74:ac:b9:00:00:01')
  .transform((text) => parseMacAddress(text) ?? text);

/** No slashes, quotes or invisible characters: names are part of ids and logs. */
const nameCharacters = String.raw`\p{L}\p{M}\p{N} ()&+.,_'\u2019-`;
const namePattern = new RegExp(String.raw`^[\p{L}\p{N}]([${nameCharacters}]{0,62}[\p{L}\p{M}\p{N})_-])?$`, 'u');

/** @returns the nearest name that is allowed, or nothing */
export function suggestValidName(text: string): string {
  return text
    .normalize('NFC')
    .replaceAll(/\s*[/\\|:@]+\s*/g, '-')
    .replaceAll(new RegExp(`[^${nameCharacters}]+`, 'gu'), '')
    .replace(/^[^\p{L}\p{N}]+/u, '')
    .slice(0, 64)
    .replace(/[^\p{L}\p{M}\p{N})]+$/u, '');
}

function formatInvalidName({ input }: { readonly input?: unknown }): string {
  const better = suggestValidName(String(input));
  return `must be a name of letters, digits, blanks and ( ) & + . , _ ' -, at most 64${better === '' ? '' : `: write ${better}`}`;
}

export const userChosenNameSchema = z.string().normalize('NFC').regex(namePattern, { error: formatInvalidName });

export const machineNameSchema = userChosenNameSchema.refine((text) => parseVmidReference(text) === undefined, {
  error: ({ input }) => `must not be a number, because that is a guest: write machine-${String(parseVmidReference(String(input)))}`,
});
