/** `npm run replay -- ARCHIVE` prints what `proxroll check` makes of a support bundle. It fails if the user's check had another result. */
import { readFileSync } from 'node:fs';
import { formatFindings } from '../../src/report/plan/findings.ts';
import { sanitizeForTerminal } from '../../src/report/terminal/terminal.ts';
import { listOutcomes, replayCheck } from '../support/replay-check.ts';

const [archive] = process.argv.slice(2);
if (archive === undefined) {
  console.error('usage: npm run replay -- ARCHIVE');
  process.exit(2);
}
const replayed = await replayCheck(readFileSync(archive));
const [before, now] = [replayed.original, replayed].map((result) => listOutcomes(result).join(', '));
const lines = [
  replayed.error?.stack ?? formatFindings(replayed.findings, { width: 110, colour: false }),
  ...replayed.unanswered.map((command) => `not recorded: ${command}`),
  before === now ? 'The recorded check had the same result.' : `The result differs.\n  recorded: ${before}\n  replayed: ${now}`,
];
console.log(sanitizeForTerminal(lines.join('\n')));
process.exitCode = before === now ? 0 : 1;
