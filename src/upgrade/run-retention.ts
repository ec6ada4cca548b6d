/** By default, releases up to 0.8.0 kept this many runs of a schedule, and they did not record what they deleted. */
export const formerKeepRuns = 100;
