/** A list with more names than this is cut off and ends with "and N more". */
const maxListedNames = 12;

export function formatTruncatedList(names: readonly string[]): string {
  if (names.length <= maxListedNames) return names.join(', ');
  return `${names.slice(0, maxListedNames).join(', ')} and ${names.length - maxListedNames} more`;
}
