import { stat } from 'node:fs/promises';

/** Returns a text that changes whenever the file is written or replaced, without reading it. */
export async function readFileVersion(file: string): Promise<string> {
  const { ino, size, ctimeNs } = await stat(file, { bigint: true });
  return `${ino} ${size} ${ctimeNs}`;
}
