/**
 * Generates the reference pages, the example configuration, the man pages, the completions and the terminal pictures from the
 * program itself. Run it with `node --import tsx docs/generate.ts`. `test/config/documentation.test.ts` fails if a generated
 * file is out of date.
 */
import { writeFileSync } from 'node:fs';
import { pathToFileURL } from 'node:url';
import { listConfigKeys, type ConfigKeyInfo } from '../src/config/schema-keys.ts';
import { formatInlineYaml } from '../src/config/format.ts';
import { wrapText } from '../src/report/terminal/text-layout.ts';
import { renderBashCompletion, renderZshCompletion } from './shell-completion.ts';
import { renderGuide } from './guide.ts';
import { renderMetricsPage } from './metrics.ts';
import { configSchemaComment } from './config-schema.ts';
import { renderJsonReference } from './json-reference.ts';
import { renderConfigManPage, renderProgramManPage } from './man-pages.ts';
import { renderOldSpellings } from './old-spellings.ts';
import { renderDemoSvg, renderFirstRunSvg } from './terminal-pictures.ts';
import { renderProblemsMarkdown, renderProblemsHtml } from './problems.ts';
import { quantityExamples, configValueNotations } from './value-notations.ts';

const repositoryRoot = new URL('..', import.meta.url);

/** Maps the path of each generated file to the function that renders it. */
export const docGenerators: Readonly<Record<string, () => string | Promise<string>>> = {
  'docs/configuration.md': renderConfigurationPage,
  'docs/guide.md': renderGuide,
  'docs/metrics.md': renderMetricsPage,
  'docs/json.md': renderJsonReference,
  'docs/problems.md': renderProblemsMarkdown,
  'docs/img/demo.svg': renderDemoSvg,
  'docs/img/first-run.svg': renderFirstRunSvg,
  'etc/config.yaml': renderExampleConfig,
  'share/problems.html': renderProblemsHtml,
  'debian/proxroll.8': renderProgramManPage,
  'debian/proxroll-config.5': renderConfigManPage,
  'debian/completions/proxroll': renderBashCompletion,
  'debian/completions/_proxroll': renderZshCompletion,
};

/** The reference lists the keys by topic. Keys that are in no group appear under "Rarely needed". */
const keyGroups: readonly (readonly [title: string, keys: readonly string[]])[] = [
  ['When', ['schedule', 'windows', 'time_zone', 'timer', 'after_first_node', 'hold_paths']],
  [
    'What is installed, and reboots',
    [
      'upgrade',
      'upgrade_also',
      'allow_removals',
      'clean_up',
      'reboot',
      'reboot_by',
      'new_kernel',
      'new_kernel_series_days',
      'lead_node',
      'lead_days',
    ],
  ],
  ['Nodes', ['nodes']],
  ['Guests', ['guests', 'return_guests', 'storage_servers', 'backups']],
  ['Machines', ['machines', 'certificates', 'exporters', 'prometheus', 'alertmanager']],
  ['Hooks', ['hooks']],
  ['Messages', ['receivers', 'announce_runs', 'web_address', 'metrics']],
  ['Limits', ['limits', 'deadlines', 'attempts']],
];

function renderConfigurationPage(): string {
  const grouped = keyGroups.flatMap(([, names]) => names);
  const rare = listConfigKeys().flatMap(({ path: [name = ''] }) => (grouped.includes(name) ? [] : [name]));
  return `# Configuration

proxroll reads \`/etc/proxroll/config.yaml\`, or the file given with \`-c\`. The file is optional, and so is every key. To start from a complete example, take
[household.yaml](../etc/household.yaml).

\`proxroll config check\` checks the file and reports errors with line numbers; \`proxroll config show\` prints the settings in use. If the file has an error, no command starts (exit code 2).

${[...keyGroups, ['Rarely needed', [...new Set(rare)]] as const].map(([title, names]) => renderKeyTable(title, names)).join('\n')}
## How values may be written

| value | standard form | also accepted |
| --- | --- | --- |
${configValueNotations.map(({ what, plain, also }) => `| ${what} | \`${plain}\` | ${also.map((text) => `\`${text}\``).join(', ')} |`).join('\n')}

Names that you choose may contain letters of any language, digits, spaces and \`( ) & + . , _ ' -\`. An ambiguous value is rejected with a suggestion: \`1.000\` could be one or a thousand.

Lines that proxroll prints can be appended to the file as they are. A section such as \`guests\` may appear several times and is merged, and so are lists of names such as \`allow_removals\`.
\`guests.policy.all: shutdown\` is short for the nested form. Two different values for the same key are an error.

${renderOldSpellings()}`;
}

function renderKeyTable(title: string, names: readonly string[]): string {
  const cell = (description: string) => description.replaceAll('|', '\\|').replaceAll(/`docs\/([\w-]+\.md)`/g, '[$1]($1)');
  const row = ({ path, description, defaultValue, group }: ConfigKeyInfo) =>
    `| \`${path.join('.')}\` | ${group ? '' : `\`${formatInlineYaml(defaultValue)}\``} | ${cell(description)} |`;
  const rows = names.flatMap((name) => listConfigKeys().filter(({ path }) => path[0] === name)).map(row);
  return `## ${title}\n\n| key | default | meaning |\n| --- | --- | --- |\n${rows.join('\n')}\n`;
}

function renderExampleConfig(): string {
  return `${configSchemaComment}
# Every key of proxroll with its default. Uncomment those that you change.
# A complete example to start from: /usr/share/doc/proxroll/examples/household.yaml
# Check it with: proxroll config check
# Numbers may have a unit (${quantityExamples}), and a single value may be given instead of a list.

${listConfigKeys().map(renderKeyExample).join('\n')}`;
}

function renderKeyExample({ path, description, type, defaultValue, group }: ConfigKeyInfo): string {
  const indent = '  '.repeat(path.length - 1);
  const key = path[path.length - 1] ?? '';
  const about = wrapText(description, 110 - indent.length).map((line) => `#${indent} ${line}`);
  if (group) return [...about, `#${indent}${key}:`, ''].join('\n');
  return [
    ...about,
    ...wrapText(`(${type})`, 110 - indent.length).map((line) => `#${indent} ${line}`),
    `#${indent}${key}: ${formatInlineYaml(defaultValue)}`,
    '',
  ].join('\n');
}

if (import.meta.url === pathToFileURL(process.argv[1] ?? '').href)
  for (const [path, make] of Object.entries(docGenerators)) writeFileSync(new URL(path, repositoryRoot), await make());
