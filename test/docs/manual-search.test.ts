import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { search, splitQuery, type Section } from '../../docgen/manual/browser/ranking.ts';
import { renderManual } from '../../docgen/manual/manual.ts';

const toText = (html: string): string => html.replaceAll(/<[^>]*>/g, '').replaceAll(/\s+/g, ' ');

/** Splits the manual at its headings, as the browser's script does. */
function listSections(manual: string): readonly Section[] {
  return [...manual.matchAll(/<article [^>]*>([^]*?)(?:<footer>|<\/article>)/g)].flatMap(([, article = '']) => {
    const parts = [...article.matchAll(/<h[1-4] id="([^"]*)">(.*?)<\/h\d>([^]*?)(?=<h[1-4] |$)/g)];
    const page = toText(parts[0]?.[2] ?? '');
    return parts.map(([, id = '', title = '', text = '']) => ({ id, page, title: toText(title), text: toText(text) }));
  });
}

const sections = listSections(renderManual(fileURLToPath(new URL('../..', import.meta.url))));
const find = (query: string): readonly string[] => search(splitQuery(query), sections).map(({ id }) => id);

/** The terms come from public threads about updating Proxmox VE. Their pages, or sections, are model-labelled. */
const rightPages: Readonly<Record<string, readonly string[]>> = {
  email: ['how-to/get-messages', 'notifications'],
  'helper scripts': ['how-to/update-applications'],
  LXC: ['how-to/add-a-guest', 'guide', 'guest-updates'],
  exclude: ['how-to/leave-a-guest-out'],
  blacklist: ['how-to/keep-a-package'],
  uninstall: ['installation/uninstall'],
  'maintenance mode': ['clusters'],
  cron: ['how-to/change-the-times'],
  'dry run': ['commands/plan', 'commands/rehearse', 'guide'],
  autoremove: ['configuration'],
  'stopped LXC': ['guest-updates', 'how-to/add-a-guest'],
  'backup before update': ['guest-updates'],
  'disable notification': ['notifications', 'how-to/get-messages'],
  'qemu guest agent': ['how-to/add-a-guest'],
  'pin kernel': ['how-to/bad-kernel'],
  downgrade: ['how-to/take-an-update-back', 'how-to/bad-kernel'],
  'hold package': ['how-to/keep-a-package'],
  'dist-upgrade': ['how-it-works'],
  'live migration': ['guests', 'clusters'],
  gotify: ['how-to/get-messages'],
};

for (const [term, pages] of Object.entries(rightPages))
  test(`"${term}" finds its page in the first three hits`, () => {
    const hits = find(term).slice(0, 3);
    assert.ok(
      hits.some((id) => pages.some((page) => `${id}/`.startsWith(`docs/${page}/`))),
      `found ${hits.join(', ')}`,
    );
  });

test('the name of a command, key or problem finds its own entry first', () => {
  assert.deepEqual(
    ['saves', 'keep_snapshot_days', 'drain.no-target'].map((name) => find(name)[0]),
    ['docs/commands/saves', 'docs/configuration/keep_snapshot_days', 'docs/problems/drainno-target'],
  );
});

test('both spellings of email find the same sections', () => {
  assert.deepEqual(find('E-Mail'), find('email'));
});
