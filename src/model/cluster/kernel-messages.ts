/** Makes kernel messages comparable between boots, and finds the new ones. */

/**
 * Matches PCI and MAC addresses such as `0000:af:00.0`. A `#` is accepted in place of a number, because older proxroll releases stored
 * messages in which some numbers had already been replaced by `#`.
 */
const hardwareAddress = /(?<![\w#])(?:[0-9a-f]{1,4}|#)(?:[:.](?:[0-9a-f]{1,4}|#))+(?![\w#])/gi;

/** Replaces the numbers in a message with `#`. Applying it twice gives the same result. */
export function maskNumbersInKernelMessage(line: string): string {
  return line
    .trim()
    .replace(hardwareAddress, (parts) => (/[\d#]/.test(parts) ? parts.replace(/[^:.]+/g, '#') : parts))
    .replace(/\b0x[0-9a-f]+\b/gi, '#')
    .replace(/\b(?=[a-f]*\d)[0-9a-f]+\b/gi, '#')
    .slice(0, 300);
}

export function listNewKernelErrors(known: readonly string[], errors: readonly string[]): readonly string[] {
  // Older releases stored the known errors without masking all their numbers.
  const forms = new Set([...known, ...known.map(maskNumbersInKernelMessage)]);
  return errors.filter((line) => !forms.has(line));
}

export function formatNewKernelErrors(node: string, errors: readonly string[]): string {
  return `new kernel errors on ${node}: ${formatFirstErrors(errors)}`;
}

export function formatFirstErrors(errors: readonly string[]): string {
  return `${errors.slice(0, 3).join(' / ')}${errors.length > 3 ? ` and ${errors.length - 3} more` : ''}`;
}
