/** How an `update` command has ended, unless it has simply succeeded. After `failed`, the turn has gone on to its verification. */
export const updateCommandResults = ['failed', 'unchanged', 'partial', 'declined', 'not run'] as const;
export type UpdateCommandResult = (typeof updateCommandResults)[number];
