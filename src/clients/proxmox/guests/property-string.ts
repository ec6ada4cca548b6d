/** Values of guest configs: options with commas between them. The first may have no name. */

/** The part that may have no name: `scsi0: local:1,size=1G` or `scsi0: file=local:1,size=1G`. */
export function getDefaultProperty(value: string, name: string): string | undefined {
  const first = value.split(',')[0] ?? '';
  // The path of a volume may contain an equals sign, so only a plain word before it is an option.
  return getPropertyValue(value, name) ?? (first === '' || /^[a-z_-]+=/.test(first) ? undefined : first);
}

export function getPropertyValue(value: string, name: string): string | undefined {
  const found = value.split(',').find((part) => part.startsWith(`${name}=`));
  return found?.slice(name.length + 1);
}
