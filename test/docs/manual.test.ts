import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { renderManual } from '../../docgen/manual/manual.ts';
import { renderPage } from '../../docgen/manual/page.ts';
import { getProblemExplanationsByCode } from '../../src/cli/commands/explain.ts';
import { getHowToAnchor, howTos } from '../../src/model/records/how-to.ts';
import { skipUnlessInstalled } from '../support/required-programs.ts';
import { launchBrowser } from '../web/browser.ts';

const manual = renderManual(fileURLToPath(new URL('../..', import.meta.url)));
const anchors = Array.from(manual.matchAll(/<[^<>]* id="([^"]*)"/g), ([, id = '']) => id);
const listMissing = (wanted: Iterable<string>) => [...wanted].filter((anchor) => !anchors.includes(anchor));

function render(path: string, text: string): string {
  return renderPage(path, ['README.md', 'docs/guide.md', path], () => Buffer.from(text)).html.source;
}

test("a page's links and headings get anchors that are unique in the whole manual", () => {
  assert.equal(
    render('docs/how-to/skip.md', '# Skip `a.b`!\n\n[1](../guide.md#install) [2](#skip-ab) [3](../../README.md) [4](../../LICENSE)'),
    '<h1 id="docs/how-to/skip/skip-ab">Skip <code>a.b</code>!</h1>\n' +
      '<p><a href="#docs/guide/install">1</a> <a href="#docs/how-to/skip/skip-ab">2</a> <a href="#README">3</a> 4</p>\n',
  );
});

test('comments are left out, and other HTML is shown as text', () => {
  assert.equal(render('docs/a.md', '<!-- test: skip -->\nType <name>.<!-- x -->').trim(), '<p>Type &lt;name&gt;.</p>');
});

test('every link within the manual has exactly one target', () => {
  assert.deepEqual(listMissing(Array.from(manual.matchAll(/<a [^<>]*href="#([^"]*)"/g), ([, anchor = '']) => anchor)), []);
  assert.deepEqual(
    anchors.filter((anchor, index) => anchors.indexOf(anchor) !== index),
    [],
  );
});

test('every code that proxroll explains is an anchor', () => {
  assert.deepEqual(listMissing(getProblemExplanationsByCode().keys()), []);
});

test('every how-to that a message or the web UI links to is an anchor', () => {
  assert.deepEqual(listMissing(howTos.map(getHowToAnchor)), []);
});

test(
  'on a phone without a network, a link opens its entry and the search finds one',
  { skip: skipUnlessInstalled('chromium') },
  async (t) => {
    const browser = await launchBrowser();
    t.after(() => browser.close());
    const tab = await browser.newPage({ viewport: { width: 360, height: 700 } });
    const requests: string[] = [];
    await tab.route('**', (route) => {
      requests.push(route.request().url());
      return route.fulfill({ contentType: 'text/html', body: manual });
    });
    const readShown = () =>
      tab.evaluate(`({
      pages: [...document.querySelectorAll('article')].filter((page) => page.checkVisibility()).map(({ id }) => id),
      isTargetOnScreen: (({ top }) => top > 50 && top < 650)(document.querySelector(':target').getBoundingClientRect()),
      width: document.documentElement.scrollWidth,
    })`);
    const entry = { pages: ['docs/problems'], isTargetOnScreen: true, width: 360 };
    await tab.goto('http://localhost/pve-docs/proxroll.html#rejoin.deadline');
    assert.deepEqual(await readShown(), entry);

    await tab.getByRole('searchbox').fill('drain.no-target');
    await tab.locator('output a').first().click();
    assert.equal(await tab.locator(':target').textContent(), 'drain.no-target');
    assert.deepEqual(await readShown(), entry);
    assert.deepEqual(requests, ['http://localhost/pve-docs/proxroll.html']);
  },
);
