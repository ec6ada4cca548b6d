import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { InjectedFaultOutcome, RehearsalOutcome } from '../../../src/model/run/rehearsal.ts';
import { formatFaultInjectionResults } from '../../../src/report/rehearsal/single-faults.ts';
import { cmd, rich, type RichText } from '../../../src/model/text/rich-text.ts';

const plain = { width: 100, colour: false };

function paused(code: Extract<RehearsalOutcome, { kind: 'paused' }>['code'], step: string, next: RichText): RehearsalOutcome {
  return { kind: 'paused', code, step, headline: 'it stands', evidence: 'so', advice: rich`${next}, then: ${cmd`proxroll resume`}` };
}

function outcome(words: string, differs: Partial<InjectedFaultOutcome> & { readonly end: RehearsalOutcome }): InjectedFaultOutcome {
  const node = /pve\d/.exec(words)?.[0] ?? 'pve2';
  return { words, who: 'a node', fault: 'loses power', injection: node, node, step: 'drain', broken: [], guestsDown: [], ...differs };
}

const outcomes: readonly InjectedFaultOutcome[] = [
  ...['pve2', 'pve3'].flatMap((node) => [
    outcome(`${node} down at drain`, { end: paused('drain.deadline', `pve/${node}/drain`, `look at the guests on ${node}`) }),
    outcome(`${node} hangs at drain`, {
      fault: 'hangs',
      end: paused('drain.deadline', `pve/${node}/drain`, `look at the guests on ${node}`),
    }),
    outcome(`${node} down at return`, { step: 'return', end: paused('return.deadline', `pve/${node}/return`, cmd`ha-manager status`) }),
    outcome(`${node} never-returns`, {
      step: 'reboot',
      fault: 'never returns',
      end: paused('reboot.deadline', `pve/${node}/reboot`, `look at the console of ${node}`),
    }),
  ]),
  outcome('guest 101 refuses-migration', {
    who: 'a VM',
    fault: 'refuses to move',
    injection: '101',
    end: paused('drain.refused', 'pve/pve2/drain', 'move vm 101 (db) by hand, or let it be stopped (guests.policy.101: shutdown)'),
  }),
  outcome('pve4 down at pve2/reboot', {
    fault: 'loses power while another reboots',
    injection: 'pve4',
    node: 'pve2',
    step: 'reboot',
    end: { kind: 'paused', code: 'check.blocked', headline: '', evidence: '', advice: 'start pve4 before pve2' },
  }),
  outcome('pve1 returns-after 40m', {
    who: 'the node that carries the run',
    fault: 'returns after 40 min',
    step: 'reboot',
    end: { kind: 'finished' },
  }),
  outcome('pve1 down at drain', { who: 'the node that carries the run', end: { kind: 'away', node: 'pve1' } }),
];

function lines(text: string): string {
  return text.replace(/^\n/, '').replaceAll(/^ {4}/gm, '').replace(/ +$/, '');
}

test('groups equal outcomes across nodes into one row with the next step', () => {
  assert.equal(
    formatFaultInjectionResults({ outcomes, sampled: ['pve2 stands for pve5, which take the same steps'], unreached: [] }, plain),
    lines(`
    WHAT GOES WRONG                           AT      THE RUN                                   LOST
    a node loses power, hangs                 drain   pauses there [drain.deadline]             nothing
        next: look at the guests on NODE, then:
                proxroll resume
    a node loses power                        return  pauses there [return.deadline]            nothing
        next:
                ha-manager status
              then:
                proxroll resume
    a node never returns                      reboot  pauses there [reboot.deadline]            nothing
        next: look at the console of NODE, then:
                proxroll resume
    a VM refuses to move                      drain   pauses there [drain.refused]              nothing
        next: move the guest by hand, or let it be stopped (guests.policy.VMID: shutdown), then:
                proxroll resume
    a node loses power while another reboots  reboot  pauses before the next node               nothing
                                                      [check.blocked]
        next: start PEER before NODE
    the node that carries the run returns     reboot  continues                                 nothing
    after 40 min
    the node that carries the run loses       drain   stops until it is back                    nothing
    power
        next: power the node on; the run continues automatically once it has booted

    12 rehearsals, one fault each; similar faults were sampled.
      pve2 stands for pve5, which take the same steps
    To see one of them in full: proxroll rehearse --fail 'pve2 down at drain'

    proxroll itself causes no damage in any of these cases.
    `),
  );
});

test('names the scenario in the command that reproduces a fault', () => {
  const text = formatFaultInjectionResults({ outcomes, sampled: [], unreached: [] }, { ...plain, width: 200, scenario: 'x.yaml' });
  assert.match(text, /^To see one of them in full: proxroll rehearse --scenario x\.yaml --fail 'pve2 down at drain'$/m);
});

test('highlights a violated invariant with the arguments that reproduce it', () => {
  const text = formatFaultInjectionResults(
    {
      outcomes: [outcome('pve2 down at drain', { end: { kind: 'finished' }, broken: ['invariant 1 (quorum): pve2 was rebooted'] })],
      sampled: [],
      unreached: [],
    },
    plain,
  );
  assert.match(text, /continues {2}SEE BELOW\n/);
  assert.match(
    text,
    /\nSAFETY VIOLATION in 1 of the simulated failures\. This is a bug in proxroll. Do not start a run, and please report it\.\n {2}'pve2 down at drain': invariant 1 /,
  );
});

test('lists guests that go down with their node and nodes that the run does not reach', () => {
  const text = formatFaultInjectionResults(
    {
      outcomes: [outcome('pve2 down at drain', { end: { kind: 'finished' }, guestsDown: ['vm 101'] })],
      sampled: [],
      unreached: ['pve1', 'pve3'],
    },
    plain,
  );
  assert.match(text, /continues {2}guests stop\n/);
  assert.match(text, /\nNOT REHEARSED: pve1, pve3\. A run without faults never reaches these steps\.\n/);
  assert.match(
    text,
    /\nIn 1 of these cases a node loses power and its guests stop with it\. This is caused by the power\s+loss, not by proxroll\.\n/,
  );
});

test('keeps every table line within the width', () => {
  for (const width of [60, 80, 100]) {
    const long = formatFaultInjectionResults({ outcomes, sampled: [], unreached: ['pve1'] }, { width, colour: false })
      .split('\n')
      .filter((line) => line.length > width);
    assert.deepEqual(long, [], `${width} columns`);
  }
});
