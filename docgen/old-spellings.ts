/** Renders the one table of the manual that has the spellings of earlier releases. */
import { oldKeys, oldValues } from '../src/config/old-spellings/keys.ts';
import { renamedCommands, renamedMetrics, renamedStages, supersededCommands } from '../src/config/old-spellings/names.ts';

export function renderOldSpellings(): string {
  const rows = [
    ...[...renamedCommands, ...supersededCommands].map((names) => names.map((name) => `proxroll ${name}`)),
    ...[...renamedStages].map((names) => names.map((name) => `--stage ${name}`)),
    ...oldKeys.map(({ example }) => example),
    ...oldValues.map(({ key, old, current }) => [`${key}: ${old}`, `${key}: ${current}`]),
    ...renamedMetrics,
  ];
  return `## Old spellings

What earlier releases offered still works. If a file has a setting in both spellings, they must agree. Metrics are exported under both names.

| old | current |
| --- | --- |
${rows.map(([old, current]) => `| \`${old}\` | \`${current}\` |`).join('\n')}
`;
}
