/**
 * What a guest has written to a volume since anybody last read it. Each write follows another, so the last one stands for the whole content
 * of a volume or a copy, and `undefined` for an empty one.
 */
export interface GuestWrite {
  readonly writer: string;
  readonly forMs: number;
  readonly previous: GuestWrite | undefined;
  /** The number of writes before it. */
  readonly depth: number;
}

export function holdsWrite(content: GuestWrite | undefined, write: GuestWrite): boolean {
  let found = content;
  while (found !== undefined && found.depth > write.depth) found = found.previous;
  return found === write;
}

/** The content of one volume, which all guests that mount it share. */
export interface VolumeContent {
  read(): GuestWrite | undefined;
  replace(content: GuestWrite | undefined): void;
}
