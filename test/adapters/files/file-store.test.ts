import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { chmodSync, mkdirSync, mkdtempSync, readdirSync, rmSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import { open, readlink, type FileHandle } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { after, describe, test } from 'node:test';
import { createFileStateStore } from '../../../src/adapters/files/file-store.ts';
import { createSystemClock } from '../../../src/adapters/process/system-clock.ts';
import { DiskFullError } from '../../../src/ports/store.ts';
import { readRun } from '../../../src/engine/stored-runs/stored-runs.ts';
import { descendants } from '../ssh/sshd.ts';

const root = mkdtempSync(join(tmpdir(), 'proxroll-store-'));
after(() => rmSync(root, { recursive: true, force: true }));
let made = 0;
const newFolder = (): string => join(root, `state-${(made += 1)}`);
const mode = (path: string): string => (statSync(path).mode & 0o777).toString(8);

test('reads appended entries back in order, also from a later process', async () => {
  const folder = newFolder();
  const store = createFileStateStore(folder);
  await store.append('runs/1/journal.jsonl', 'one\n');
  await store.append('runs/1/journal.jsonl', 'zwei ü\n');
  assert.equal(await createFileStateStore(folder).read('runs/1/journal.jsonl'), 'one\nzwei ü\n');
});

test('appends that were not waited for keep their order', async () => {
  const store = createFileStateStore(newFolder());
  await Promise.all([...Array(50).keys()].map((n) => store.append('log', `${n}\n`)));
  assert.equal(await store.read('log'), [...Array(50).keys()].map((n) => `${n}\n`).join(''));
});

test('replaces the whole file and leaves no temporary file', async () => {
  const folder = newFolder();
  const store = createFileStateStore(folder);
  await store.write('a/status.json', 'long text');
  await Promise.all([store.write('a/status.json', 'b'), store.write('a/status.json', 'c')]);
  assert.equal(await store.read('a/status.json'), 'c');
  assert.deepEqual(readdirSync(join(folder, 'a')), ['status.json']);
});

test('reads a missing file as undefined and lists a missing folder as empty', async () => {
  const store = createFileStateStore(newFolder());
  assert.equal(await store.read('none'), undefined);
  assert.deepEqual(await store.list(''), []);
  assert.deepEqual(await store.list('none/at/all'), []);
});

test('names are listed sorted, without what a killed write left behind', async () => {
  const folder = newFolder();
  const store = createFileStateStore(folder);
  for (const name of ['b', 'a', 'c']) await store.write(`runs/${name}`, '');
  writeFileSync(join(folder, 'runs/.a.123.tmp'), 'half');
  assert.deepEqual(await store.list('runs'), ['a', 'b', 'c']);
  assert.deepEqual(await store.list(''), ['runs']);
});

test('remove takes a folder with all below it, and does not mind what is not there', async () => {
  const store = createFileStateStore(newFolder());
  await store.write('runs/1/a', 'x');
  await store.remove('runs/1');
  await store.remove('runs/1');
  await store.remove('never/was');
  assert.deepEqual(await store.list('runs'), []);
});

test('folders and files are for root alone', async () => {
  const folder = newFolder();
  await createFileStateStore(folder).append('runs/1/journal.jsonl', 'x');
  await createFileStateStore(folder).write('plan.json', 'x');
  assert.deepEqual([folder, join(folder, 'runs'), join(folder, 'runs/1')].map(mode), ['700', '700', '700']);
  assert.deepEqual([join(folder, 'plan.json'), join(folder, 'runs/1/journal.jsonl')].map(mode), ['600', '600']);
});

test('makes new files group-readable only below a group-readable folder', async () => {
  const folder = newFolder();
  const store = createFileStateStore(folder);
  await store.write('runs/1/state.json', 'x');
  chmodSync(join(folder, 'runs'), 0o2750);
  await store.append('runs/2/journal.jsonl', 'x');
  await store.write('runs/2/doing.json', 'x');
  await store.write('request.env', 'x');
  const modes = ['runs/2', 'runs/2/journal.jsonl', 'runs/2/doing.json', 'runs/1', 'request.env'].map((path) => mode(join(folder, path)));
  assert.deepEqual(modes, ['750', '640', '640', '700', '600']);
  await store.append('runs/2/more/log', 'x');
  assert.equal(mode(join(folder, 'runs/2/more/log')), '640');
});

for (const path of ['../x', 'a/../../x', '/etc/x', '', '.', 'a//b', 'a/', 'a\0b'])
  test(`the path ${JSON.stringify(path)} is refused`, async () => {
    const store = createFileStateStore(newFolder());
    await assert.rejects(async () => store.read(path), TypeError);
    await assert.rejects(async () => store.write(path, 'x'), TypeError);
    await assert.rejects(async () => store.append(path, 'x'), TypeError);
    await assert.rejects(async () => store.remove(path), TypeError);
    if (path !== '') await assert.rejects(async () => store.list(path), TypeError);
  });

describe('a full disk', { skip: process.getuid?.() === 0 ? false : 'only root can mount a small disk' }, () => {
  const disk = join(root, 'disk');
  const withDisk = async (body: (folder: string) => Promise<void>): Promise<void> => {
    mkdirSync(disk, { recursive: true });
    execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=64k', 'none', disk]);
    try {
      await body(join(disk, 'state'));
    } finally {
      execFileSync('umount', [disk]);
    }
  };
  test('discards an append that does not fit, and accepts a later one that does', () =>
    withDisk(async (folder) => {
      const store = createFileStateStore(folder);
      await store.append('journal', 'first\n');
      await assert.rejects(store.append('journal', 'x'.repeat(100_000)), DiskFullError);
      assert.equal(await store.read('journal'), 'first\n');
      await store.append('journal', 'second\n');
      assert.equal(await store.read('journal'), 'first\nsecond\n');
    }));
  test('keeps the old content and leaves no partial file when a write does not fit', () =>
    withDisk(async (folder) => {
      const store = createFileStateStore(folder);
      await store.write('plan.json', 'old');
      await assert.rejects(store.write('plan.json', 'x'.repeat(100_000)), DiskFullError);
      assert.equal(await store.read('plan.json'), 'old');
      assert.deepEqual(readdirSync(folder), ['plan.json']);
    }));
});

describe('the lock', () => {
  test('reports the system error when the file cannot be created', async () =>
    // Not even root can create a file there.
    assert.rejects(createFileStateStore('/sys/kernel').lock('run'), ({ code, path }: NodeJS.ErrnoException) => {
      assert.match(code ?? '', /^(EACCES|EPERM|EROFS)$/);
      assert.equal(path, '/sys/kernel/run.lock');
      return true;
    }));
  test('is busy for everybody else until it is released', async () => {
    const folder = newFolder();
    const lock = await createFileStateStore(folder).lock('run');
    assert.ok(lock !== 'busy');
    assert.equal(await createFileStateStore(folder).lock('run'), 'busy');
    const file = join(folder, 'run.lock');
    assert.throws(() => execFileSync('flock', ['--nonblock', file, 'true']));
    assert.notEqual(await createFileStateStore(folder).lock('other'), 'busy');
    await lock.release();
    execFileSync('flock', ['--nonblock', file, 'true']);
    assert.notEqual(await createFileStateStore(folder).lock('run'), 'busy');
  });

  /** Starts another process that takes the lock, prints the outcome and then runs the code in `then`. */
  const holder = (folder: string, then: string): ReturnType<typeof spawn> => {
    const module = new URL('../../../src/adapters/files/file-store.ts', import.meta.url).pathname;
    const file = join(root, `holder-${(made += 1)}.mts`);
    writeFileSync(
      file,
      `import { createFileStateStore } from '${module}';\nconst lock = await createFileStateStore('${folder}').lock('run');\nconsole.log(lock === 'busy' ? 'busy' : 'held');\n${then}\n`,
    );
    return spawn(process.execPath, ['--import', 'tsx', file], { stdio: ['ignore', 'pipe', 'inherit'] });
  };
  const firstWord = (child: ReturnType<typeof spawn>): Promise<string> =>
    new Promise((resolve) => child.stdout?.once('data', (chunk: Buffer) => resolve(chunk.toString().trim())));
  const ended = (child: ReturnType<typeof spawn>): Promise<number | null> =>
    new Promise((resolve) => child.once('exit', (code) => resolve(code)));
  /** The kernel releases the lock asynchronously, so this retries. */
  const takenSoon = async (folder: string): Promise<void> => {
    for (let tries = 0; tries < 500; tries += 1) {
      const lock = await createFileStateStore(folder).lock('run');
      if (lock !== 'busy') return lock.release();
    }
    assert.fail('still busy');
  };

  test('is free again when its process was killed', async () => {
    const folder = newFolder();
    const child = holder(folder, 'setInterval(() => {}, 1000);');
    assert.equal(await firstWord(child), 'held');
    assert.equal(await createFileStateStore(folder).lock('run'), 'busy');
    const gone = ended(child);
    child.kill('SIGKILL');
    await gone;
    await takenSoon(folder);
  });

  test('does not keep a process from ending, and is free then', async () => {
    const folder = newFolder();
    const child = holder(folder, '');
    assert.equal(await ended(child), 0);
    await takenSoon(folder);
  });

  test('can be released by a process that does nothing else any more', async () => {
    const child = holder(newFolder(), `if (lock !== 'busy') await lock.release();`);
    assert.equal(await ended(child), 0);
  });

  test('outlives the signals that a whole service gets', async () => {
    const folder = newFolder();
    const child = holder(folder, `process.on('SIGTERM', () => {}); process.on('SIGINT', () => {}); setInterval(() => {}, 1000);`);
    assert.equal(await firstWord(child), 'held');
    for (const signal of ['SIGTERM', 'SIGINT', 'SIGHUP'] as const) for (const pid of descendants(child.pid ?? 0)) process.kill(pid, signal);
    assert.equal(await createFileStateStore(folder).lock('run'), 'busy');
    const gone = ended(child);
    child.kill('SIGKILL');
    await gone;
  });

  test('is reported when it is lost', async () => {
    const folder = newFolder();
    const lost: string[] = [];
    const before = new Set(descendants(process.pid));
    const lock = await createFileStateStore(folder, (name) => lost.push(name)).lock('run');
    assert.notEqual(lock, 'busy');
    for (const pid of descendants(process.pid)) if (!before.has(pid)) process.kill(pid, 'SIGKILL');
    const clock = createSystemClock();
    for (const end = clock.elapsed() + 5000; lost.length === 0 && clock.elapsed() < end;) await clock.sleep(5);
    assert.deepEqual(lost, ['run']);
  });

  test('cannot be taken where no file can be made', async () => {
    const file = join(root, 'a-file');
    writeFileSync(file, '');
    await assert.rejects(createFileStateStore(join(file, 'state')).lock('run'), /ENOTDIR/);
  });
});

/** Records each fsync in order, with the file's name and its size at that moment. */
async function synced(work: () => Promise<void>): Promise<readonly string[]> {
  const seen: string[] = [];
  const probe = await open('/dev/null');
  const handles = Object.getPrototypeOf(probe) as FileHandle;
  await probe.close();
  const { sync } = handles;
  handles.sync = async function (this: FileHandle) {
    const path = await readlink(`/proc/self/fd/${this.fd}`);
    const found = await this.stat();
    seen.push(found.isDirectory() ? `${basename(path)}/` : `${found.size} bytes of ${basename(path).replace(/\.\d+\.tmp$/, '.tmp')}`);
    return sync.call(this);
  };
  try {
    await work();
    return seen;
  } finally {
    handles.sync = sync;
  }
}

test('calls fsync on a durable file and then on its folder', async () => {
  const folder = newFolder();
  const store = createFileStateStore(folder);
  await store.append('runs/a/journal.jsonl', 'one\n');
  assert.deepEqual(await synced(() => store.append('runs/a/journal.jsonl', 'two\n')), ['8 bytes of journal.jsonl', 'a/']);
  assert.deepEqual(await synced(() => store.write('runs/a/plan.json', '{}\n')), ['3 bytes of .plan.json.tmp', 'a/']);
  assert.deepEqual((await synced(() => store.append('runs/b/journal.jsonl', 'one\n'))).slice(-3), [
    'runs/',
    '4 bytes of journal.jsonl',
    'b/',
  ]);
});

test('reads only the beginning or the end of a long file', async () => {
  const store = createFileStateStore(newFolder());
  await store.write('long', 'beginning, middle and end');
  assert.equal(await store.readPart('long', 'beginning', 9), 'beginning');
  assert.equal(await store.readPart('long', 'end', 3), 'end');
  assert.equal(await store.readPart('long', 'end', 1000), 'beginning, middle and end');
  assert.equal(await store.readPart('none', 'end', 3), undefined);
});

test('reports a journal of 3 GB as damaged without reading it', async () => {
  const folder = newFolder();
  const store = createFileStateStore(folder);
  await store.append('runs/1/journal.jsonl', '');
  truncateSync(join(folder, 'runs/1/journal.jsonl'), 3e9);
  assert.deepEqual(await readRun(store, '1'), { run: '1', readable: false, why: 'it is larger than 256 MiB' });
});
