import { MarkedText } from '../../src/model/text/rich-text.ts';

/** Replaces each marked text in plain data with its words, for a comparison with literals. */
export function withPlainText(value: unknown): unknown {
  if (value instanceof MarkedText) return String(value);
  if (Array.isArray(value)) return value.map(withPlainText);
  if (typeof value !== 'object' || value === null || Object.getPrototypeOf(value) !== Object.prototype) return value;
  return Object.fromEntries(Object.entries(value).map(([name, item]) => [name, withPlainText(item)]));
}
