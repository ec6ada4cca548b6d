/** Makes kernel messages comparable between boots, and finds the new ones. */

/**
 * Matches PCI and MAC addresses such as `0000:af:00.0`. A `#` is accepted in place of a number, because a stored message may
 * be partly masked already.
 */
const hardwareAddress = /(?<![\w#])(?:[0-9a-f]{1,4}|#)(?:[:.](?:[0-9a-f]{1,4}|#))+(?![\w#])/gi;

/** Intel's integrated graphics always has this address. Its IOMMU faults must not pass for those of another device. */
const intelGraphics = /Request device \[(?:0x|0000:)?00:(?:0x)?02\.0\]/;

/** Replaces the numbers and disk letters in a message with `#`. The result is only for comparing, and is never shown. */
export function maskKernelMessage(line: string): string {
  return line
    .trim()
    .replace(intelGraphics, 'Request device [graphics]')
    .replace(hardwareAddress, (parts) => (/[\d#]/.test(parts) ? parts.replace(/[^:.]+/g, '#') : parts))
    .replace(/\b0x[0-9a-f]+\b/gi, '#')
    .replace(/\b(?=[a-f]*\d)[0-9a-f]+\b/gi, '#')
    .replace(/\b(sd|vd|mpath)[a-z]{1,2}\d*\b/g, '$1#')
    .replace(/\d+/g, '#')
    .slice(0, 200);
}

/** Returns the first line of each message that is not among the `known` ones. Those may be masked already. */
export function listNewKernelErrors(known: readonly string[], errors: readonly string[]): readonly string[] {
  const seen = new Set(known.map(maskKernelMessage));
  return errors.filter((line) => {
    const masked = maskKernelMessage(line);
    const isNew = !seen.has(masked);
    seen.add(masked);
    return isNew;
  });
}

export function listDistinctKernelErrors(errors: readonly string[]): readonly string[] {
  return listNewKernelErrors([], errors);
}

export function formatNewKernelErrors(node: string, errors: readonly string[]): string {
  return `new kernel errors on ${node}: ${formatFirstErrors(errors)}`;
}

export function formatFirstErrors(errors: readonly string[]): string {
  return `${errors.slice(0, 3).join(' / ')}${errors.length > 3 ? ` and ${errors.length - 3} more` : ''}`;
}
