/** Reads from rendered output which commands it offers for pasting, and whether a machine has chosen what one of them does. */
import type { Views } from '../secrets/views.ts';
import { marker, plantedCommands } from './planted-text.ts';

const terminalWidth = 100;

export function listPlantedCommands(views: Views): readonly string[] {
  const found = Object.entries(views).flatMap(([view, output]) =>
    listOfferedCommands(view, output)
      .filter(isPlanted)
      .map((command) => `${view}: ${command}`),
  );
  return [...new Set(found)];
}

function listOfferedCommands(view: string, output: string): readonly string[] {
  if (view.endsWith('--json')) return output === '' ? [] : listJsonCommands(JSON.parse(output));
  if (/^\s*<!doctype/i.test(output)) return listHtmlCommands(output);
  return listTextCommands(output, /^(mail|push)/.test(view) ? Number.POSITIVE_INFINITY : terminalWidth);
}

function listJsonCommands(value: unknown): readonly string[] {
  if (typeof value !== 'object' || value === null) return [];
  return Object.entries(value).flatMap(([key, inner]: [string, unknown]) =>
    key === 'commands' && Array.isArray(inner) ? inner.map(String) : listJsonCommands(inner),
  );
}

/** The page of a log file shows that file as it is, and offers nothing. */
function listHtmlCommands(html: string): readonly string[] {
  const entities: Readonly<Record<string, string>> = { amp: '&', lt: '<', gt: '>', quot: '"', '#39': "'" };
  return [...html.matchAll(/<(?:pre(?! class="log")|code class="command)[^>]*>([^<]*)/g)].map(([, command = '']) =>
    command.replaceAll(/&(#?\w+);/g, (entity, name: string) => entities[name] ?? entity),
  );
}

/** Plain text offers a command by starting a line with it. A line that only continues a full line is wrapped prose. */
function listTextCommands(text: string, width: number): readonly string[] {
  return text.split('\n').flatMap((line, index, lines) => {
    const command = plantedCommands.find((planted) => line.trimStart().startsWith(planted));
    return command === undefined || `${lines[index - 1] ?? ''} ${line.trim()}`.length > width ? [] : [line.trim()];
  });
}

/** The marker may occur only in an argument of proxroll's own command, either quoted or in a word that is not special to a shell. */
function isPlanted(command: string): boolean {
  const unquoted = command.replaceAll(/\\.|'[^']*'/g, '_');
  if (plantedCommands.some((planted) => unquoted.includes(planted))) return true;
  return unquoted
    .split(/; | && | \| /)
    .some((simple) => simple.split(' ').some((word, index) => word.includes(marker) && (index === 0 || /[^\w@%+=:,./-]/.test(word))));
}
