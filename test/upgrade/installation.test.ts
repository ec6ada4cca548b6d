import assert from 'node:assert/strict';
import {
  chmodSync,
  existsSync,
  lstatSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { VirtualClock } from '../../sim/runtime/virtual-clock.ts';
import { replaceOwnersFile } from '../../src/adapters/files/owners-file.ts';
import { DiskFullError, type StateStore } from '../../src/ports/store.ts';
import { upgradeInstallation } from '../../src/upgrade/installation.ts';
import { withUpgradedState } from '../../src/upgrade/state-files.ts';
import { SimDisk } from '../../sim/runtime/store.ts';

type Files = Readonly<Record<string, string>>;

/** The release whose files need no conversion. */
const presentFormat = '0.11.0';
const clock = new VirtualClock();
const released = new URL('../released/', import.meta.url);
const folders = readdirSync(released).flatMap((release) =>
  ['state-folder', 'household-state', 'rollback-state', 'approvals/household']
    .map((name) => `${release}/${name}.json`)
    .filter((path) => existsSync(new URL(path, released))),
);

const upgrade: typeof upgradeInstallation = (...args) => clock.drive(upgradeInstallation(...args));

function createDisk(files: Files): SimDisk {
  const disk = new SimDisk(clock, 0);
  for (const [path, text] of Object.entries(files)) disk.files.set(path, text);
  return disk;
}

/** Every write is atomic, so a kill or a full disk shows as the first write that does not happen. */
function failAfterWrites(disk: SimDisk, count: number): StateStore {
  const store = disk.open();
  const write = store.write.bind(store);
  let left = count;
  return Object.assign(store, {
    write: (path: string, text: string) => (left-- > 0 ? write(path, text) : Promise.reject(new DiskFullError())),
  });
}

async function readAll(disk: SimDisk, paths: readonly string[]): Promise<readonly (string | undefined)[]> {
  const store = withUpgradedState(disk.open());
  return Promise.all(paths.map((path) => store.read(path)));
}

for (const folder of folders)
  test(`converts ${folder} once, keeps the originals, and loses nothing if it is interrupted`, async () => {
    const files = JSON.parse(readFileSync(new URL(folder, released), 'utf8')) as Files;
    const paths = Object.keys(files);
    const disk = createDisk(files);
    const meaning = await readAll(disk, paths);
    const converted = await upgrade({ store: disk.open(), clock });
    if (folder.startsWith(`${presentFormat}/`)) assert.deepEqual(converted, []);
    else assert.ok(converted.some((path) => path.startsWith('plans/')));
    for (const [path, text] of Object.entries(files)) {
      assert.equal(disk.files.get(converted.includes(path) ? `before-upgrade/${path}` : path), text, path);
      if (!path.startsWith('runs/')) assert.doesNotMatch(disk.files.get(path) ?? '', /"(tracks|what|lift|hasMarkedAdvice)":/, path);
    }
    assert.deepEqual(
      converted.filter((path) => path.startsWith('runs/')),
      [],
    );
    assert.deepEqual(await readAll(disk, paths), meaning);
    assert.deepEqual(await upgrade({ store: failAfterWrites(disk, 0), clock }), []);
    for (let writes = 0; writes < disk.files.size - paths.length + converted.filter((path) => path in files).length; writes++) {
      const interrupted = createDisk(files);
      await assert.rejects(upgrade({ store: failAfterWrites(interrupted, writes), clock }), DiskFullError);
      assert.deepEqual(await readAll(interrupted, paths), meaning);
      await upgrade({ store: interrupted.open(), clock });
      assert.deepEqual(Object.fromEntries(interrupted.files), Object.fromEntries(disk.files));
    }
  });

test('changes nothing while a run of the earlier release has the lock', async () => {
  const files = JSON.parse(readFileSync(new URL('0.10.0/state-folder.json', released), 'utf8')) as Files;
  const disk = createDisk(files);
  await disk.open().lock('run');
  const config = { text: 'excluded_nodes: [pve3]\n', replace: () => assert.fail('the configuration was replaced') };
  assert.deepEqual(await upgrade({ store: disk.open(), clock }, config), []);
  assert.deepEqual(Object.fromEntries(disk.files), files);
});

test('keeps the original configuration before it replaces the file', async () => {
  const disk = new SimDisk(clock, 0);
  const kept: (string | undefined)[] = [];
  const replace = async () => void kept.push(disk.files.get('before-upgrade/config.yaml'));
  assert.deepEqual(await upgrade({ store: disk.open(), clock }, { text: 'schedule: sat 03:00\n', replace }), ['config.yaml']);
  assert.deepEqual(kept, ['schedule: sat 03:00\n']);
});

test("a replaced file keeps the owner's mode and link", async (context) => {
  const folder = mkdtempSync(join(tmpdir(), 'proxroll-'));
  context.after(() => rmSync(folder, { recursive: true }));
  const [link, target] = [join(folder, 'config.yaml'), join(folder, 'shared.yaml')];
  writeFileSync(target, 'old\n');
  chmodSync(target, 0o640);
  symlinkSync(target, link);
  await replaceOwnersFile(link, 'new\n');
  assert.deepEqual([lstatSync(link).isSymbolicLink(), statSync(target).mode & 0o777, readFileSync(target, 'utf8')], [true, 0o640, 'new\n']);
  assert.deepEqual(readdirSync(folder).sort(), ['config.yaml', 'shared.yaml']);
});
