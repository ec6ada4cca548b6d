/** Tests what `proxroll rollback` decides and prints. `rollback-runs.test.ts` has the whole runs. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ShellHooks } from '../../../sim/runtime/shell.ts';
import { Journal } from '../../../src/engine/journal/journal.ts';
import { sendControlRequest } from '../../../src/engine/requests/control-requests.ts';
import type { RunEvent } from '../../../src/model/run/event.ts';
import { FakeTerminal } from '../../report/fake-terminal.ts';
import { bad, buildBadKernelWorld, good } from '../../stages/pve/rollback/bad-kernel.ts';
import { SimulatedProgram } from '../simulated-program.ts';

const run = '20260301-0300-0a84';

/** By default, the service fails to start, so that a test sees only what it was asked to do. */
async function create(pve2: object = {}, { startsService = false } = {}) {
  const requests: string[] = [];
  let isServiceActive = false;
  const systemd: ShellHooks = {
    before: ({ commands: [command] }) => {
      const line = command?.argv.join(' ') ?? '';
      if (isServiceActive && line.startsWith('systemctl show proxroll.service'))
        return { do: 'answer', answers: [{ exitCode: 0, stdout: 'ActiveState=active\n', stderr: '' }] };
      if (startsService || line !== 'systemctl start proxroll.service') return undefined;
      requests.push(/^PROXROLL_ARGS=(.*)$/m.exec(program.disk.files.get('request.env') ?? '')?.[1] ?? '');
      return { do: 'answer', answers: [{ exitCode: 1, stdout: '', stderr: 'Failed to start proxroll.service\n' }] };
    },
  };
  const program = await SimulatedProgram.make({ world: buildBadKernelWorld(pve2), ownNode: 'pve1', config: '{}', hooks: [systemd] });
  /** Journals a run that has not ended. The simulated clock must be driven meanwhile. */
  const beginRun = async (...events: readonly RunEvent[]): Promise<void> => {
    const began = { type: 'run.began', run, node: 'pve1', bootId: 'b1', version: 'test', cluster: 'prod', only: [] } as const;
    const journal = await Journal.begin(program.disk.open(), program.clock, began);
    for (const event of events) await journal.record(event);
  };
  /** @param prompt Answers the question. Without it, there is no terminal. */
  const call = async (command: string, prompt?: () => Promise<string>) => {
    const terminal = new FakeTerminal({ columns: 200, isTerminal: false });
    const person = prompt && { out: terminal, err: terminal, prompt, onInterrupt: () => () => undefined };
    const { exit, out, err } = await program.calls(command.split(' '), person);
    await program.ends();
    return { exit, out, text: `${out} ${err} ${terminal.written}`.replaceAll(/\s+/g, ' ') };
  };
  return { program, requests, beginRun, call, activateService: () => (isServiceActive = true) };
}

const answer = (text: string) => () => Promise.resolve(text);

test('binds the service to the plan that was confirmed, but not with --yes', async () => {
  const { call, requests } = await create();
  await call('rollback pve2', answer('y'));
  await call('rollback pve2 --yes');
  assert.match(requests[0] ?? '', /^--rollback pve2 --plan \w{12}$/);
  assert.deepEqual(requests.slice(1), ['--rollback pve2']);
});

test('starts nothing if a run has begun while it waited for the confirmation', async () => {
  const { call, beginRun, requests } = await create();
  const { exit, text } = await call('rollback pve2', () => beginRun().then(answer('y')));
  assert.deepEqual(requests, []);
  assert.match(text, /another run has begun or ended meanwhile, so nothing was started next: proxroll rollback pve2/);
  assert.equal(exit, 5);
});

test('announces that it ends an unfinished run, and names that run to the service', async () => {
  const { program, call, beginRun, requests } = await create();
  await program.clock.drive(beginRun());
  assert.match((await call('rollback pve2 --yes')).text, /first, the unfinished run 20260301-0300-0a84 ends/);
  assert.deepEqual(requests, ['--rollback pve2 --replace 20260301-0300-0a84']);
});

test('does not replace a run that is in progress', async () => {
  const { program, call, beginRun, activateService } = await create();
  await program.clock.drive(beginRun());
  activateService();
  const { exit, out, text } = await call('rollback pve2 --yes');
  assert.match(text, /is in progress, so nothing was started.* pause it first: proxroll pause/);
  assert.deepEqual([exit, out], [5, '']);
  assert.match((await call('rollback pve2 --yes --json')).out, /"outcome": "blocked"/);
});

test('does not replace a run that is being cancelled', async () => {
  const { program, call, beginRun } = await create();
  await program.clock.drive(beginRun().then(() => sendControlRequest(program.disk.open(), 'cancel')));
  const { exit, text } = await call('rollback pve2 --yes');
  assert.match(text, /was interrupted, so nothing was started.* proxroll cancel/);
  assert.equal(exit, 4);
});

test('does not replace a run whose journal is damaged', async () => {
  const { program, call, beginRun } = await create();
  await program.clock.drive(beginRun({ type: 'run.finished', patched: [], left: [] }));
  const path = `runs/${run}/journal.jsonl`;
  program.disk.files.set(path, `x${program.disk.files.get(path)}`);
  const { exit, text } = await call('rollback pve2 --yes');
  assert.match(text, /cannot be read, so nothing was started/);
  assert.equal(exit, 3);
});

test('starts nothing after a no', async () => {
  const { call, requests } = await create();
  const { exit, text } = await call('rollback pve2', answer('n'));
  assert.match(text, /goes back to kernel 6\.14\.11-4-pve.*Nothing was started\./);
  assert.deepEqual([exit, requests], [0, []]);
});

test('prints the plan of a dry run as text or as JSON', async () => {
  const { call, requests } = await create();
  const plain = await call('rollback pve2 --dry-run --yes');
  assert.match(plain.out, /goes back to kernel 6\.14\.11-4-pve/);
  assert.doesNotMatch(plain.text, /"outcome"|This cancels/);
  const json = await call('rollback pve2 --dry-run --json');
  assert.equal((JSON.parse(json.out) as { outcome: string }).outcome, 'dry-run');
  assert.match(json.text, /goes back to kernel 6\.14\.11-4-pve.*Dry run: nothing was changed\./);
  assert.deepEqual([plain.exit, json.exit, requests], [0, 0, []]);
});

for (const [title, pve2, check] of [
  ['there is no earlier kernel', { kernels: [] }, 'rollback'],
  ['a check blocks it', { 'file-systems': { '/': { total: '40GiB', free: '1MiB' } } }, 'root-space'],
] as const)
  test(`exits with 3 if ${title}`, async () => {
    const { call, requests } = await create(pve2);
    const [plain, json] = [await call('rollback pve2 --yes'), await call('rollback pve2 --yes --json')];
    assert.doesNotMatch(plain.out, /"outcome"/);
    const { outcome, findings } = JSON.parse(json.out) as { outcome: string; findings: { check: string; severity: string }[] };
    assert.deepEqual(
      [outcome, findings.filter(({ severity }) => severity === 'blocker').map((finding) => finding.check)],
      ['blocked', [check]],
    );
    assert.deepEqual([plain.exit, json.exit, requests], [3, 3, []]);
  });

test('refuses to accept a finding that does not exist', async () => {
  const { call, requests } = await create();
  assert.match((await call('rollback pve2 --yes --accept pve2/storage/nfs')).text, /cannot accept pve2\/storage\/nfs/);
  assert.deepEqual(requests, []);
});

for (const [command, prompt, message] of [
  ['rollback pve2 --package nano', undefined, /requires an interactive terminal next: .*: proxroll rollback pve2 --package nano --yes/],
  ['rollback pve2 --json', answer('y'), /--json cannot ask for confirmation/],
  ['rollback pve2 --yes --package nano=1', undefined, /nano=1 is not the name of a package next: give one name/],
  ['rollback pve2 --yes --package *nano', undefined, /\*nano is not the name of a package/],
  [
    'rollback 101 --snapshot before-1',
    undefined,
    /requires an interactive terminal next: .*: proxroll rollback 101 --snapshot before-1 --yes/,
  ],
  ['rollback 101 --yes --snapshot 1st', undefined, /1st is not the name of a snapshot or backup next: give the name that Proxmox VE shows/],
  ['rollback 101 --yes --snapshot before/1', undefined, /before\/1 is not the name of a snapshot/],
  ['rollback pve2 --yes --snapshot before-1', undefined, /pve2 is a node, and has no snapshots next: omit --snapshot/],
] as const)
  test(`${command} is a usage error`, async () => {
    const { exit, text } = await (await create()).call(command, prompt);
    assert.match(text, message);
    assert.equal(exit, 2);
  });

test('refuses --package for a machine that is not a node', async () => {
  const { call, requests } = await create();
  const { exit, text } = await call('rollback pve9 --yes --package nano');
  assert.match(text, /there is no node pve9, and a guest can only go back as a whole next: give the name of a node/);
  assert.deepEqual([exit, requests], [3, []]);
});

test('does not replace a run that has drained a node', async () => {
  const { call } = await create({}, { startsService: true });
  await call('drain pve3 --yes');
  const { exit, text } = await call('rollback pve2 --yes');
  assert.match(text, /pve3 is drained for manual maintenance, so nothing was started.* proxroll undrain pve3/);
  assert.equal(exit, 4);
});

test('follows the service, and prints its outcome', async () => {
  const { program, call } = await create({ kernel: good, kernels: [bad] }, { startsService: true });
  const { exit, out } = await call('rollback pve2 --yes --json');
  assert.match(out, /"outcome": "finished"/);
  assert.deepEqual([exit, program.world.node('pve2').nextKernel], [0, good]);
});

test('passes an accepted finding on to the plan and the service', async () => {
  const { call, requests } = await create({
    installed: { dkms: '3.2.2-1', 'r8168-dkms': '8.055.00-1', [`proxmox-headers-${bad}`]: '6.17.4-2' },
  });
  const { text } = await call('rollback pve2 --yes --accept pve2/dkms/r8168@6.14.11-4-pve');
  assert.match(text, /Accepting pve2\/dkms\/r8168@6\.14\.11-4-pve for this run/);
  assert.match(requests.join(), /--accept pve2\/dkms\/r8168@6\.14\.11-4-pve/);
});

test('passes the reason on to the service', async () => {
  const { program, call } = await create({ kernel: good, kernels: [bad] }, { startsService: true });
  const { out } = await call('rollback pve2 --yes --reason INC-77');
  assert.doesNotMatch(out, /"outcome"/);
  assert.match((await program.calls(['history', '--json'])).out, /"startReason": "INC-77"/);
});
