import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PauseError, toPauseReason } from '../../../../src/model/run/pause.ts';
import { identifyGuest, once, reportLostGuest, requestPause } from '../../../../src/stages/pve/guest-decisions/actions.ts';
import { on, summariseActions } from './rounds.ts';
import { buildSituation } from './situations.ts';

test('decides something once for each observation', () => {
  const situation = buildSituation({ decided: ['old'] });
  assert.equal(
    once(situation, 'old', () => assert.fail()),
    undefined,
  );
  assert.deepEqual(
    once(situation, 'new', () => [{ kind: 'refresh-cluster' }]),
    { actions: [{ kind: 'mark-decided', key: 'new' }, { kind: 'refresh-cluster' }] },
  );
});

test('identifies a guest by its title if it has one, and by its name otherwise', () => {
  assert.deepEqual(identifyGuest(on('pve2', 201, { name: 'dns' }), 'pve1'), {
    vmid: 201,
    guest: 'lxc',
    title: 'ct 201 (dns)',
    home: 'pve1',
  });
  assert.deepEqual(identifyGuest({ vmid: 101, kind: 'qemu', title: 'web' }, 'pve1'), {
    vmid: 101,
    guest: 'qemu',
    title: 'web',
    home: 'pve1',
  });
});

test('reports a lost guest only once', () => {
  const reason = { headline: 'it is down', evidence: 'stopped', advice: 'start it' };
  const situation = buildSituation({ attempts: { 102: { outcome: { kind: 'lost' } } } });
  assert.deepEqual(summariseActions(reportLostGuest(situation, 101, reason)), ['lost 101', 'request pause guest.lost']);
  assert.deepEqual(reportLostGuest(situation, 102, reason), []);
});

function merge(first: PauseError | undefined, second: PauseError): PauseError {
  const action = requestPause(buildSituation({ memory: first === undefined ? {} : { pause: first } }), second);
  assert.ok(action.kind === 'remember' && action.update.pause !== undefined);
  return action.update.pause;
}

test('merges the reasons for a pause, and says only once how to continue', () => {
  const lost = (vmid: number): PauseError =>
    new PauseError('guest.lost', {
      headline: `${vmid} is down`,
      evidence: 'no quorum',
      advice: (retry) => `start ${vmid}; then: ${retry}`,
      remedy: `start ${vmid}`,
    });
  const refused = new PauseError('drain.refused', { headline: '100 is stuck', evidence: 'locked', advice: 'unlock 100' });
  assert.equal(merge(undefined, refused), refused);
  const { code, draft } = merge(merge(refused, lost(101)), lost(102));
  assert.equal(code, 'drain.refused');
  assert.deepEqual(toPauseReason(draft, 'proxroll drain pve1'), {
    headline: '100 is stuck; 101 is down; 102 is down',
    evidence: 'locked; no quorum; no quorum',
    advice: 'unlock 100; start 101; start 102; then: proxroll drain pve1',
  });
  assert.equal(merge(lost(101), lost(102)).reason.evidence, 'no quorum');
});

test('records the uid of a guest, so that its successor is not taken for it', () => {
  assert.equal(identifyGuest(on('pve2', 101, { configFacts: { uid: 'aaaa' } }), 'pve1').uid, 'aaaa');
});

type Blame = Pick<PauseError['draft'], 'failedGuests' | 'failedOn'>;
const onPve2 = (...failedGuests: readonly number[]): Blame => ({ failedGuests, failedOn: 'pve2' });

const blames: readonly (readonly [title: string, first: Blame, second: Blame, merged: Blame])[] = [
  ['blames no guest if neither pause does', {}, {}, {}],
  ['keeps the failed guests of the first pause', { failedGuests: [101] }, {}, { failedGuests: [101] }],
  ['keeps the failed guests of the second pause', {}, onPve2(102), onPve2(102)],
  ['joins the guests that have failed on one node', onPve2(101), onPve2(102), onPve2(101, 102)],
  ['blames only the first of two nodes', onPve2(101), { failedGuests: [102], failedOn: 'pve3' }, onPve2(101)],
];

for (const [title, first, second, merged] of blames)
  test(`a merged pause ${title}`, () => {
    const lost = (blame: Blame) => new PauseError('guest.lost', { headline: 'h', evidence: 'e', advice: 'a', ...blame });
    const { failedGuests, failedOn } = merge(lost(first), lost(second)).draft;
    assert.deepEqual([failedGuests, failedOn], [merged.failedGuests, merged.failedOn]);
  });
