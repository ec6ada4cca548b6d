/** Parses the property strings in guest configs. These are comma-separated `name=value` options, of which the first may omit its name. */

/**
 * Returns the value of the option that may be written first without its name. For example, for the name `file`, both `local:1,size=1G` and
 * `file=local:1,size=1G` yield `local:1`.
 */
export function getPropertyStringUnnamedValue(value: string, name: string): string | undefined {
  const first = value.split(',')[0] ?? '';
  // A volume path may contain an equals sign, so the first part only counts as a named option if a plain word precedes the sign.
  return getPropertyStringValue(value, name) ?? (first === '' || /^[a-z_-]+=/.test(first) ? undefined : first);
}

export function getPropertyStringValue(value: string, name: string): string | undefined {
  const found = value.split(',').find((part) => part.startsWith(`${name}=`));
  return found?.slice(name.length + 1);
}
