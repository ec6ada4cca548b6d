import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SeededRandom } from '../../../sim/runtime/random.ts';
import { extractPveTicketFromCookies, formatPveTicketCookieHeader, parsePveTicket } from '../../../src/web/auth/ticket.ts';

/** The time in the tickets below is 16 s. */
const nowMs = 16_000;

for (const [cookie, expected] of [
  ['PVEAuthCookie=PVE%3Aroot@pam%3A00000010%3A%3Aab+/%3D', { user: 'root@pam' }],
  ['a=b; PVEAuthCookie=PVE:old@pve:00000010::x; __Host-PVEAuthCookie=PVE:new@pve:00000010::x', { user: 'new@pve' }],
  ['__Host-PVEAuthCookie=; PVEAuthCookie=PVE:old@pve:00000010::x', { user: 'old@pve' }],
  ['PVEAuthCookie=PVE%3Aj%F6rg@pve%3A00000010%3A%3Ax', { user: 'jörg@pve' }],
  ['PVEAuthCookie=PVE%3Aj%C3%B6rg%40pve%3A00000010%3A%3Ax', { user: 'jörg@pve' }],
  ['PVEAuthCookie=PVE%3Al%C3%A0%40pve%3A00000010%3A%3Ax', { user: 'là@pve' }],
  ['PVEAuthCookie=PVE:!tfa!%7B%7D:00000010::x', 'half'],
  ['PVEAuthCookie=PVE:a%0Ab@pve:00000010::x', 'none'],
  ['PVEAuthCookie=PVE:root:00000010::x', 'none'],
  ['PVEAuthCookie=%', 'none'],
  [`PVEAuthCookie=PVE:root@pam:00000010::${'x'.repeat(4096)}`, 'none'],
  ['other=1', 'none'],
] as const)
  test(`reads the cookie ${cookie.slice(0, 70)}`, () =>
    assert.deepEqual(parsePveTicket(extractPveTicketFromCookies(cookie) ?? '', nowMs), expected));

test('accepts a ticket for two hours', () => {
  assert.deepEqual(parsePveTicket('PVE:root@pam:00000010::x', 7_216_000), { user: 'root@pam' });
  assert.equal(parsePveTicket('PVE:root@pam:00000010::x', 7_216_001), 'over');
});

test('passes any bytes on unchanged, in a header that they cannot break out of', () => {
  const random = new SeededRandom(1).stream('tickets');
  for (let round = 0; round < 500; round++) {
    const ticket = String.fromCharCode(...Array.from({ length: 1 + (round % 40) }, () => random.int(256)));
    const header = formatPveTicketCookieHeader(ticket);
    assert.match(header, /^__Host-PVEAuthCookie=[\w.%-]+; PVEAuthCookie=[\w.%-]+$/);
    assert.equal(extractPveTicketFromCookies(header), ticket);
  }
});
