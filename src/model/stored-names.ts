/**
 * Journals and state files keep the field names of the first releases. This module translates them where such data is read and written, so
 * that no other code uses them. JSON output has both names, as `src/cli/json/` describes.
 *
 * These stored names are values or file names, or are not translated:
 *
 * - `snapshot.json`: the cluster state, not a guest snapshot.
 * - `doing.json`: apt's progress, for display only.
 * - `quick`, `quick-boots/`: a reboot with kexec.
 * - `look`: a step or metric that reads state.
 * - `page`: the web UI.
 * - `wish`: a request to pause or cancel, or an action of the web UI. `told` says that the request was delivered.
 * - `whole`: dpkg was in a clean state, or a journal is intact.
 * - `left`: the work that remains on a machine.
 */
import type { RunEvent } from './run/event.ts';

/** Maps the name of a field in the code to its stored name. */
export const storedNames = {
  change: 'loan',
  temporaryChanges: 'loans',
  onBehalfOf: 'sake',
  offlineServices: 'doors',
  hasMessages: 'told',
  nodePlans: 'tracks',
  method: 'way',
  headline: 'what',
  evidence: 'seen',
  advice: 'next',
  skippedMachines: 'left',
  remedy: 'lift',
  plannedWork: 'gets',
  noContactReason: 'unheard',
  capacity: 'room',
  isRecovering: 'heals',
  displacedGuests: 'elsewhere',
  unreachableNodes: 'silent',
  uncheckedReason: 'unseen',
} as const;

const storedEventTypes = { 'change.made': 'loan.taken', 'change.reverted': 'loan.returned' } as const;

/**
 * Says where a document has fields of `storedNames`. Nothing else is touched, so keys that users choose are safe. Arrays are transparent.
 *
 * `true` translates a field. A nested layout also translates inside it. `false` marks a field that is stored under its name in the code,
 * although `storedNames` has that name.
 */
interface Layout {
  readonly [field: string]: Layout | boolean;
}

const temporaryChangeLayout = { onBehalfOf: true, offlineServices: true, hasMessages: true } as const;
const finding = { headline: true, evidence: true, advice: true } as const;
const plainFinding = { headline: false, evidence: false, advice: false } as const;
const pause = { ...finding, acceptable: finding } as const;
const notes = { causes: plainFinding } as const;
const postRunCheck = { unresponsive: notes, displacedGuests: true, unreachableNodes: true, uncheckedReason: true } as const;
const skipReason = { ...notes, remedy: true } as const;

export const planLayout = {
  nodePlans: { guests: { method: true } },
  machines: { plannedWork: true, restartRisks: finding },
  skippedMachines: skipReason,
} as const;

export const savedPlanLayout = {
  ...planLayout,
  findings: finding,
} as const;

export const lastStartLayout = { findings: finding } as const;

export const clusterStateLayout = {
  membership: {
    quorum: { value: { qdevice: { evidence: true } } },
    noContactReason: true,
  },
  nodes: { host: { facts: { zfs: { value: { pools: { evidence: true } } } } } },
  guestRiskFacts: { facts: { zfs: { value: { pools: { evidence: true } } } } },
  ceph: { value: { isRecovering: true } },
  storages: { value: { capacity: true } },
} as const;

/** The answers of the privileged helper to the web UI. The two processes may belong to different releases during an upgrade. */
export const webUiResultLayout = {
  ...finding,
  facts: {
    lastStart: lastStartLayout,
    schedules: { problems: { advice: false } },
    windowWait: { evidence: false, advice: false },
    silentNode: { headline: false, evidence: false, advice: false },
  },
} as const;

/** Reads the output of `proxroll plan --json` back. */
export const commandOutputLayout = { plan: planLayout, findings: finding } as const;

const eventLayout = {
  rollback: { inherited: temporaryChangeLayout, openShutdowns: temporaryChangeLayout },
  handover: {
    rollback: { inherited: temporaryChangeLayout, openShutdowns: temporaryChangeLayout },
    plan: planLayout,
    findings: finding,
    accepted: finding,
  },
  change: temporaryChangeLayout,
  plan: planLayout,
  ...pause,
  ...notes,
  failed: notes,
  unfinished: notes,
  unhealthy: notes,
  postponed: plainFinding,
  limit: { ...plainFinding, stuckGuests: { method: false } },
  findings: finding,
  accepted: finding,
  unrecoveredGuests: plainFinding,
  after: postRunCheck,
} as const;

type PlainName = keyof typeof storedNames;

/**
 * Lists the paths of the fields in `T` that need a translation which the layout `L` lacks. A field that has a stored name in the code is
 * listed too if `L` would rename it when it is read back.
 */
type MissingPaths<T, L> = T extends readonly (infer Item)[]
  ? MissingPaths<Item, L>
  : T extends object
    ? {
        [K in keyof T & (string | number)]: K extends keyof L
          ? `${K}.${MissingPaths<T[K], L[K]>}`
          : Extract<K, PlainName | (typeof storedNames)[keyof L & PlainName]> | `${K}.${MissingPaths<T[K], unknown>}`;
      }[keyof T & (string | number)]
    : never;

/** A value of this type compiles only if the layout is complete for it. Otherwise the error names the missing paths. */
export type CoveredBy<T, L> = T & ([MissingPaths<T, L>] extends [never] ? unknown : { readonly missingInLayout: MissingPaths<T, L> });

const toStoredName: ReadonlyMap<string, string> = new Map(Object.entries(storedNames));
const toPlainName = invert(toStoredName);
const toStoredType: ReadonlyMap<string, string> = new Map(Object.entries(storedEventTypes));
const toPlainType = invert(toStoredType);

function invert(names: ReadonlyMap<string, string>): ReadonlyMap<string, string> {
  return new Map([...names].map(([from, to]) => [to, from]));
}

/** Returns the value with stored names, and with its fields in the same order. */
export function toStored<T extends object, L extends Layout>(value: CoveredBy<T, L>, layout: L): object {
  return translate(value, layout, 'write') as object;
}

/** Returns parsed JSON with the names of the code. It validates nothing. */
export function fromStored(value: unknown, layout: Layout): unknown {
  return translate(value, layout, 'read');
}

export function toStoredEvent(event: RunEvent): object {
  return translateEventType(toStored(event, eventLayout), toStoredType) as object;
}

export function fromStoredEvent(event: unknown): RunEvent {
  return translateEventType(fromStored(event, eventLayout), toPlainType) as RunEvent;
}

export function getStoredEventType({ type }: RunEvent): string {
  return toStoredType.get(type) ?? type;
}

function translateEventType(event: unknown, types: ReadonlyMap<unknown, string>): unknown {
  if (typeof event !== 'object' || event === null || !('type' in event)) return event;
  const type = types.get(event.type);
  return type === undefined ? event : { ...event, type };
}

function translate(value: unknown, layout: Layout | true, direction: 'read' | 'write'): unknown {
  if (layout === true || typeof value !== 'object' || value === null) return value;
  if (Array.isArray(value)) return value.map((item: unknown) => translate(item, layout, direction));
  const getPlainName = (key: string): string => (direction === 'read' ? (toPlainName.get(key) ?? key) : key);
  // Most events have nothing to translate, and need no copy.
  if (!Object.keys(value).some((key) => Object.hasOwn(layout, getPlainName(key)))) return value;
  return Object.fromEntries(
    Object.entries(value).map(([key, item]: [string, unknown]) => {
      const name = getPlainName(key);
      const inner = Object.hasOwn(layout, name) ? layout[name] : undefined;
      if (inner === undefined || inner === false) return [key, item];
      return [direction === 'read' ? name : (toStoredName.get(name) ?? name), translate(item, inner, direction)];
    }),
  );
}
