/** The version of an application with several parts, such as the images of a Compose project, is the sorted list of their versions. */
import { hashText } from '../secrets/public-form.ts';
import { toSingleLine } from '../text/untrusted-text.ts';

const separator = ', ';
const maxLength = 200;

/** A list that is too long ends with a hash, so that a change in any part still makes another version. */
export function joinVersions(versions: readonly string[]): string | undefined {
  if (versions.length === 0) return undefined;
  const all = [...new Set(versions)].sort().join(separator);
  return all.length <= maxLength ? toSingleLine(all, maxLength) : `${toSingleLine(all, maxLength - 11)} (${hashText(all).slice(0, 8)})`;
}

/** A new image of a project's database does not repair the image that has crashed. An unknown version may include any. */
export function includesVersion(version: string | undefined, other: string | undefined): boolean {
  return version === undefined || (other?.split(separator).every((part) => version.split(separator).includes(part)) ?? false);
}
