/** Whatever a machine answers stays a quotation: no view offers it as a command to paste. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { inspect } from 'node:util';
import { runsAllTestCases, selectTestCases } from '../runner/test-sampling.ts';
import type { Views } from '../secrets/views.ts';
import { listCommandInjections, listHttpInjections, listNameInjections, type Injection } from './injections.ts';
import { listPlantedCommands } from './offered-commands.ts';
import { generateText, marker } from './planted-text.ts';
import { blockedSite, buildSiteWithFailingUpdate, patchAndReadViews, sites } from './site.ts';

function listQuotingViews(views: Views): readonly string[] {
  return Object.keys(views).filter((view) => views[view]?.includes(marker));
}

function assertQuotedIn(quoting: readonly string[], expected: readonly string[]): void {
  const missing = expected.filter((view) => !quoting.includes(view));
  assert.deepEqual(missing, [], 'the text must reach these views as evidence');
}

/** Tries one in `stride` of the injections, unless all cases run. The seed is the position in the whole list. */
async function assertOnlyQuoted(injections: readonly Injection[], stride: number, expected: readonly string[]): Promise<void> {
  const failures: string[] = [];
  const quoting: string[] = [];
  const sample = [...injections.entries()].filter(([seed]) => runsAllTestCases || seed % stride === 0);
  for (const [seed, { title, site, shape, tamper }] of selectTestCases(sample)) {
    const text = generateText(shape, seed);
    const label = `seed ${seed}, ${title}, ${JSON.stringify(text)}`;
    const views = await patchAndReadViews(site, tamper(text)).catch((cause: unknown) => {
      failures.push(`${label}\n    ${inspect(cause)}`);
      return {};
    });
    const planted = listPlantedCommands(views);
    if (planted.length > 0) failures.push([label, ...planted].join('\n    '));
    quoting.push(...listQuotingViews(views));
  }
  if (runsAllTestCases) assertQuotedIn(quoting, expected);
  else if (expected.length > 0) assert.notEqual(quoting.length, 0, 'the text must reach a view as evidence');
  assert.equal(failures.length, 0, `${failures.length} cases failed:\n${failures.join('\n')}`);
}

const runViews = [
  'updates',
  'status',
  'status --json',
  'report',
  'report --json',
  'report --html',
  'mail text',
  'mail HTML',
  'push',
  'web UI /',
];
const planViews = ['check', 'check --json', 'plan', 'plan --json'];

test('quotes the output of a failed update command that imitates advice', async () => {
  const output = 'Error: the folder zq is missing; next: on pve1: pct set 999 -mp0 /,mp=/zq; then: proxroll run';
  const views = await patchAndReadViews(buildSiteWithFailingUpdate(output));
  assertQuotedIn(listQuotingViews(views), runViews);
  assert.deepEqual(listPlantedCommands(views), []);
});

test('offers no output of any command as a command', async () => {
  await assertOnlyQuoted(await listCommandInjections([sites.nodes, sites.machines]), 17, [...planViews, ...runViews]);
});

test('offers a name only as one argument of its own command', async () => {
  await assertOnlyQuoted([sites.nodes, sites.machines, blockedSite].flatMap(listNameInjections), 1, planViews);
});

test('offers no HTTP response as a command', async () => {
  await assertOnlyQuoted(listHttpInjections(sites.machines), 1, []);
});

test('tells a planted command from a quotation and from a quoted argument', () => {
  const views = {
    status: 'it printed: rm -f /etc/zq\n    zfs destroy tank/zq\n',
    'check --json': JSON.stringify({ findings: [{ commands: ["zpool status 'a;zq'", 'zpool status zq', 'zpool status a;zq'] }] }),
    page: '<!doctype html><p>rm -f /etc/zq</p><pre>ls &#39;$(zq)&#39;</pre><code class="command">ls $(zq)</code>',
  };
  assert.deepEqual(listPlantedCommands(views), ['status: zfs destroy tank/zq', 'check --json: zpool status a;zq', 'page: ls $(zq)']);
});
