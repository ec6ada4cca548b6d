/** Lists the words that the output of a command may keep: those that proxroll's messages, parsers and simulator know. */
import { isPublicWord } from '../public-words.ts';
import { getSourceWords } from '../source-words.ts';

/** A letter may be escaped as in JSON, in a URL or by systemd. Other escapes, and a terminal's colours, match as the first group. */
export const wordPattern: RegExp = new RegExp(
  String.raw`(\\[\\bfnrt]|\\x2[0d]|\\u00[01][\da-f]|\x1b\[[\d;]{0,20}[mK])|(?:[\p{L}\p{N}\p{M}]|\\u[\da-fA-F]{4}|(?:\\x|%)[89a-fA-F][\da-fA-F])+`,
  'gu',
);

const calendarWords = 'mon tue wed thu fri sat sun jan feb mar apr may jun jul aug sep oct nov dec';

/** No parser needs these keys and values, but they make the output readable. */
const toolWords = `
  bios cicustom cipassword citype ciupgrade ciuser cpulimit cpuunits dri exitstatus iothread l26 mailto mapper monhost mountpoint ovmf qdisc
  scsihw searchdomain smbios1 snaptime sparse sshkeys vcpus vmgenid`;

const publicShapes: readonly RegExp[] = [
  /^\d+(ms|min|[smhdz]|[kmgtp]i?b?)?$/,
  // The middle of a time stamp.
  /^\d\dt\d\d$/,
  /^(vmbr|bond|eth|nic|vlan|ring|link|serial|parallel|virtiofs|ipconfig|numa|card|renderd|tty(s|usb|acm)|md|zd|loop|drbd|ata|pve|v)\d{1,4}$/,
  /^(en|wl)([opsfdv]\d{1,3}|np\d){1,5}$|^(tap|veth|fwbr|fwpr|fwln)\d{3,9}[ip]\d{1,2}$/,
  /^[sv]d[a-z]\d{0,2}$|^nvme\d{1,2}(n\d{1,2}(p\d{1,2})?)?$|^deb\d\d(u\d{1,2})?$/,
];

let knownWords: ReadonlySet<string> | undefined;

export function isPublicOutputWord(word: string): boolean {
  const { messageWords, outputWords } = getSourceWords();
  knownWords ??= new Set(`${messageWords} ${outputWords} ${calendarWords} ${toolWords}`.split(/[^a-z\d]+/));
  const lowerCase = word.toLowerCase();
  return knownWords.has(lowerCase) || publicShapes.some((shape) => shape.test(lowerCase)) || isPublicWord(lowerCase);
}
