/** A drained node must stay protected, and must be releasable, when the journal of its drain is lost. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { WorldSpec } from '../../sim/world/spec.ts';
import { passHours, powerOffDrainedNode, runCommand } from './drained-program.ts';
import { SimulatedProgram, type SimulatedProgramOptions } from './simulated-program.ts';

const newKernel = '6.17.4-2-pve';
const acceptedUndrain = 'undrain pve2 --accept pve2/lost-journal';
const holderFile = 'priv/proxroll-holder.json';

/** Without HA, nothing but the cluster lock shows that pve2 is drained. */
const plainWorld: WorldSpec = {
  name: 'prod',
  nodes: { pve1: {}, pve2: { newKernel }, pve3: {} },
  guests: { 101: { kind: 'qemu', name: 'db', on: 'pve2' } },
};

const haWorld: WorldSpec = {
  ...plainWorld,
  guests: {
    ...plainWorld.guests,
    102: { kind: 'qemu', name: 'mail', on: 'pve2', ha: { state: 'started' } },
    200: { kind: 'lxc', name: 'web', on: 'pve2', storage: 'local', inside: {} },
  },
};
const withHa = { world: haWorld, config: 'guests.policy: { 200: shutdown }' };

function createProgram(options: Partial<SimulatedProgramOptions> = {}): Promise<SimulatedProgram> {
  const mail = { send: () => Promise.resolve(), probe: () => Promise.resolve() };
  return SimulatedProgram.make({ world: plainWorld, ownNode: 'pve1', config: 'ssh_user: root', mail, ...options });
}

function loseStateFolder({ disk }: SimulatedProgram): void {
  disk.files.clear();
}

function editJournal({ disk }: SimulatedProgram, edit: (text: string) => string): void {
  for (const [path, text] of disk.files) if (path.endsWith('/journal.jsonl')) disk.files.set(path, edit(text));
}

function damageJournal(program: SimulatedProgram): void {
  editJournal(program, (text) => text.replace('"type":"run.paused"', '"type":"run.paused'));
}

async function createOrphanedDrain(options: Partial<SimulatedProgramOptions> = {}, lose = loseStateFolder, node = 'pve2') {
  const program = await createProgram(options);
  await runCommand(program, `drain ${node}`);
  lose(program);
  program.commands.length = 0;
  return program;
}

async function startByTimer(program: SimulatedProgram): Promise<void> {
  program.startedByTimer = true;
  await program.runs();
  program.startedByTimer = false;
}

/** Returns the exit code, and both outputs on one line. */
async function type(program: SimulatedProgram, command: string): Promise<string> {
  const { exit, out, err } = await program.calls(command.split(' '));
  await program.ends();
  return `${exit}: ${err} ${out}`.replaceAll(/\s+/g, ' ');
}

function listChanges({ commands }: SimulatedProgram): readonly string[] {
  return commands.flatMap(({ host, command }) => (command.effect === 'changes' ? [`${host}: ${command.argv.join(' ')}`] : []));
}

function isRebooted(program: SimulatedProgram): boolean {
  return listChanges(program).some((change) => change.startsWith('pve2:') && change.includes('reboot'));
}

const losses: Readonly<Record<string, (program: SimulatedProgram) => void>> = {
  'the state folder is lost': loseStateFolder,
  'the journal is empty': (program) => editJournal(program, () => ''),
  'the journal is damaged': damageJournal,
  'the state folder and the lock directory are lost': (program) => {
    loseStateFolder(program);
    assert.ok(program.world.pmxcfs.made.delete('priv/lock/proxroll'));
  },
};

for (const [loss, lose] of Object.entries(losses))
  test(`starts nothing and names the drained node if ${loss}`, async () => {
    const program = await createOrphanedDrain({}, lose);
    await passHours(program, 30);
    await startByTimer(program);
    await program.runs();
    for (const command of ['run --yes', 'drain pve2', 'drain pve3']) assert.match(await type(program, command), /^3: /, command);
    assert.deepEqual(listChanges(program), []);
    assert.match(await type(program, 'check'), /^3: .*pve2 is in manual maintenance.*proxroll undrain pve2/);
    assert.match(await type(program, 'status'), /^[34]: proxroll: pve2 has been drained since .*proxroll undrain pve2/);
    assert.doesNotMatch(await type(program, 'changes'), /No temporary changes/);
    assert.match(await type(program, 'metrics'), /proxroll_node_drained\{[^}]*node="pve2"[^}]*\} 1/);
  });

for (const command of [acceptedUndrain, 'cancel'])
  test(`lets the timer patch the node again after ${command}`, async () => {
    const program = await createOrphanedDrain();
    assert.match(await type(program, command), /^6: .*The drain of pve2 is released.*proxroll has undone nothing/);
    assert.deepEqual(listChanges(program), [`pve1: rm -f /etc/pve/${holderFile}`, 'pve1: rmdir /etc/pve/priv/lock/proxroll']);
    await startByTimer(program);
    assert.ok(isRebooted(program));
  });

test('keeps the node drained until the administrator accepts that it cannot be verified', async () => {
  const program = await createOrphanedDrain();
  assert.match(await type(program, 'undrain pve2'), /^4: .*so it stays drained.*proxroll undrain pve2 --accept pve2\/lost-journal/);
  assert.match(await type(program, 'undrain pve2 --accept pve2/clock'), /^2: .*cannot accept pve2\/clock/);
  await startByTimer(program);
  assert.deepEqual(listChanges(program), []);
});

test('prints the commands for the HA maintenance and the stopped guest, and says what it cannot know', async () => {
  const program = await createOrphanedDrain(withHa);
  const { out } = await program.calls(acceptedUndrain.split(' '));
  assert.match(out, /^ +ha-manager crm-command node-maintenance disable pve2$/m);
  assert.match(out, /^ {4}on pve2:\n {6}pct start 200$/m);
  assert.match(out, /which guests the drain moved away from pve2/);
  assert.match(out, /whether the services, storages and network of pve2 are as before/);
  assert.doesNotMatch(out, /noout/);
});

test('prints the command that clears noout', async () => {
  const program = await createOrphanedDrain({
    world: { ...plainWorld, nodes: { pve1: { osds: [0] }, pve2: { osds: [1] }, pve3: { osds: [2] } }, ceph: {} },
  });
  const { temporaryChanges } = JSON.parse(await runCommand(program, 'cancel --json', 6)) as {
    temporaryChanges: readonly { undoInstructions: string }[];
  };
  assert.deepEqual(
    temporaryChanges.map(({ undoInstructions }) => undoInstructions),
    ['ceph osd unset-group noout pve2'],
  );
});

test('takes the moved guests from the readable part of a damaged journal', async () => {
  const program = await createOrphanedDrain({}, damageJournal);
  assert.match(await type(program, acceptedUndrain), /^6: .*qm migrate 101 pve2 --online 1.* mv \/var\/lib\/proxroll\/runs\/\d{8}-/);
});

test('keeps a node that is off drained on undrain, and releases it unverified on cancel', async () => {
  const program = await createOrphanedDrain(withHa);
  powerOffDrainedNode(program);
  await passHours(program, 1);
  assert.match(await type(program, acceptedUndrain), /^4: .*pve2 does not respond, so it stays drained.*proxroll cancel/);
  assert.ok(program.world.pmxcfs.made.has(holderFile));
  assert.match(await type(program, 'cancel'), /^6: .*The node was not verified.*pct start 200/);
  assert.equal(program.world.pmxcfs.made.has(holderFile), false);
});

test('does not claim a release without quorum', async () => {
  const program = await createOrphanedDrain();
  for (const node of ['pve2', 'pve3']) program.world.boot.cutPower(program.world.node(node), 'power', false);
  await passHours(program, 1);
  assert.match(await type(program, 'cancel'), /^4: proxroll: pve2 stays drained.*pvecm status/);
});

test('does not release the drain for the name of another node', async () => {
  const program = await createOrphanedDrain();
  assert.match(await type(program, 'undrain pve3'), /^2: .*the drained node is pve2/);
  assert.deepEqual(listChanges(program), []);
});

test('does not release a drain that another node began', async () => {
  const program = await createOrphanedDrain();
  const holder = program.world.pmxcfs.made.get(holderFile) ?? assert.fail('there is no lock');
  holder.text = holder.text.replace('"node":"pve1"', '"node":"pve3"');
  assert.match(await type(program, 'cancel'), /There is no unfinished run/);
  assert.match(await type(program, 'undrain pve2'), /^2: .*run proxroll undrain there/);
  assert.deepEqual(listChanges(program), []);
});

test('cancels only the wait of a scheduled run, and keeps the node drained', async () => {
  const program = await createOrphanedDrain();
  program.startedByTimer = true;
  program.startsInBackground();
  program.startedByTimer = false;
  await passHours(program, 0.01);
  assert.match(await type(program, 'cancel --no-follow'), /^0: The run is being cancelled/);
  assert.ok(program.world.pmxcfs.made.has(holderFile));
});

for (const hasLockDirectory of [true, false])
  test(`does not resume an older run from a restored state folder, ${hasLockDirectory ? 'with' : 'without'} the lock directory`, async () => {
    const program = await createProgram();
    program.onRunEvent = ({ type: eventType }) => void (eventType === 'plan.made' && program.disk.files.set('control', 'pause\n'));
    await program.runs();
    assert.match(await type(program, 'status'), /^4: .*paused/);
    program.onRunEvent = () => undefined;
    const backup = new Map(program.disk.files);
    await runCommand(program, 'cancel');
    await runCommand(program, 'drain pve2');
    loseStateFolder(program);
    for (const [path, text] of backup) program.disk.files.set(path, text);
    if (!hasLockDirectory) program.world.pmxcfs.made.delete('priv/lock/proxroll');

    await program.runs();
    assert.match(program.log, /manual maintenance of pve2/);
    assert.equal(isRebooted(program), false);
    assert.match(await type(program, acceptedUndrain), /^6: .*proxroll: run \S+ is unfinished too/);
    await program.runs();
    assert.ok(isRebooted(program));
  });

test('protects and releases a standalone node', async () => {
  const world: WorldSpec = { nodes: { pve1: { newKernel } }, guests: { 101: { kind: 'qemu', name: 'db', on: 'pve1' } } };
  const program = await createOrphanedDrain({ world, config: 'guests.policy.all: shutdown' }, loseStateFolder, 'pve1');
  await startByTimer(program);
  assert.deepEqual(listChanges(program), []);
  assert.match(await type(program, 'undrain pve1 --accept pve1/lost-journal'), /^6: .*on pve1: qm start 101/);
  assert.equal(program.world.pmxcfs.made.has(holderFile), false);
});

test('keeps sending the daily reminder', async () => {
  const program = await createOrphanedDrain();
  const sent: string[] = [];
  program.onTold = (_receiver, { outcome }) => sent.push(outcome);
  for (const hours of [25, 1]) {
    await passHours(program, hours);
    await program.calls(['updates', '--refresh']);
  }
  assert.deepEqual(sent, ['pve2 is still drained']);
});

test('tells a receiver of the reminders that the node has been released', async () => {
  const program = await createOrphanedDrain({ config: 'receivers: { phone: { kind: mail, to: [root], about: [paused] } }' });
  const sent: string[] = [];
  program.onTold = (_receiver, { outcome }) => sent.push(outcome);
  await program.calls(['cancel']);
  assert.deepEqual(sent, ['pve2 was released without verifying it']);
});

test('does not take the leftover lock of a finished drain for a drained node', async () => {
  const program = await createProgram();
  await runCommand(program, 'drain pve2');
  const lock = new Map(program.world.pmxcfs.made);
  await runCommand(program, 'undrain pve2');
  for (const [path, entry] of lock) program.world.pmxcfs.made.set(path, entry);
  await startByTimer(program);
  assert.ok(isRebooted(program));
});

test('does not take a drain that died before its first journal entry for a drained node', async () => {
  const program = await createProgram();
  const holders: string[] = [];
  program.onRunEvent = ({ type: eventType }) => {
    if (eventType === 'run.began' || eventType === 'plan.made') holders.push(program.world.pmxcfs.made.get(holderFile)?.text ?? '');
  };
  await runCommand(program, 'drain pve2');
  assert.deepEqual(
    holders.map((text) => text.includes('"manualNode":"pve2"')),
    [false, true],
  );
});
