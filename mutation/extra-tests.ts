/**
 * The tests that an area has in addition to its own test file: the names of scenarios, or the paths of other test files. Each one runs for
 * every surviving mutant that it reaches, so list only those that kill one. `npm run mutation -- AREA --try PATTERN` finds them.
 */
export const extraTestsByArea: Readonly<Record<string, readonly string[]>> = {
  'gates/admission': ['test/gates/admission-while-drained.test.ts'],
};
