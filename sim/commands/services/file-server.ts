/** Simulates the commands that proxroll runs on a file server: `smbstatus`, `omv-rpc`, `btrfs`, `smartctl` and `udevadm`. */
import type { SimProcess } from '../../hosts/process.ts';

/** The IDs and addresses in this file are arbitrary. */
const client = { machine: '192.0.2.7', port: 44_576 };
const unencrypted = { cipher: '-', degree: 'none' };
const signed = { cipher: 'AES-128-CMAC', degree: 'partial' };
const grantedRights = [
  'READ_DATA',
  'WRITE_DATA',
  'APPEND_DATA',
  'READ_EA',
  'WRITE_EA',
  'READ_ATTRIBUTES',
  'WRITE_ATTRIBUTES',
  'READ_CONTROL',
  'SYNCHRONIZE',
];
const deniedRights = ['EXECUTE', 'DELETE_CHILD', 'DELETE', 'WRITE_DAC', 'ACCESS_SYSTEM_SECURITY'];
const toFlagObject = (names: readonly string[], value: boolean): object => Object.fromEntries(names.map((name) => [name, value]));

/** Simulates `smbstatus -j` in the format of Samba 4.22 (recording `smb-status-writing`). */
export function simulateSmbstatus(process: SimProcess): number {
  const { writers, oldSamba } = process.node.serving;
  if (!process.argv.includes('-j')) return printSmbstatusTables(process);
  if (oldSamba) return process.fail(1, '', 'Invalid option -j: unknown option', '');
  const now = new Date(process.world.timers.now()).toISOString().replace('Z', '000+00:00');
  const buildServerId = (index: number): object => ({
    pid: `${1589 + index}`,
    task_id: '0',
    vnn: '4294967295',
    unique_id: '17989366462683080676',
  });
  const sessions = writers.map(({ user }, index) => {
    const id = `${2_864_355_598 + index}`;
    const names = { uid: 1000, gid: 1000, username: user, groupname: user };
    const times = { creation_time: now, expiration_time: '30828-09-14T02:48:05.477581+00:00', auth_time: now };
    const channel = {
      channel_id: '1',
      creation_time: now,
      local_address: 'ipv4:192.0.2.5:445',
      remote_address: `ipv4:${client.machine}:${client.port}`,
    };
    const from = { remote_machine: client.machine, hostname: `ipv4:${client.machine}:${client.port}`, session_dialect: 'SMB3_11' };
    const how = {
      client_guid: 'af84d1bc-824d-4ce1-a60b-0b2fbc9b3f12',
      encryption: unencrypted,
      signing: signed,
      channels: { '1': channel },
    };
    return [id, { session_id: id, server_id: buildServerId(index), ...names, ...times, ...from, ...how }] as const;
  });
  const tcons = writers.map((_writer, index) => {
    const ids = {
      service: 'data',
      server_id: buildServerId(index),
      tcon_id: `${index + 1}`,
      session_id: `${2_864_355_598 + index}`,
      machine: client.machine,
    };
    return [`${index + 1}`, { ...ids, connected_at: now, encryption: unencrypted, signing: unencrypted }] as const;
  });
  const files = writers.map(({ file }, index) => {
    const slash = file.lastIndexOf('/');
    const sharemode = { hex: '0x00000001', READ: true, WRITE: false, DELETE: false, text: 'R' };
    const mask = { hex: '0x0012019f', ...toFlagObject(grantedRights, true), ...toFlagObject(deniedRights, false), text: 'RW' };
    const caching = { READ: false, WRITE: false, HANDLE: false, hex: '0x00000000', text: '' };
    const opening = {
      server_id: buildServerId(index),
      uid: 1000,
      share_file_id: '3',
      sharemode,
      access_mask: mask,
      caching,
      oplock: {},
      lease: {},
      opened_at: now,
    };
    const place = {
      service_path: file.slice(0, slash),
      filename: file.slice(slash + 1),
      fileid: { devid: 51, inode: 2_697_768, extid: 0 },
    };
    return [file, { ...place, num_pending_deletes: 0, opens: { [`${1589 + index}/3`]: opening } }] as const;
  });
  const lists = { sessions: Object.fromEntries(sessions), tcons: Object.fromEntries(tcons), open_files: Object.fromEntries(files) };
  process.out(
    JSON.stringify({ timestamp: now, version: '4.22.11-Debian-4.22.11+dfsg-0+deb13u2', smb_conf: '/etc/samba/smb.conf', ...lists }),
  );
  return 0;
}

/** Prints the text tables, following the recordings `smb-status-connected-text` and `smb-status-reading-text`. */
function printSmbstatusTables(process: SimProcess): number {
  const { writers } = process.node.serving;
  const time = 'Fri Dec 18 15:28:27 2026';
  process.out('', `Samba version ${process.node.serving.oldSamba ? '4.13.13-Debian' : '4.22.11-Debian-4.22.11+dfsg-0+deb13u2'}`);
  process.out('PID     Username     Group        Machine                                   Protocol Version  Encryption           Signing');
  process.out('-'.repeat(136));
  for (const [index, { user }] of writers.entries())
    process.out(
      `${1589 + index}    ${user.padEnd(11)}  ${user.padEnd(11)}  ${client.machine} (ipv4:${client.machine}:${client.port})  SMB3_11  -  -`,
    );
  process.out('', 'Locked files:');
  process.out('Pid          User(ID)   DenyMode   Access      R/W        Oplock           SharePath   Name   Time');
  process.out('-'.repeat(98));
  for (const [index, { file }] of writers.entries()) {
    const slash = file.lastIndexOf('/');
    const place = `${file.slice(0, slash)}   ${file.slice(slash + 1)}`;
    process.out(`${1589 + index}         1000       DENY_NONE  0x12019f    RDWR       NONE             ${place}   ${time}`);
  }
  return 0;
}

/** Simulates `omv-rpc Config applyChanges`, which prints the modules that it has applied. */
export function simulateOmvRpc(process: SimProcess): number {
  const { node, argv } = process;
  if (argv[3] !== 'Config' || argv[4] !== 'applyChanges')
    return process.fail(1, '{"response":null,"error":{"code":0,"message":"Method not found."}}');
  const { modules } = JSON.parse(argv[5] ?? '{}') as { readonly modules: readonly string[] };
  const applied = node.serving.settings.filter((part) => modules.length === 0 || modules.includes(part));
  node.serving.settings = node.serving.settings.filter((part) => !applied.includes(part));
  process.out(JSON.stringify(applied));
  return 0;
}

/** Simulated hosts have no btrfs file systems, so this always fails. */
export function simulateBtrfs(process: SimProcess): number {
  return process.fail(1, `ERROR: not a btrfs filesystem: ${process.argv.at(-1) ?? ''}`);
}

/** Simulates `smartctl --json --scan` in a VM, where disks without SMART are not listed (seen with smartmontools 7.3). */
export function simulateSmartctl(process: SimProcess): number {
  const made = { version: [7, 3], svn_revision: '5338', platform_info: 'x86_64-linux', build_info: '(local build)' };
  process.out(JSON.stringify({ json_format_version: [1, 0], smartctl: { ...made, argv: process.argv, exit_status: 0 } }, undefined, 2));
  return 0;
}

/** Simulates `udevadm test-builtin net_id`, which prints the possible names of an interface (seen with udev 252). */
export function simulateUdevadm(process: SimProcess): number {
  const { apt, serving } = process.node;
  const name = /[^/]+$/.exec(process.argv.at(-1) ?? '')?.[0] ?? '';
  const isNew = serving.renamesLinks && apt.installedAtMs.size > 0;
  if (process.argv.includes('net_setup_link')) {
    process.out('ID_NET_LINK_FILE=/usr/lib/systemd/network/99-default.link', `ID_NET_NAME=${isNew ? 'enp9s0' : name}`);
    return 0;
  }
  process.out('ID_NET_NAMING_SCHEME=v252', 'ID_NET_NAME_MAC=enx02fc00000001');
  if (!name.startsWith('vmbr')) process.out(`ID_NET_NAME_PATH=${isNew ? 'enp9s0' : name}`);
  return 0;
}
