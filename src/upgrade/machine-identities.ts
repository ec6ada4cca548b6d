/** Releases up to 0.10.0 stored the title of any machine in a field called `node`. */
import { isRichText } from '../model/text/rich-text.ts';

type Fields = Readonly<Record<string, unknown>>;

/** Converts an event, a plan or another document that has the field names of the code. */
export function identifyMachines<T>(document: T): T {
  return convert(document) as T;
}

function convert(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(convert);
  if (typeof value !== 'object' || value === null || isRichText(value)) return value;
  const isRenamed = namesAnyMachine(value as Fields);
  return Object.fromEntries(Object.entries(value).map(([key, item]) => [isRenamed && key === 'node' ? 'machine' : key, convert(item)]));
}

/** Recognises a step, a machine's plan, the end of a turn, the packages added to it, and a change that a step undoes. */
function namesAnyMachine(fields: Fields): boolean {
  const isStep = 'id' in fields && 'why' in fields;
  const isEndOfTurn = 'left' in fields && fields['type'] !== 'ceph.done';
  return isStep || isEndOfTurn || 'plannedWork' in fields || fields['type'] === 'packages.added' || ('kind' in fields && 'back' in fields);
}
