/** Identifies the disk checks that a machine has passed. A baseline stores these keys, so that messages can be reworded freely. */

const descriptions = {
  'raid-complete': (array: string) => `array ${array} has all of its disks`,
  'btrfs-complete': (mount: string) => `${mount} has all of its devices`,
  'btrfs-error-free': (device: string) => `${device} has no errors`,
  'smart-passed': (disk: string) => `${disk} reports itself healthy`,
};

type DiskCheck = keyof typeof descriptions;

export function buildDiskCheckKey(check: DiskCheck, subject: string): string {
  return `${check}:${subject}`;
}

/** An unknown key, which another release may have stored, is returned unchanged. */
export function describeDiskCheck(key: string): string {
  const found = Object.entries(descriptions).find(([check]) => key.startsWith(`${check}:`));
  return found === undefined ? key : found[1](key.slice(found[0].length + 1));
}
