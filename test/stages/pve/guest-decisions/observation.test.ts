import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createObservation, getFactKey, tryDecision } from '../../../../src/stages/pve/guest-decisions/observation.ts';

const guest = { vmid: 101, kind: 'qemu', node: 'pve1' } as const;

test('identifies a fact by its name and subject', () => {
  assert.deepEqual(
    [
      getFactKey('tasks'),
      getFactKey('boot', 'pve1'),
      getFactKey('location', 101),
      getFactKey('status', guest),
      getFactKey('operation', { vmid: 101 }),
    ],
    ['tasks:', 'boot:pve1', 'location:101', 'status:101@pve1', 'operation:101@'],
  );
});

test('makes a decision whose facts are known, even if one of them is undefined', () => {
  const observed = createObservation(
    new Map([
      ['uptimeS:101@pve1', undefined],
      ['location:101', 'pve1'],
    ]),
  );
  assert.deepEqual(
    tryDecision(() => [observed.uptimeS(guest), observed.location(101)]),
    { value: [undefined, 'pve1'] },
  );
});

test('abandons a decision at the first fact that it lacks', () => {
  const observed = createObservation(new Map([['location:101', 'pve1']]));
  assert.deepEqual(
    tryDecision(() => [observed.location(101), observed.job('unit', 'pve1'), observed.tasks()]),
    {
      missing: { name: 'job', args: ['unit', 'pve1'], key: 'job:unit' },
    },
  );
});

test('names a missing fact that is asked for outside a decision', () => {
  assert.throws(() => createObservation(new Map()).boot('pve1'), {
    name: 'MissingFactError',
    message: 'the fact boot:pve1 has not been read',
  });
});

test('passes on any other error of a decision', () => {
  assert.throws(() => tryDecision(() => assert.fail('a bug')), { message: 'a bug' });
});

test('spends no stack trace on a missing fact, and leaves those of other errors alone', () => {
  const { stackTraceLimit } = Error;
  assert.throws(
    () => createObservation(new Map()).location(101),
    ({ stack = '' }: Error) => !stack.includes('\n'),
  );
  assert.equal(Error.stackTraceLimit, stackTraceLimit);
});
