/** Accessibility checks with axe-core in a real browser. */
import { readFile } from 'node:fs/promises';
import { createRequire } from 'node:module';
import type { Page } from 'playwright-core';

export interface AxeResult {
  /** Each violated rule with its first occurrence: `color-contrast: 3, such as …`. */
  readonly violations: readonly string[];
  /** The rules that applied and passed. */
  readonly passes: readonly string[];
}

/** Checks what the tab shows, with every `<details>` element opened. */
export async function runAxe(tab: Page, disabledRules: readonly string[] = []): Promise<AxeResult> {
  const axe = await readFile(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8');
  const rules = Object.fromEntries(disabledRules.map((rule) => [rule, { enabled: false }]));
  return tab.evaluate<AxeResult>(`${axe};
    for (const one of document.querySelectorAll('details')) one.open = true;
    axe.run(document, { resultTypes: ['violations', 'passes'], rules: ${JSON.stringify(rules)} }).then(({ violations, passes }) => ({
      violations: violations.map(({ id, nodes }) => id + ': ' + nodes.length + ', such as ' + nodes[0].html.slice(0, 200) + ' ' + nodes[0].failureSummary),
      passes: passes.map(({ id }) => id),
    }))`);
}
