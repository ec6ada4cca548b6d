/** Source files that serve one purpose and need the same score. */
export interface AreaGroup {
  readonly name: string;
  /** The score that each of its areas needs. */
  readonly requiredPercent: number;
  /** Files, and folders that end in a slash. Every file in a folder is an area without being listed. */
  readonly sources: readonly string[];
  /** The files in those folders that only list constants, and are not mutated. */
  readonly dataFiles?: readonly string[];
  /**
   * By area, the tests that it has in addition to its own test file: the names of scenarios, or the paths of other test files. Each one runs
   * for every surviving mutant that it reaches, so list only those that kill one. `npm run mutation -- AREA --try PATTERN` finds them.
   */
  readonly extraTests: Readonly<Record<string, readonly string[]>>;
}
