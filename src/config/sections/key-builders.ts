/** Builds the schemas of simple configuration keys, each with its default and its description. */
import { z } from 'zod';

export const booleanKey = (defaultValue: boolean, description: string) => z.boolean().default(defaultValue).describe(description);
export const integerKey = (defaultValue: number, min: number, max: number, description: string) =>
  z.int().min(min).max(max).default(defaultValue).describe(description);
export const unlimited = Number.MAX_SAFE_INTEGER;
export const enumKey = <const Words extends readonly [string, ...string[]]>(
  choices: Words,
  defaultValue: Words[number],
  description: string,
) => z.enum(choices).default(defaultValue).describe(description);
