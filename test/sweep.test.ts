import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runScenario } from '../sim/scenario/runner.ts';
import type { ShellCall } from '../sim/runtime/shell.ts';
import { sweepFaults } from './sweep-places.ts';
import { withHandlers } from './plant.ts';
import { runProxrollAgent } from './sim/scenario-agent.ts';
import { commandFor, failureText, momentsOf, placesOf, readSwept, sampleOf, strikeAt, sweptNames } from './swept.ts';
import type { SweepPlace } from './swept.ts';

const three = await placesOf(readSwept('settled-three-nodes'));

test('a sweep must have every fault at every call or write', () => {
  for (const { title } of sweepFaults) {
    const counts = three.filter(({ fault }) => fault.title === title).map(({ count }) => count);
    assert.ok(counts.length > 50, title);
    assert.deepEqual(
      counts,
      counts.map((_count, index) => index + 1),
    );
  }
});

/** Returns the modifying calls of the fault-free three-node scenario, by call number. */
async function deeds(): Promise<ReadonlyMap<number, string>> {
  const changing = new Map<number, string>();
  let seen = 0;
  const before = ({ commands }: ShellCall): undefined => {
    seen++;
    const change = commands.find(({ effect }) => effect === 'changes');
    if (change !== undefined) changing.set(seen, change.argv.join(' '));
  };
  await runScenario(readSwept('settled-three-nodes').scenario, runProxrollAgent, { hooks: [() => ({ before })] });
  return changing;
}

test('every order that is given must be among the places where its answer is lost, and where the run dies right after it', async () => {
  const places = await placesOf(readSwept('settled-three-nodes'), new Set());
  const orders = await deeds();
  const all = [...new Set(orders.values())];
  assert.ok(all.some((words) => words.endsWith('systemctl reboot')));
  for (const title of ['answer lost', 'killed after, back at once']) {
    const struck = new Set(places.filter(({ fault }) => fault.title === title).map(({ count }) => count));
    const met = new Set([...orders].filter(([count]) => struck.has(count)).map(([, words]) => words));
    const missed = all.filter((words) => !met.has(words));
    assert.deepEqual(missed, [], title);
  }
});

test('a scenario that begins like another must be swept only from where it goes its own way', async () => {
  const known = new Set<string>();
  const countsOf = async (name: string) => (await placesOf(readSwept(name), known)).map(({ count }) => count);
  const first = await countsOf('answer-to-the-reboot-is-lost');
  const second = await countsOf('killed-while-a-node-reboots');
  assert.ok(second.length > 0 && second.length < first.length);
  assert.ok(Math.min(...second) > Math.min(...first));
  assert.deepEqual(await countsOf('killed-while-a-node-reboots'), []);
});

test('every scenario must be swept', () => {
  const names = sweptNames();
  assert.ok(names.length > 60);
  for (const name of names) assert.equal(readSwept(name).name, name);
});

test('a sample must be the same every time, from all over the places', () => {
  const sample = sampleOf(three, 9, 1);
  assert.deepEqual(sample, sampleOf(three, 9, 1));
  assert.notDeepEqual(sample, sampleOf(three, 9, 2));
  assert.ok(new Set(sample.map(({ fault }) => fault.title)).size >= 7);
});

for (const place of sampleOf(three, 9, 1))
  test(`three nodes must be patched whatever happens: ${place.fault.title} at ${place.count}`, async () => {
    const result = await strikeAt(place);
    assert.deepEqual(result.wrong, [], failureText(place, result));
  });

test('a moment of a golden log must be struck at the call that is told, and found once among scenarios that begin alike', async () => {
  const known = new Set<string>();
  const wanted = { size: 3, seed: 1, faults: ['killed after, back at once'] };
  const swept = readSwept('answer-to-the-reboot-is-lost');
  const [, moment] = momentsOf(swept, known, wanted);
  assert.ok(moment);
  assert.deepEqual(momentsOf(swept, known, wanted), []);
  const { count, rehearsal, wrong } = await strikeAt(moment);
  assert.ok(count > 0);
  assert.deepEqual(wrong, []);
  const { name, scenario, fault } = moment;
  assert.deepEqual((await strikeAt({ name, scenario, fault, count })).rehearsal.log, rehearsal.log);
});

/** Returns the injection point of this fault at the first reboot command. */
async function atTheReboot(title: string): Promise<SweepPlace> {
  let seen = 0;
  let ordered = 0;
  const before = ({ commands }: ShellCall): undefined => {
    seen++;
    if (ordered === 0 && commands.some(({ argv }) => argv.join(' ').endsWith('systemctl reboot'))) ordered = seen;
  };
  await runScenario(readSwept('settled-three-nodes').scenario, runProxrollAgent, { hooks: [() => ({ before })] });
  const place = three.find(({ fault, count }) => fault.title === title && count === ordered);
  assert.ok(place);
  return place;
}

test('a bug that only shows after a death must be found, with one command that repeats it', async () => {
  const place = await atTheReboot('killed before, back later');
  const result = await withHandlers(
    (real) => ({ reboot: { ...real.reboot, probe: () => Promise.resolve({ yes: true }) } }),
    () => strikeAt(place),
  );
  assert.match(result.wrong.join('\n'), /^invariant 8 .* pve3 is reported as patched/m);
  const text = failureText(place, result);
  assert.match(text, /^settled-three-nodes: killed before, back later at call \d+$/m);
  assert.ok(text.endsWith(`  again: ${commandFor(place)}`));
  assert.match(commandFor(place), /^npm run sweep -- settled-three-nodes --fault 'killed before, back later' --at \d+$/);
});
