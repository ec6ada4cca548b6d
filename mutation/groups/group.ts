/** Source files that serve one purpose. */
export interface AreaGroup {
  readonly name: string;
  /** Files, and folders that end in a slash. Every file in a folder is an area without being listed. */
  readonly sources: readonly string[];
  /** The files in those folders that only list constants, and are not mutated. */
  readonly dataFiles?: readonly string[];
}
