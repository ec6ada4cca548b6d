import assert from 'node:assert/strict';
import { test } from 'node:test';
import { renderAdvice } from '../../src/report/html/advice.ts';
import { wrapWithIndent } from '../../src/report/terminal/text-layout.ts';
import { cmd, rich } from '../../src/model/text/rich-text.ts';

test('marks each command of a piece of advice, and keeps and escapes the text around it', () => {
  assert.equal(
    renderAdvice(rich`look at <pve1>: ${cmd`journalctl -u postfix`} on pve1, then: ${cmd`proxroll resume`}`).source,
    'look at &lt;pve1&gt;: <code class="command">journalctl -u postfix</code> on pve1, then: <code class="command">proxroll resume</code> ',
  );
});

test('keeps a destructive command apart from the others on a page', () => {
  assert.equal(
    renderAdvice(rich`${cmd`pct rollback 110 a`}; ${cmd`pct start 110`}`).source,
    ' <code class="command destructive">pct rollback 110 a</code> once that has succeeded: <code class="command">pct start 110</code> ',
  );
});

test('keeps a destructive command apart from the others in the terminal', () => {
  assert.deepEqual(
    wrapWithIndent(
      '',
      rich`snapshot a was kept; on pve1: ${cmd`pct unlock 110`}; ${cmd`pct rollback 110 a`}; ${cmd`pct start 110`}; ${cmd`proxroll run`}`,
      80,
    ),
    [
      'snapshot a was kept; on pve1:',
      '  pct unlock 110',
      'then (this cannot be undone):',
      '  pct rollback 110 a',
      'once that has succeeded:',
      '  pct start 110',
      '  proxroll run',
    ],
  );
});
