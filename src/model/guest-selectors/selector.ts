/** The one notation for saying which guests are meant, in the configuration and on the command line. */
import { omitUndefined } from '../omit-undefined.ts';
import type { GuestKind } from '../guests/guest.ts';

export type GuestSelector =
  | { readonly kind: 'vmid'; readonly vmid: number }
  | { readonly kind: 'name'; readonly name: string }
  | { readonly kind: 'tag'; readonly tag: string }
  | { readonly kind: 'pool'; readonly pool: string }
  | { readonly kind: 'type'; readonly type: GuestKind }
  | { readonly kind: 'all' };

/** What selectors can ask about a guest. `GuestFacts` has this shape. */
export interface SelectableGuest {
  readonly vmid: number;
  readonly kind: GuestKind;
  /** The name is empty while the guest's node has not reported it. */
  readonly name: string;
  readonly configuredName?: string;
  readonly formerNames?: readonly string[];
  readonly tags: readonly string[];
  readonly pool?: string;
  readonly unknownGroups?: readonly ('tag' | 'pool')[];
}

export const guestSelectorForms = 'a VMID, the name of a guest, tag:NAME, pool:NAME, type:ct, type:vm or all';

/** Extracts the VMID from a text such as `113`, `ct 113`, `vm:113` or `lxc/113`. */
export function parseVmidReference(text: string): number | undefined {
  const [, digits] = /^\s*(?:(?:vm|ct|lxc|qemu|guest|vmid)\s*[\s:/#]\s*)?#?0*([1-9]\d{2,8})\s*$/i.exec(text) ?? [];
  return digits === undefined ? undefined : Number(digits);
}

/** Reads a VMID that a person has typed, perhaps with the name after it, as in `ct 113 (wiki)`. */
export function parseTypedGuest(text: string): { readonly vmid: number; readonly name: string | undefined } | undefined {
  const [, reference = text, name] = /^([^(]*)\((.*)\)\s*$/.exec(text) ?? [];
  const vmid = parseVmidReference(reference);
  return vmid === undefined ? undefined : { vmid, name };
}

const namePattern = /^[a-z0-9][a-z0-9.-]{0,252}$/i;
const tagPattern = /^\w[\w.+-]{0,252}$/;
const poolPattern = /^[\w.-]{1,128}(\/[\w.-]{1,128}){0,2}$/;

/** A key such as `default` or `snapshot` among selectors is far more likely a mistake than the name of a guest. */
const keywordPattern =
  /^(\d+|all|any|default|others?|guests?|(ct|lxc|container|vm|qemu|name|tag|pool|type|vmid|snapshot|check)s?|upgrade|update|reboot|ssh|policy|exclude|except)$/i;

function parseGuestType(word: string): GuestKind | undefined {
  if (/^(ct|lxc|container)s?$/i.test(word)) return 'lxc';
  return /^(vm|qemu|kvm)s?$/i.test(word) ? 'qemu' : undefined;
}

/** Returns `undefined` if the text is no selector. `name:all` stands for a guest whose name would be read as something else. */
export function parseGuestSelector(input: string): GuestSelector | undefined {
  const text = input.trim();
  if (text.length > 400) return undefined;
  const vmid = parseVmidReference(text);
  if (vmid !== undefined) return { kind: 'vmid', vmid };
  if (/^(all|\*)$/i.test(text)) return { kind: 'all' };
  const colon = text.indexOf(':');
  if (colon === -1) return namePattern.test(text) && !/^\d+$/.test(text) ? { kind: 'name', name: text } : undefined;
  const value = text.slice(colon + 1).trim();
  switch (text.slice(0, colon).trim().toLowerCase()) {
    case 'name':
      return namePattern.test(value) ? { kind: 'name', name: value } : undefined;
    case 'tag':
      return tagPattern.test(value) ? { kind: 'tag', tag: value } : undefined;
    case 'pool':
      return poolPattern.test(value) ? { kind: 'pool', pool: value } : undefined;
    case 'type': {
      const type = parseGuestType(value);
      return type === undefined ? undefined : { kind: 'type', type };
    }
    default:
      return undefined;
  }
}

/** Returns the one spelling under which a selector is stored and printed. */
export function formatGuestSelector(selector: GuestSelector): string {
  switch (selector.kind) {
    case 'vmid':
      return String(selector.vmid);
    case 'name':
      return keywordPattern.test(selector.name) ? `name:${selector.name}` : selector.name;
    case 'tag':
      return `tag:${selector.tag}`;
    case 'pool':
      return `pool:${selector.pool}`;
    case 'type':
      return selector.type === 'lxc' ? 'type:ct' : 'type:vm';
    case 'all':
      return 'all';
  }
}

interface SelectorGroup {
  readonly kind: GuestSelector['kind'];
  readonly selectors: readonly GuestSelector[];
}

/** Lists every selector that is known to match the guest, with the most specific kind first. */
export function listMatchingSelectors(guest: SelectableGuest): readonly SelectorGroup[] {
  const { vmid, tags, pool, formerNames = [] } = guest;
  const name = findGuestName(guest);
  return [
    { kind: 'vmid', selectors: [{ kind: 'vmid', vmid }] },
    { kind: 'name', selectors: name === undefined ? [] : [{ kind: 'name', name }] },
    ...formerNames.map((former): SelectorGroup => ({ kind: 'name', selectors: [{ kind: 'name', name: former }] })),
    { kind: 'tag', selectors: tags.map((tag) => ({ kind: 'tag', tag })) },
    { kind: 'pool', selectors: pool === undefined ? [] : [{ kind: 'pool', pool }] },
    { kind: 'type', selectors: [{ kind: 'type', type: guest.kind }] },
    { kind: 'all', selectors: [{ kind: 'all' }] },
  ];
}

export function findGuestName({ name, configuredName }: Pick<SelectableGuest, 'name' | 'configuredName'>): string | undefined {
  return name === '' ? configuredName : name;
}

/** Lists the kinds of selector that ask about something that could not be read. */
export function listUnknownSelectorKinds(guest: SelectableGuest): readonly GuestSelector['kind'][] {
  return [...(findGuestName(guest) === undefined ? (['name'] as const) : []), ...(guest.unknownGroups ?? [])];
}

/**
 * Tags are equal in any letter case. Proxmox VE stores a tag in lower case unless the cluster's tag style is case-sensitive, so the
 * spelling that an administrator has typed may not be the stored one.
 */
export function isSameTag(a: string, b: string): boolean {
  return a.toLowerCase() === b.toLowerCase();
}

export function hasTag({ tags }: Pick<SelectableGuest, 'tags'>, tag: string): boolean {
  return tags.some((own) => isSameTag(own, tag));
}

/** Names and pools must be equal, including their case. A pool does not include the pools that are nested in it. */
export function matchGuestSelector(selector: GuestSelector, guest: SelectableGuest): 'match' | 'no-match' | 'unknown' {
  if (listUnknownSelectorKinds(guest).includes(selector.kind)) return 'unknown';
  if (selector.kind === 'tag') return hasTag(guest, selector.tag) ? 'match' : 'no-match';
  const text = formatGuestSelector(selector);
  const own = listMatchingSelectors(guest).flatMap(({ selectors }) => selectors);
  return own.some((other) => formatGuestSelector(other) === text) ? 'match' : 'no-match';
}

/** Copies only what selectors ask about, for storing it. */
export function toSelectableGuest({
  vmid,
  kind,
  name,
  configuredName,
  formerNames,
  tags,
  pool,
  unknownGroups,
}: SelectableGuest): SelectableGuest {
  return { vmid, kind, name, tags, ...omitUndefined({ configuredName, formerNames, pool, unknownGroups }) };
}
