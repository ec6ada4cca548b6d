/** Follows the count of finished machines from the root helper's output to the notice on the page. */
import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { test } from 'node:test';
import { VirtualClock } from '../../sim/runtime/virtual-clock.ts';
import { readFirstLine } from '../../src/adapters/network/line-socket.ts';
import { takeCountLine } from '../../src/web/page-actions.ts';
import type { WebUiViewData } from '../../src/web/page-data.ts';
import { createRootHelperClient } from '../../src/web/root-helper-client.ts';
import { renderRequest } from '../../src/web/views/start-notices.ts';
import { unusedPageHooks } from '../cli/fake-environment.ts';
import { createFakePageLogin } from '../cli/page-login.ts';
import { buildContainer, NightlySite } from '../engine/records/nightly-site.ts';
import { administrator } from './fake-proxmox-login.ts';

const request = { ticket: 'TICKET', from: '192.0.2.7', wish: { wish: 'look' } } as const;

test('a check for updates counts its machines before it answers', async () => {
  const guests = { 110: buildContainer('wiki'), 111: buildContainer('dns') };
  const { program } = await NightlySite.create(guests, 'guests.patch: { "type:ct": { snapshot: true } }');
  const { out } = await program.calls(['web', 'act'], undefined, {
    ...unusedPageHooks,
    readLine: () => Promise.resolve(JSON.stringify(request)),
    login: createFakePageLogin('anna@pam', { '/': administrator }),
  });
  const counts: string[] = [];
  // The socket may split a line anywhere.
  const chunks = Readable.from(out.match(/[^]{1,7}/g) ?? [], { objectMode: false });
  const answer = await readFirstLine(chunks, (line) => takeCountLine(line, (count) => counts.push(count)));
  assert.equal(answer, '{"said":"The check for updates is complete"}');
  assert.match(counts.join('; '), /\b1 of (\d) machines (\w+);.* \1 of \1 machines \2/);
});

for (const [who, everyGuest, expected] of [
  ['an account that sees the whole cluster', ['VM.Audit'], /Checking for updates.* 12 of 20 machines inspected\. Requested by anna@pam/],
  ['no other account', [], /Checking for updates&hellip;<\/b> Requested by anna@pam/],
] as const)
  test(`shows the count to ${who}`, async () => {
    const clock = new VirtualClock();
    const root = createRootHelperClient({
      clock,
      sendAction: (_request, onCount) => new Promise(() => onCount?.('12 of 20 machines inspected')),
    });
    const permissions = { nodes: new Map(), guests: new Map(), everyNode: ['Sys.Audit'], everyGuest };
    await clock.drive(root.perform(request, { name: 'anna@pam', permissions }));
    assert.match(renderRequest({ request: root.request, stored: {}, nowMs: clock.now() } as WebUiViewData).source, expected);
  });
