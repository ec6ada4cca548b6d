/** Releases up to 0.10.0 stored some fields and events under other names than those of the code. */
import type { RunEvent } from '../model/run/event.ts';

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

const eventTypes: ReadonlyMap<string, string> = new Map([
  ['loan.taken', 'change.made'],
  ['loan.returned', 'change.reverted'],
]);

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

const planLayout = {
  nodePlans: { guests: { method: true } },
  machines: { plannedWork: true, restartRisks: finding },
  skippedMachines: skipReason,
} as const;

export const savedPlanLayout = {
  ...planLayout,
  findings: finding,
} as const;

export const lastStartLayout = { findings: finding } as const;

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

const toPlainName: ReadonlyMap<string, string> = new Map(Object.entries(storedNames).map(([plain, stored]) => [stored, plain]));

/** `left` is also a name in the code, so it stays. */
export function toCurrentFieldName(name: string): string {
  return name === 'left' ? name : (toPlainName.get(name) ?? name);
}

/** Returns parsed JSON with the names of the code. It validates nothing. */
export function fromStored(value: unknown, layout: Layout | true): unknown {
  if (layout === true || typeof value !== 'object' || value === null) return value;
  if (Array.isArray(value)) return value.map((item: unknown) => fromStored(item, layout));
  // Most events have nothing to translate, and need no copy.
  if (!Object.keys(value).some((key) => Object.hasOwn(layout, toPlainName.get(key) ?? key))) return value;
  return Object.fromEntries(
    Object.entries(value).map(([key, item]: [string, unknown]) => {
      const name = toPlainName.get(key) ?? key;
      const inner = Object.hasOwn(layout, name) ? layout[name] : undefined;
      return inner === undefined || inner === false ? [key, item] : [name, fromStored(item, inner)];
    }),
  );
}

export function fromStoredEvent(stored: object): RunEvent {
  const event = fromStored(stored, eventLayout) as RunEvent;
  const type = eventTypes.get(event.type);
  return (type === undefined ? event : { ...event, type }) as RunEvent;
}
