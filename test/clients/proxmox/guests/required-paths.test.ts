import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseGuestConfig } from '../../../../src/clients/proxmox/guests/guest-config.ts';
import type { GuestKind, RequiredHostPath } from '../../../../src/model/guests/guest.ts';

const system = (key: string, path: string): RequiredHostPath => ({ key, path, kind: 'system' });
const optional = (path: string): RequiredHostPath => ({ key: 'lxc.mount.entry', path, kind: 'system', optional: true });

const cases: readonly (readonly [obligation: string, kind: GuestKind, lines: readonly string[], needs: readonly RequiredHostPath[]])[] = [
  [
    'a device that a container binds must be where it starts',
    'lxc',
    ['lxc.cgroup2.devices.allow: c 10:200 rwm', 'lxc.mount.entry: /dev/net/tun dev/net/tun none bind,create=file'],
    [system('lxc.mount.entry', '/dev/net/tun')],
  ],
  [
    'a raw entry is read as lxc itself writes it, with tabs and the two numbers of fstab',
    'lxc',
    ['lxc.mount.entry = /dev/fuse\tdev/fuse\tnone\tbind,create=file\t0 0'],
    [system('lxc.mount.entry', '/dev/fuse')],
  ],
  [
    'what the scripts of the community write into every privileged container is optional',
    'lxc',
    [
      'lxc.cgroup2.devices.allow: a',
      'lxc.cap.drop: ',
      'lxc.mount.entry: /dev/serial/by-id  dev/serial/by-id  none bind,optional,create=dir',
      'lxc.mount.entry: /dev/ttyUSB0       dev/ttyUSB0       none bind,optional,create=file',
      'lxc.mount.entry: /dev/dri dev/dri none bind,optional,create=dir',
      'lxc.mount.entry: /dev/fb0 dev/fb0 none bind,optional,create=file',
    ],
    ['/dev/serial/by-id', '/dev/ttyUSB0', '/dev/dri', '/dev/fb0'].map(optional),
  ],
  [
    'a passed device is named alone, with options or by its word',
    'lxc',
    ['dev0: /dev/net/tun', 'dev1: /dev/dri/renderD128,gid=104', 'dev2: uid=1,path=/dev/kvm'],
    [system('dev0', '/dev/net/tun'), system('dev1', '/dev/dri/renderD128'), system('dev2', '/dev/kvm')],
  ],
  [
    'a folder of the host holds data of its own, modules of the kernel are on every node',
    'lxc',
    ['lxc.mount.entry: /srv/my\\040files srv none rbind,optional', 'lxc.mount.entry: /lib/modules lib/modules none ro,bind 0 0'],
    [{ key: 'lxc.mount.entry', path: '/srv/my files', kind: 'data', optional: true }, system('lxc.mount.entry', '/lib/modules')],
  ],
  [
    'a share in the network and a file system of the kernel are nothing of the host',
    'lxc',
    [
      'lxc.mount.entry: //nas/media mnt/media cifs ro 0 0',
      'lxc.mount.entry: 192.0.2.5:/media mnt/media nfs ro',
      'lxc.mount.entry: tmpfs tmp tmpfs defaults',
    ],
    [],
  ],
  [
    'what stands in a snapshot is not needed',
    'lxc',
    ['dev0: /dev/net/tun', '', '[before]', 'dev1: /dev/ttyUSB0', 'hookscript: local:snippets/x.sh'],
    [system('dev0', '/dev/net/tun')],
  ],
  [
    'lxc reads files and runs programs of the host as it starts a container, and one inside of it',
    'lxc',
    [
      'lxc.include: /etc/lxc/nvidia.conf',
      'lxc.seccomp.profile: /etc/lxc/seccomp.conf',
      'lxc.hook.pre-start: /usr/local/bin/prepare 1 2',
      'lxc.hook.start: /opt/inside.sh',
      'lxc.hook.post-stop: /usr/local/bin/clean',
      'lxc.apparmor.profile: unconfined',
      'lxc.seccomp.profile: none',
    ],
    [
      { key: 'lxc.include', path: '/etc/lxc/nvidia.conf', kind: 'file' },
      { key: 'lxc.seccomp.profile', path: '/etc/lxc/seccomp.conf', kind: 'file' },
      { key: 'lxc.hook.pre-start', path: '/usr/local/bin/prepare', kind: 'script' },
    ],
  ],
  [
    'a folder that is declared shared must be there all the same',
    'lxc',
    ['mp0: /mnt/nas,mp=/media,shared=1', 'mp1: /mnt/own,mp=/own'],
    [{ key: 'mp0', path: '/mnt/nas', kind: 'declared' }],
  ],
  ...(['qemu', 'lxc'] as const).map(
    (kind) =>
      [
        `a hookscript is a script (${kind})`,
        kind,
        ['hookscript: local:snippets/mounts.sh'],
        [{ key: 'hookscript', path: 'local:snippets/mounts.sh', kind: 'script' }],
      ] as const,
  ),
  [
    'texts for cloud-init are read when a VM with such a drive starts',
    'qemu',
    ['ide2: local-lvm:vm-101-cloudinit,media=cdrom', 'cicustom: user=local:snippets/user.yml,vendor=nas:snippets/vendor.yml'],
    ['local:snippets/user.yml', 'nas:snippets/vendor.yml'].map((path) => ({ key: 'cicustom', path, kind: 'file' as const, atStart: true })),
  ],
  ['without such a drive nobody reads them', 'qemu', ['cicustom: user=local:snippets/user.yml'], []],
  [
    'arguments for QEMU name files, and sockets and logs that it makes itself',
    'qemu',
    [
      'args: -fw_cfg name=opt/com.coreos/config,file=/var/lib/vz/snippets/core.ign -serial unix:/var/run/x.sock,server,nowait -D /var/log/x.log -device virtio-rng-pci -object rng-random,filename=/dev/hwrng,id=r',
    ],
    [{ key: 'args', path: '/var/lib/vz/snippets/core.ign', kind: 'file' }, system('args', '/dev/hwrng')],
  ],
  [
    'the ROM of a passed card lies where QEMU looks for it',
    'qemu',
    ['hostpci0: mapping=gpu,pcie=1,romfile=gpu.rom', 'rng0: source=/dev/urandom'],
    [{ key: 'hostpci0', path: '/usr/share/kvm/gpu.rom', kind: 'file' }],
  ],
];
for (const [obligation, kind, lines, needs] of cases)
  test(obligation, () => assert.deepEqual(parseGuestConfig(kind, lines).needs ?? [], needs));

const processors: readonly (readonly [obligation: string, kind: GuestKind, lines: readonly string[], expected: readonly unknown[]])[] = [
  ['sockets times cores are counted', 'qemu', ['sockets: 2', 'cores: 8'], [16, undefined]],
  ['processors that are not plugged in count too, as qemu-server has it', 'qemu', ['cores: 8', 'vcpus: 2'], [8, undefined]],
  ['the cores of a container are a limit only', 'lxc', ['cores: 64'], [undefined, undefined]],
  ['the lowest processor that a VM is bound to is told', 'qemu', ['affinity: 20-23,16,18'], [undefined, 16]],
  ['one that may use the first is bound to nothing a node could lack', 'qemu', ['affinity: 0-3'], [undefined, undefined]],
];
for (const [obligation, kind, lines, expected] of processors)
  test(obligation, () => {
    const config = parseGuestConfig(kind, lines);
    assert.deepEqual([config.processors, config.boundFrom], expected);
  });

const clones: readonly (readonly [line: string, cloneOf: string | undefined])[] = [
  ['scsi0: local:100/base-100-disk-0.qcow2/101/vm-101-disk-0.qcow2,size=8G', 'base-100-disk-0.qcow2'],
  ['scsi0: local-zfs:base-100-disk-0/vm-101-disk-0,size=8G', 'base-100-disk-0'],
  ['rootfs: local-zfs:basevol-100-disk-0/subvol-101-disk-0,size=8G', 'basevol-100-disk-0'],
  ['scsi0: size=8G,file=local-zfs:base-100-disk-0/vm-101-disk-0', 'base-100-disk-0'],
  ['scsi0: local-lvm:vm-101-disk-0,size=8G', undefined],
  ['scsi0: local:101/vm-101-disk-0.qcow2,size=8G', undefined],
  ['scsi0: local:100/base-100-disk-0.qcow2,size=8G', undefined],
  ['scsi0: /dev/disk/by-id/base-1-x/y', undefined],
];
for (const [line, cloneOf] of clones)
  test(`${line} is ${cloneOf === undefined ? 'no linked clone' : `a linked clone of ${cloneOf}`}`, () => {
    const [volume] = parseGuestConfig(line.startsWith('rootfs') ? 'lxc' : 'qemu', [line]).volumes;
    assert.notEqual(volume, undefined);
    assert.equal(volume?.cloneOf, cloneOf);
  });
