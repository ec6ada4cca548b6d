import assert from 'node:assert/strict';
import { test } from 'node:test';
import { gunzipSync } from 'node:zlib';
import { parseWorldFile } from '../../sim/scenario/yaml/parse-world.ts';
import { SimulatedProgram } from './simulated-program.ts';

const world = `
nodes: { pve1: {} }
guests:
  110: { kind: lxc, name: web, on: pve1, inside: { pending: [{ name: tzdata, from: 2026a-1, to: 2026b-1 }] } }
`;

function makeProgram(config = ''): Promise<SimulatedProgram> {
  return SimulatedProgram.make({
    world: parseWorldFile(world, 'world.yaml'),
    ownNode: 'pve1',
    mail: { send: () => Promise.resolve(), probe: () => Promise.resolve() },
    config: `guests: { patch: { 110: web } }\n${config}`,
  });
}

async function readJson(program: SimulatedProgram, ...argv: readonly string[]) {
  return JSON.parse((await program.calls([...argv, '--json'])).out);
}

async function readBundle(program: SimulatedProgram): Promise<string> {
  await program.calls(['bundle', 'latest', '-o', 'bundle.tar.gz']);
  return gunzipSync(program.written.get('bundle.tar.gz') ?? '').toString();
}

function readHtmlReport({ disk }: SimulatedProgram): string {
  return [...disk.files].find(([path]) => path.endsWith('/report.html'))?.[1] ?? '';
}

test('keeps who approved a scheduled run, when and why, after the approval is used up', async () => {
  const program = await makeProgram('timer: approved-plans\n');
  const { digest } = await readJson(program, 'plan');
  const beforeMs = program.clock.now();
  await program.wishes({ wish: 'approve', plan: digest, reason: 'CHG-1042 payroll' }, undefined, 'reviewer@pve');
  const afterMs = program.clock.now();
  program.startedByTimer = true;
  assert.equal(await program.runs(), 0);
  program.startedByTimer = false;
  assert.equal(program.disk.files.has('approved.json'), false);

  const {
    by,
    approval: { atMs, ...approval },
  } = await readJson(program, 'report');
  assert.deepEqual([by, approval], ['the timer', { digest, by: 'reviewer@pve', reason: 'CHG-1042 payroll' }]);
  assert.ok(atMs >= beforeMs && atMs <= afterMs);
  const line = new RegExp(`lan ${digest} approved \\d{4}-\\d\\d-\\d\\d \\d\\d:\\d\\d(:\\d\\d)? by reviewer@pve, reason: CHG-1042 payroll`);
  for (const text of [program.log, readHtmlReport(program), (await program.calls(['report'])).out.replaceAll(/\s+/g, ' ')])
    assert.match(text, line);
  assert.match((await program.calls(['history'])).out, /; approved by reviewer@pve, reason: CHG-1042 payroll\n$/);
  assert.doesNotMatch(await readBundle(program), /reviewer|CHG-1042|payroll/);
});

test('treats a reason as text on one line, and keeps it and its author out of the bundle', async () => {
  const program = await makeProgram();
  program.caller = 'maria';
  const reason = '<script>x</script>\n<3>forged\u001b[2J $(ticket) "%n"';
  const stored = '<script>x</script> <3>forged [2J $(ticket) "%n"';
  const result = await readJson(program, 'run', '--yes', '--reason', reason);
  await program.ends();
  assert.deepEqual([result.outcome, result.changed], ['finished', true]);
  const [{ by, startReason, isDirectStart }] = await readJson(program, 'history');
  assert.deepEqual([by, startReason, isDirectStart], ['maria', stored, undefined]);
  assert.ok(program.log.split('\n').some((line) => line.startsWith('<6>') && line.endsWith(`by maria, reason: ${stored}`)));
  assert.match(readHtmlReport(program), /Reason: &lt;script&gt;x&lt;\/script&gt; &lt;3&gt;forged/);
  assert.doesNotMatch(await readBundle(program), /maria|forged|ticket/);

  assert.equal(await program.runs(), 0);
  const next = await readJson(program, 'report');
  assert.deepEqual([next.by, next.startReason, next.isDirectStart, next.changed], [undefined, undefined, true, false]);
  assert.match((await program.calls(['report'])).out, /started with systemctl start, which does not record the user/);
});

test('sends the reason with the start, and gives the timer none that a command has left behind', async () => {
  const program = await makeProgram('receivers: { admin: { kind: mail, to: [root] } }\n');
  const reasons: string[] = [];
  program.onTold = (_receiver, { kind, facts }) =>
    reasons.push(...facts.flatMap(({ name, value }) => (name === 'reason' ? `${kind}: ${value}` : [])));
  await program.calls(['run', '--yes', '--reason', 'CHG-5']);
  await program.ends();
  assert.deepEqual(reasons, ['started: CHG-5']);
  program.disk.files.set('asked-by', 'maria\nCHG-6\n');
  program.startedByTimer = true;
  await program.runs();
  const { by, startReason } = (await readJson(program, 'history')).at(-1);
  assert.deepEqual([by, startReason], ['the timer', undefined]);
});

test('names no approver if an operator runs another plan than the approved one', async () => {
  const program = await makeProgram('timer: approved-plans\n');
  await program.calls(['approve', (await readJson(program, 'plan', '110')).digest, '--reason', 'CHG-1']);
  await program.calls(['run', '--plan', (await readJson(program, 'plan')).digest]);
  await program.ends();
  const { outcome, approval } = await readJson(program, 'report');
  assert.deepEqual([outcome, approval], ['finished', undefined]);
});

test('refuses a reason that is blank or too long before anything starts', async () => {
  const program = await makeProgram();
  for (const command of [['run'], ['approve'], ['drain', 'pve1'], ['rollback', 'pve1']])
    for (const reason of [' \n', 'x'.repeat(201)]) {
      const { exit, err } = await program.calls([...command, '--yes', '--reason', reason]);
      assert.equal(exit, 2);
      assert.match(err.replaceAll(/\s+/g, ' '), /must be a text of 1 to 200 characters/);
    }
  const answer = await program.wishes({ wish: 'approve', plan: '0123456789ab', reason: 'x'.repeat(201) });
  assert.match(JSON.stringify(answer), /invalid request/);
  assert.deepEqual(program.commands, []);
});

test('lists the runs of a period, including its last day', async () => {
  const program = await makeProgram();
  const days: string[] = [];
  for (const reason of ['first', 'second', 'third']) {
    days.push(new Date(program.clock.now()).toISOString().slice(0, 10));
    await program.calls(['run', '--yes', '--reason', reason]);
    await program.ends();
    await program.clock.drive(program.clock.sleep(86_400_000), 2 * 86_400_000);
  }
  const day = days[1] ?? '';
  const list = async (...options: readonly string[]) =>
    (await readJson(program, 'history', ...options)).map(({ startReason }: { startReason: string }) => startReason);
  assert.deepEqual(await list('--since', day), ['second', 'third']);
  assert.deepEqual(await list('--until', day), ['first', 'second']);
  assert.deepEqual(await list('--until', `${day}T00:00`), ['first']);
  assert.deepEqual(await list('--since', day, '--until', day), ['second']);
  assert.equal((await program.calls(['history', '--until', '2001-01-01'])).out, 'No stored run began in this period.\n');
  const mistakes = [
    ['--since', '2026-02-30'],
    ['--since', 'lately'],
    ['--since', day, '--until', '2001-01-01'],
    ['latest', '--since', day],
    ['node', 'pve1', '--since', day],
  ];
  for (const options of mistakes) assert.equal((await program.calls(['history', ...options])).exit, 2, options.join(' '));
});
