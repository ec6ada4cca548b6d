/**
 * Gives the simulated container 120 a real file system, in which a client writes to real SQLite for as long as the container runs. The client
 * notes each acknowledged row outside the pool. `tar` stands for vzdump and `pct restore`, which use it too.
 */
import { readFile } from 'node:fs/promises';
import { basename } from 'node:path';
import { run } from '../../command.ts';
import type { VmHost } from '../../vm/host.ts';
import type { RealPool } from './real-pool.ts';

const databaseFile = 'orders';

const clientScript = `#!/bin/sh
echo $$ >/run/client.pid
row=$(($(tail -n 1 /run/acknowledged) + 2))
while :; do
  sqlite3 -cmd '.timeout 60000' "$1" "insert into orders values ($row)" && echo $row >>/run/acknowledged
  row=$((row + 1))
  sleep 0.3
done
`;

const pctScript = `#!/bin/sh -e
volume=tank/subvol-$2-disk-0 target=/var/lib/lxc/$2/rootfs
case $1 in
  restore) test "$4 $5" = '--storage tank'; zfs create "$volume"; tar -xf "/var/tmp/$3" -C "/$volume";;
  set) test -d "/$volume";;
  mount) mount --mkdir --bind "/$volume" "$target";;
  unmount) umount "$target";;
  destroy) zfs destroy "$volume";;
  *) exit 255;;
esac
`;

/** Copies this machine's sqlite3, because another package in the image would mean building that again. */
async function installPrograms(host: VmHost): Promise<void> {
  if ((await host.try(['test', '-x', '/usr/local/bin/pct'])).exitCode === 0) return;
  const libraries = (await run(['ldd', '/usr/bin/sqlite3'])).match(/\/\S+\/lib(sqlite3|readline)\.so\S*/g) ?? [];
  for (const path of ['/usr/bin/sqlite3', ...libraries]) await host.writeFile(`/opt/sqlite/${basename(path)}`, await readFile(path), 0o755);
  await host.writeFile('/usr/local/bin/sqlite3', '#!/bin/sh\nLD_LIBRARY_PATH=/opt/sqlite exec /opt/sqlite/sqlite3 "$@"\n', 0o755);
  await host.writeFile('/usr/local/bin/sqlite-client', clientScript, 0o755);
  await host.writeFile('/usr/local/bin/pct', pctScript, 0o755);
}

export class SqliteGuest {
  readonly root: string;
  readonly #host: VmHost;
  readonly #device: string | undefined;

  constructor({ host, setup }: RealPool) {
    this.#host = host;
    this.#device = setup.type === 'lvmthin' ? '/dev/pve/vm-120-disk-0' : undefined;
    this.root = this.#device === undefined ? '/tank/subvol-120-disk-0' : '/srv/guest';
  }

  async create(): Promise<void> {
    await installPrograms(this.#host);
    await this.#host.writeFile('/run/acknowledged', '');
    if (this.#device !== undefined) await this.#host.run(['mkfs.ext4', '-qF', this.#device]);
    await this.start();
  }

  async start(): Promise<void> {
    if (this.#device !== undefined) await this.#host.run(['mount', '--mkdir', this.#device, this.root]);
    await this.#query(this.root, 'pragma journal_mode = wal; create table if not exists orders (row integer primary key)');
    await this.#host.run(['setsid', '-f', 'sqlite-client', `${this.root}/${databaseFile}`]);
    await this.waitForWrites();
  }

  /** The client is killed wherever it is, which may be in the middle of a transaction. */
  async stop(): Promise<void> {
    await this.#host.run([
      'bash',
      '-ec',
      'group=$(cat /run/client.pid); kill -KILL -- "-$group"; while pgrep -r R,S,D -g "$group"; do sleep 0.2; done',
    ]);
    if (this.#device !== undefined) await this.#host.run(['umount', this.root]);
  }

  async waitForWrites(): Promise<void> {
    const script = 'goal=$(($(wc -l </run/acknowledged) + 2)); until [ "$(wc -l </run/acknowledged)" -ge $goal ]; do sleep 0.5; done';
    await this.#host.run(['sh', '-ec', script]);
  }

  /** The volume ID is known only once the simulated backup has ended. */
  async beginBackup(): Promise<void> {
    await this.#host.run(['tar', '-cf', '/var/tmp/backup.tar', '-C', this.root, '.']);
  }

  async finishBackup(volume: string): Promise<void> {
    await this.#host.run(['install', '-D', '/var/tmp/backup.tar', `/var/tmp/${volume}`]);
  }

  async listAcknowledgedRows(): Promise<readonly string[]> {
    return (await this.#host.run(['cat', '/run/acknowledged'])).trim().split('\n');
  }

  /** @throws Error if the database is damaged. */
  async listRows(root: string): Promise<readonly string[]> {
    const [integrity, ...rows] = (await this.#query(root, 'pragma integrity_check; select row from orders')).trim().split('\n');
    if (integrity !== 'ok') throw new Error(`the database in ${root} is damaged: ${integrity}`);
    return rows;
  }

  #query(root: string, sql: string): Promise<string> {
    return this.#host.run(['sqlite3', '-cmd', '.timeout 60000', `${root}/${databaseFile}`, sql]);
  }
}
