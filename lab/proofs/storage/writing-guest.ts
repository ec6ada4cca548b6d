/**
 * Gives a simulated guest real file systems, to which a client writes for as long as the guest runs: numbered files on each volume, or rows
 * in SQLite. The client notes each acknowledged number outside the pool.
 */
import { readFile } from 'node:fs/promises';
import { basename } from 'node:path';
import { run } from '../../command.ts';
import type { VmHost } from '../../vm/host.ts';
import type { RealPool } from './real-pool.ts';

export type ClientKind = 'files' | 'sqlite';

/** Each file holds this text, followed by its number. */
export const filePrefix = 'acknowledged-file-';

/** A number may have been stored but not acknowledged when the client was killed, so one is skipped. */
const clientScript = `#!/bin/sh
kind=$1 vmid=$2; shift 2
exec >/dev/console 2>&1
echo $$ >"/run/client-$vmid"
files() { for root; do echo "${filePrefix}$number" >"$root/$vmid/$number" && sync "$root/$vmid/$number" "$root/$vmid" || return; done; }
sqlite() { sqlite3 -cmd '.timeout 60000' "$1/$vmid/orders" "insert into orders values ($number)"; }
number=$(($(tail -n 1 "/root/acknowledged-$vmid") + 2))
while :; do
  "$kind" "$@" && echo $number >>"/root/acknowledged-$vmid"
  number=$((number + 1))
  sleep 0.5
done
`;

/** The new VM of a retrieval is only a folder for each of its disks. */
const qmScript = `#!/bin/sh -e
verb=$1 vmid=$2
case $verb in
  create) while [ $# -gt 1 ]; do
    case $2 in tank:*)
      until test -b "/dev/zvol/tank/\${2#*:}"; do sleep 0.2; done
      mount --mkdir "/dev/zvol/tank/\${2#*:}" "/mnt/vm-$vmid/\${1#--}";;
    esac
    shift
  done;;
  stop) umount "/mnt/vm-$vmid"/*; rmdir "/mnt/vm-$vmid"/*;;
  destroy) udevadm settle; zfs list -H -o name | grep "^tank/vm-$vmid-" | xargs -n1 zfs destroy -r;;
  *) exit 255;;
esac
`;

/** Copies this machine's sqlite3, because another package in the image would mean building that again. */
async function installPrograms(host: VmHost): Promise<void> {
  if ((await host.try(['test', '-x', '/usr/local/bin/qm'])).exitCode === 0) return;
  const libraries = (await run(['ldd', '/usr/bin/sqlite3'])).match(/\/\S+\/lib(sqlite3|readline)\.so\S*/g) ?? [];
  for (const path of ['/usr/bin/sqlite3', ...libraries]) await host.writeFile(`/opt/sqlite/${basename(path)}`, await readFile(path), 0o755);
  await host.writeFile('/usr/local/bin/sqlite3', '#!/bin/sh\nLD_LIBRARY_PATH=/opt/sqlite exec /opt/sqlite/sqlite3 "$@"\n', 0o755);
  await host.writeFile('/usr/local/bin/writing-client', clientScript, 0o755);
  await host.writeFile('/usr/local/bin/qm', qmScript, 0o755);
}

export interface GuestMount {
  /** The key in the guest's configuration, such as `mp0`. */
  readonly key: string;
  readonly volume: string;
}

export class WritingGuest {
  #isRunning = false;
  readonly #host: VmHost;

  constructor(
    private readonly pool: RealPool,
    readonly vmid: number,
    private readonly kind: ClientKind,
    readonly mounts: readonly GuestMount[],
  ) {
    this.#host = pool.host;
  }

  /** Formats the volumes that have this guest's VMID in their names. */
  async create(): Promise<void> {
    await installPrograms(this.#host);
    await this.#host.writeFile(`/root/acknowledged-${this.vmid}`, '');
    for (const { volume } of this.mounts.filter((mount) => mount.volume.startsWith(`vm-${this.vmid}-`)))
      await this.#host.run(['mkfs.ext4', '-qF', '-E', 'nodiscard', await this.pool.open(volume)]);
  }

  getRoot({ key, volume }: GuestMount): string {
    return volume.startsWith('subvol') ? `/tank/${volume}` : `/srv/${this.vmid}/${key}`;
  }

  async start(): Promise<void> {
    const roots = this.mounts.map((mount) => this.getRoot(mount));
    for (const mount of this.mounts) await this.#mount(mount);
    await this.#host.run(['mkdir', '-p', ...roots.map((root) => `${root}/${this.vmid}`)]);
    if (this.kind === 'sqlite')
      await this.#query(roots[0] ?? '', 'pragma journal_mode = wal; create table if not exists orders (row integer primary key)');
    await this.#host.run(['setsid', '-f', 'writing-client', this.kind, `${this.vmid}`, ...roots]);
    this.#isRunning = true;
    await this.waitForWrites();
  }

  /** The client is killed wherever it is, which may be in the middle of a transaction. A subvol stays mounted, as in Proxmox VE. */
  async stop(): Promise<void> {
    if (!this.#isRunning) return;
    this.#isRunning = false;
    const script = 'group=$(cat "/run/client-$1"); kill -KILL -- "-$group"; while pgrep -r R,S,D -g "$group"; do sleep 0.2; done';
    await this.#host.run(['bash', '-ec', script, 'bash', `${this.vmid}`]);
    for (const mount of this.mounts) if (!mount.volume.startsWith('subvol')) await this.#host.run(['umount', this.getRoot(mount)]);
  }

  async waitForWrites(): Promise<void> {
    const script = 'goal=$(($(wc -l <"$1") + 2)); until [ "$(wc -l <"$1")" -ge $goal ]; do sleep 0.5; done';
    await this.#host.run(['sh', '-ec', script, 'sh', `/root/acknowledged-${this.vmid}`], { timeoutMs: 60_000 });
  }

  async listAcknowledged(): Promise<readonly string[]> {
    return (await this.#host.run(['cat', `/root/acknowledged-${this.vmid}`])).trim().split('\n');
  }

  /**
   * Lists the numbers that a volume, or a copy of it, holds.
   *
   * @throws Error if the database is damaged.
   */
  async listStored(root: string): Promise<readonly string[]> {
    if (this.kind === 'files')
      return (await this.#host.run(['grep', '-rh', '', `${root}/${this.vmid}`])).replaceAll(filePrefix, '').trim().split('\n');
    const [integrity, ...rows] = (await this.#query(root, 'pragma integrity_check; select row from orders')).trim().split('\n');
    if (integrity !== 'ok') throw new Error(`the database in ${root} is damaged: ${integrity}`);
    return rows;
  }

  async #mount(mount: GuestMount): Promise<void> {
    const [root, { volume }] = [this.getRoot(mount), mount];
    if (volume.startsWith('subvol'))
      await this.#host.run(['sh', '-ec', 'mountpoint -q "$1" || zfs mount "$2"', 'sh', root, `tank/${volume}`]);
    else await this.#host.run(['mount', '--mkdir', await this.pool.open(volume), root]);
  }

  #query(root: string, sql: string): Promise<string> {
    return this.#host.run(['sqlite3', '-cmd', '.timeout 60000', `${root}/${this.vmid}/orders`, sql]);
  }
}
