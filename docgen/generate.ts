/**
 * Generates the reference pages, the example configuration, the man pages, the completions and the terminal pictures from the
 * program itself. Run it with `node --import tsx docgen/generate.ts`. `test/config/documentation.test.ts` fails if a generated
 * file is out of date.
 */
import { writeFileSync } from 'node:fs';
import { pathToFileURL } from 'node:url';
import { listConfigKeys, type ConfigKeyInfo } from '../src/config/schema-keys.ts';
import { formatInlineYaml } from '../src/config/format.ts';
import { wrapText } from '../src/report/terminal/text-layout.ts';
import { renderBashCompletion, renderZshCompletion } from './shell-completion.ts';
import { renderCommandsPage } from './commands-page.ts';
import { renderMetricsPage } from './metrics.ts';
import { configSchemaComment } from './config-schema.ts';
import { renderJsonReference } from './json-reference.ts';
import { renderConfigManPage, renderProgramManPage } from './man-pages.ts';
import { renderConfigurationPage } from './configuration-page.ts';
import { renderDemoSvg } from './terminal-pictures.ts';
import { renderProblemsMarkdown } from './problems.ts';
import { quantityExamples } from './value-notations.ts';

const repositoryRoot = new URL('..', import.meta.url);

/** Maps the path of each generated file to the function that renders it. */
export const docGenerators: Readonly<Record<string, () => string | Promise<string>>> = {
  'docs/commands.md': renderCommandsPage,
  'docs/configuration.md': renderConfigurationPage,
  'docs/metrics.md': renderMetricsPage,
  'docs/json.md': renderJsonReference,
  'docs/problems.md': renderProblemsMarkdown,
  'docs/img/demo.svg': renderDemoSvg,
  'etc/config.yaml': renderExampleConfig,
  'debian/proxroll.8': renderProgramManPage,
  'debian/proxroll-config.5': renderConfigManPage,
  'debian/completions/proxroll': renderBashCompletion,
  'debian/completions/_proxroll': renderZshCompletion,
};

function renderExampleConfig(): string {
  return `${configSchemaComment}
# Every key of proxroll with its default. Uncomment those that you change.
# For the recommended settings of your cluster: proxroll setup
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
