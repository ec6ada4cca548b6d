/** Crosses every state of a guest that belongs on pve1 with every observation, under the goal `home`. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { GuestFacts } from '../../../../../src/model/guests/guest.ts';
import { deriveGuestState, type GuestState } from '../../../../../src/stages/pve/guest-decisions/guest-state.ts';
import {
  askHaToMove,
  changed,
  down,
  haIgnores,
  managed,
  movedAway,
  moveHome,
  notBack,
  on,
  operated,
  playReturn,
  shutDown,
  situate,
  summarise,
  task,
  timedOut,
  type World,
} from '../rounds.ts';
import type { PastEvent } from '../situations.ts';

const observations = {
  running: (guest) => ({ guests: [guest] }),
  stopped: (guest) => ({ guests: [{ ...guest, ...down }] }),
  'on another node': (guest) => ({ guests: [{ ...guest, node: 'pve3' }] }),
  deleted: () => ({ guests: [] }),
  restarted: (guest) => ({ guests: [guest], uptimeS: 60, tasks: [task('qmstart', 1)] }),
} satisfies Record<string, (guest: GuestFacts) => World>;

interface Case {
  readonly title: string;
  readonly journal: readonly PastEvent[];
  /** The guest, running on the node where the journal last saw it. */
  readonly guest: GuestFacts;
  readonly expected: Readonly<Record<keyof typeof observations, readonly string[]>>;
}

const waiting = notBack(101);
const gone = ['close 101: the guest no longer exists gone=true', 'reached'];
const isRunning = ['close 101: it is running', 'reached'];
const mayStillStop = (node: string): readonly string[] => [
  `warn vm 101: was asked to shut down and may still do so, but the run no longer waits for that | if you find it stopped and need it, on ${node}: qm start 101`,
  ...isRunning,
];
const isBack = ['close 101: it is back', 'reached'];
const start = (node: string): readonly string[] => [`start 101 ${node}`, waiting];
const move = (from: string, how?: 'offline-migration'): readonly string[] => [...moveHome(101, `${from}>pve1`, how), waiting];
const restoreHaState = ['ask HA to set 101 started', waiting];
const askHa = [...askHaToMove(), waiting];
const giveUp = ['skip 101: the guest is still running although it was asked to shut down', 'reached'];

const casesByState: Readonly<Record<GuestState['state'], readonly [Case, ...Case[]]>> = {
  unchanged: [
    {
      title: 'never touched',
      journal: [],
      guest: on('pve1'),
      expected: {
        running: ['reached'],
        stopped: ['reached'],
        'on another node': ['reached'],
        deleted: ['reached'],
        restarted: ['reached'],
      },
    },
  ],
  operating: [
    {
      title: 'migrating home',
      journal: [...movedAway(), ...operated(1, 'live-migration', 'pve2>pve1', 'under-way')],
      guest: on('pve2'),
      expected: { running: [waiting], stopped: [waiting], 'on another node': [waiting], deleted: [waiting], restarted: [waiting] },
    },
  ],
  stopped: [
    {
      title: 'shut down for the reboot',
      journal: shutDown(),
      guest: on('pve1'),
      expected: { running: isRunning, stopped: start('pve1'), 'on another node': isRunning, deleted: gone, restarted: isRunning },
    },
  ],
  left: [
    {
      title: 'left on its node',
      journal: [changed(60, 'guest-left')],
      guest: on('pve1'),
      expected: { running: isRunning, stopped: start('pve1'), 'on another node': isRunning, deleted: gone, restarted: isRunning },
    },
  ],
  away: [
    {
      title: 'migrated to pve2',
      journal: movedAway(),
      guest: on('pve2'),
      expected: {
        running: move('pve2'),
        stopped: ['close 101: someone else stopped it on pve2', 'reached'],
        'on another node': move('pve3'),
        deleted: gone,
        restarted: move('pve2'),
      },
    },
  ],
  'mid-move': [
    {
      title: 'shut down to move home',
      journal: [...movedAway(), ...operated(5, 'halt', 'pve2')],
      guest: on('pve2'),
      expected: {
        running: move('pve2'),
        stopped: move('pve2', 'offline-migration'),
        'on another node': move('pve3'),
        deleted: gone,
        restarted: move('pve2'),
      },
    },
    {
      title: 'moved home, and not started yet',
      journal: [...movedAway(), ...operated(5, 'halt', 'pve2'), ...operated(4, 'offline-migration', 'pve2>pve1')],
      guest: on('pve1'),
      expected: { running: isBack, stopped: start('pve1'), 'on another node': move('pve3'), deleted: gone, restarted: isBack },
    },
    {
      title: 'moved away by an interrupted drain, and not started yet',
      journal: [changed(6, 'guest-stopped'), ...operated(5, 'halt', 'pve1'), ...operated(4, 'offline-migration', 'pve1>pve2')],
      guest: on('pve2'),
      expected: {
        running: ['record guest-moved 101 home=pve1 to=pve2', ...move('pve2')],
        stopped: start('pve2'),
        'on another node': isRunning,
        deleted: gone,
        restarted: ['record guest-moved 101 home=pve1 to=pve2', ...move('pve2')],
      },
    },
  ],
  stopping: [
    {
      title: 'asked to shut down 5 minutes ago',
      journal: [changed(5, 'guest-stopped'), ...operated(5, 'shutdown', 'pve1', timedOut)],
      guest: on('pve1'),
      expected: { running: [waiting], stopped: start('pve1'), 'on another node': [waiting], deleted: gone, restarted: isRunning },
    },
    {
      title: 'asked to shut down 15 minutes ago',
      journal: [changed(15, 'guest-stopped'), ...operated(15, 'shutdown', 'pve1', timedOut)],
      guest: on('pve1'),
      expected: {
        running: ['record guest-stopped 101 home=pve1 askedAtMs=-15min', ...giveUp],
        stopped: start('pve1'),
        'on another node': ['record guest-stopped 101 home=pve1 on=pve3 askedAtMs=-15min', ...giveUp],
        deleted: gone,
        restarted: isRunning,
      },
    },
    {
      title: 'asked to shut down 45 minutes ago',
      journal: [changed(45, 'guest-stopped'), ...operated(45, 'shutdown', 'pve1', timedOut)],
      guest: on('pve1'),
      expected: {
        running: mayStillStop('pve1'),
        stopped: start('pve1'),
        'on another node': mayStillStop('pve3'),
        deleted: gone,
        restarted: isRunning,
      },
    },
    {
      title: 'asked to shut down by a restart or a rollback',
      journal: [changed(5, 'guest-stopped')],
      guest: on('pve1'),
      expected: { running: [waiting], stopped: start('pve1'), 'on another node': [waiting], deleted: gone, restarted: isRunning },
    },
    {
      title: 'asked to shut down 5 minutes ago, to move home',
      journal: [...movedAway(), ...operated(5, 'halt', 'pve2', timedOut)],
      guest: on('pve2'),
      expected: {
        running: [waiting],
        stopped: move('pve2', 'offline-migration'),
        'on another node': [waiting],
        deleted: gone,
        restarted: move('pve2'),
      },
    },
    {
      title: 'asked to shut down 45 minutes ago, to move home',
      journal: [...movedAway(), ...operated(45, 'halt', 'pve2', timedOut)],
      guest: on('pve2'),
      expected: {
        running: ['record guest-moved 101 home=pve1 to=pve2 askedAtMs=-45min', ...giveUp],
        stopped: move('pve2', 'offline-migration'),
        'on another node': move('pve3'),
        deleted: gone,
        restarted: move('pve2'),
      },
    },
    {
      title: 'asked to shut down while HA ignores it',
      journal: [changed(5, 'ha-stopped'), ...operated(5, 'shutdown', 'pve1', timedOut)],
      guest: on('pve1', 101, haIgnores),
      expected: {
        running: restoreHaState,
        stopped: restoreHaState,
        'on another node': restoreHaState,
        deleted: gone,
        restarted: restoreHaState,
      },
    },
  ],
  'ha-suspended': [
    {
      title: 'ignored by HA',
      journal: [changed(60, 'ha-stopped'), ...operated(60, 'shutdown', 'pve1')],
      guest: on('pve1', 101, haIgnores),
      expected: {
        running: restoreHaState,
        stopped: restoreHaState,
        'on another node': restoreHaState,
        deleted: gone,
        restarted: restoreHaState,
      },
    },
    {
      title: 'handed back to HA',
      journal: [changed(60, 'ha-stopped'), ...operated(60, 'shutdown', 'pve1')],
      guest: on('pve1', 101, managed),
      expected: {
        running: isRunning,
        stopped: ['remember haProgress=(sinceMs=now services=1)', `${waiting}; HA guests not running yet: vm 101 on pve1`],
        'on another node': ['record ha-moved 101 home=pve1', ...askHa],
        deleted: gone,
        restarted: isRunning,
      },
    },
  ],
  'rolling-back': [
    {
      title: 'unlocked after its rollback has failed',
      journal: [changed(5, 'guest-stopped', 101, { rollbackTo: 'before' })],
      guest: on('pve1'),
      expected: {
        running: isRunning,
        stopped: [
          'skip 101: its rollback did not finish, so only some of its disks may have been rolled back | fix the cause, then on pve1: qm unlock 101; qm rollback 101 before && qm start 101',
          'reached',
        ],
        'on another node': isRunning,
        deleted: gone,
        restarted: isRunning,
      },
    },
  ],
  'ha-away': [
    {
      title: 'moved by HA, without failback',
      journal: [changed(60, 'ha-moved')],
      guest: on('pve2', 101, managed),
      expected: {
        running: askHa,
        stopped: [
          'remember haProgress=(sinceMs=now services=1)',
          ...askHaToMove(),
          `${waiting}; HA guests not running yet: vm 101 on pve2`,
        ],
        'on another node': askHa,
        deleted: gone,
        restarted: askHa,
      },
    },
  ],
};

for (const [state, cases] of Object.entries(casesByState))
  for (const { title, journal, guest, expected } of cases)
    for (const observation of Object.keys(observations) as readonly (keyof typeof observations)[])
      test(`returns a guest in the state ${state} (${title}) that is found ${observation}`, () => {
        const world = { journal, ...observations[observation](guest) };
        assert.equal(deriveGuestState(situate(world), 101).state, state);
        assert.deepEqual(summarise(playReturn(world)), expected[observation]);
      });

test('does not move a container home that has taken the VMID of a moved VM', () => {
  const actions = summarise(playReturn({ journal: movedAway(), guests: [{ ...on('pve2'), kind: 'lxc' }] }));
  assert.deepEqual(actions, ['close 101: the guest no longer exists, and another one has its VMID gone=true', 'reached']);
});
