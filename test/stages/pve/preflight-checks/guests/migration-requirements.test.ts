/** Tests the findings for guests that need a file or device that not every node has. */
import type { GuestConfig, GuestFacts, RequiredHostPath } from '../../../../../src/model/guests/guest.ts';
import type { FileTypeAndPermissions } from '../../../../../src/model/cluster/node.ts';
import { knownValue } from '../../../../../src/model/query-result.ts';
import { config, guest, node, clusterState, volume } from '../../../../builders/cluster.ts';
import { kernelPending, testCheck, type CheckInput } from '../check-table.ts';

const missing = { kind: 'missing', executable: false } as const;
const script = { kind: 'file', executable: true } as const;

/** The path exists on pve1, and `there` gives its state on the other nodes. */
function only(name: string, path: string, there: FileTypeAndPermissions, ...guests: readonly GuestFacts[]): CheckInput {
  const files = (file: FileTypeAndPermissions) => ({ pending: kernelPending, files: { [name]: knownValue({ path, ...file }) } });
  return {
    cluster: clusterState({
      nodes: [node('pve1', { facts: files(script) }), node('pve2', { facts: files(there) }), node('pve3', { facts: files(there) })],
      guests,
    }),
  };
}
const ct = (...needs: readonly RequiredHostPath[]): GuestFacts => guest(200, { kind: 'lxc', name: 'dns', configFacts: { needs } });
const withConfig = (kind: GuestFacts['kind'], configFacts: Partial<GuestConfig>): CheckInput => ({
  cluster: clusterState({
    nodes: ['pve1', 'pve2', 'pve3'].map((name) => node(name, { processors: 8, facts: { pending: kernelPending } })),
    guests: [guest(200, { kind, configFacts })],
  }),
});
const hook: RequiredHostPath = { key: 'hookscript', path: 'local:snippets/a.sh', kind: 'script' };
const custom: RequiredHostPath = { key: 'cicustom', path: 'local:snippets/u.yml', kind: 'file', atStart: true };
const stick: RequiredHostPath = { key: 'lxc.mount.entry', path: '/dev/ttyUSB0', kind: 'system' };

testCheck('guest-moves', [
  [
    'a hookscript that no other node has is to be copied',
    only(hook.path, '/var/lib/vz/snippets/a.sh', missing, ct(hook)),
    [
      'blocker',
      /ct 200 \(dns\) cannot be migrated off pve1/,
      /copy \/var\/lib\/vz\/snippets\/a\.sh to the other nodes or to shared storage/,
    ],
  ],
  [
    'one that others have as plain text is to be made executable',
    only(hook.path, '/var/lib/vz/snippets/a.sh', { kind: 'file', executable: false }, ct(hook)),
    ['blocker', /make \/var\/lib\/vz\/snippets\/a\.sh executable/],
  ],
  [
    'no container is told to use a resource mapping',
    only(stick.path, stick.path, missing, ct(stick)),
    ['blocker', /policy\.all: migrate-or-shutdown\), or give the other nodes a device like \/dev\/ttyUSB0 \(lxc\.mount\.entry\)$/],
  ],
  [
    'a container that would start without a stick is worth a remark',
    only(stick.path, stick.path, missing, ct({ ...stick, optional: true })),
    ['info', /1 container on pve1 may start without \/dev\/ttyUSB0/, /ct 200 \(dns\); its config marks the device as optional/],
  ],
  [
    'a VM that could not be started on the other node elsewhere is worth a remark',
    only(custom.path, '/var/lib/vz/snippets/u.yml', missing, guest(101, { configFacts: { needs: [custom] } })),
    [
      'info',
      /vm 101 can be live-migrated off pve1, but would fail to start if it were restarted/,
      /pve2: \/var\/lib\/vz\/snippets\/u\.yml \(cicustom\) is not there/,
    ],
  ],
  [
    'and a warning where guests stay away',
    {
      ...only(custom.path, '/var/lib/vz/snippets/u.yml', missing, guest(101, { configFacts: { needs: [custom] } })),
      config: config({ return_guests: false }),
    },
    ['warning', /would fail to start if it were restarted on the target node/],
  ],
  ['and not where every node has one', only(stick.path, stick.path, script, ct({ ...stick, optional: true })), 'nothing'],
  [
    'a bind mount may be declared shared',
    withConfig('lxc', { volumes: [{ key: 'mp0', volume: '/srv', use: 'bind-mount', declaredShared: false }] }),
    ['blocker', /if every node has the same data under \/srv, add shared=1 to mp0/],
  ],
  [
    'a raw mount of data may become a mount point',
    withConfig('lxc', { needs: [{ key: 'lxc.mount.entry', path: '/srv', kind: 'data' }] }),
    ['blocker', /same data under \/srv, give it to the container as a mount point with shared=1/],
  ],
  [
    'a linked clone becomes whole on another storage',
    withConfig('qemu', { volumes: [volume('scsi0', 'local', { cloneOf: 'base-100-disk-0' })] }),
    ['blocker', /linked clone of base-100-disk-0/, /move scsi0 to shared storage, which turns the linked clone/],
  ],
  [
    'a VM with more processors than any other node is told how many it may have',
    withConfig('qemu', { processors: 12 }),
    ['blocker', /reduce the VM to 8 vCPUs or fewer/],
  ],
]);
