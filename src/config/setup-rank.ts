/**
 * Lets the owner's settings overrule those between the heading and the ending of `proxroll setup`, where a repeated key would otherwise be
 * an error. Schedules, receivers and machines are not overruled: one that replaced setup's nightly run would lose its limit to the guests.
 */
import { isMap, isNode, isScalar, type Document, type Pair, type YAMLMap } from 'yaml';
import { parsePatchSwitch } from './sections/guest-patch.ts';
import { setupEnding, setupHeading } from './suggested-lines.ts';

/** Returns a test of whether an offset in the text is among the lines of setup. */
export function locateSetupLines(text: string): (offset: number) => boolean {
  const start = text.lastIndexOf(setupHeading);
  const end = start < 0 ? -1 : text.indexOf(setupEnding, start);
  return (offset) => offset > start && offset < end;
}

/** Changes the document in place. Its repeated sections must have been merged. */
export function removeOverruledSettings({ contents }: Document, isSetupOffset: (offset: number) => boolean): void {
  const isFromSetup = ({ key }: Pair): boolean => isNode(key) && isSetupOffset(key.range?.[0] ?? 0);
  const resolve = (map: YAMLMap, path: readonly string[]): void => {
    const owned = new Map(map.items.flatMap((pair) => (isFromSetup(pair) ? [] : [[String(pair.key), pair] as const])));
    map.items = map.items.filter((pair) => {
      const own = isFromSetup(pair) ? owned.get(String(pair.key)) : undefined;
      if (own === undefined) return true;
      if (path.join('.') !== 'guests.patch') return !isScalar(pair.value);
      own.value = combineGuestEntries(own.value, pair.value);
      return false;
    });
    for (const { key, value } of map.items)
      if (isMap(value) && (path[0] ?? String(key)) === 'guests') resolve(value, [...path, String(key)]);
  };
  if (isMap(contents)) resolve(contents, []);
}

/** Setup's entry keeps the settings that the owner's lacks, such as `snapshot: keep` for a database. */
function combineGuestEntries(own: unknown, fromSetup: unknown): unknown {
  if (!isMap(fromSetup)) return own;
  if (isScalar(own)) return parsePatchSwitch(own.value) === true || own.value === fromSetup.get('name') ? fromSetup : own;
  if (isMap(own)) own.items.push(...fromSetup.items);
  return own;
}
