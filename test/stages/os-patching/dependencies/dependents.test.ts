import assert from 'node:assert/strict';
import { test } from 'node:test';
import { excludeOtherMachinesAddresses } from '../../../../src/config/machine-settings.ts';
import { configSchema } from '../../../../src/config/schema.ts';
import { knownValue } from '../../../../src/model/query-result.ts';
import { splitUniqueAndDuplicateAddresses, findMachineDependents } from '../../../../src/stages/os-patching/dependencies/dependents.ts';
import { guest, volume } from '../../../builders/cluster.ts';

const place = { name: 'nas', addresses: ['192.0.2.5'], isDnsServer: false };
const nobody = { guests: knownValue([]) };
const { receivers } = configSchema.parse({});

test("derives a machine's dependents from the configuration", () => {
  assert.deepEqual(findMachineDependents(place, nobody, [''], { receivers }).sharedServices, []);
  assert.deepEqual(findMachineDependents({ ...place, isDnsServer: true }, nobody, [], { receivers }).sharedServices, [
    'it is a DNS server',
  ]);
  assert.deepEqual(findMachineDependents(place, nobody, ['', 'http://192.0.2.5:3142'], { receivers }).sharedServices, [
    'other machines use it as their apt proxy',
  ]);
  assert.deepEqual(findMachineDependents(place, nobody, ['http://192.0.2.50:3142'], { receivers }).sharedServices, []);
  const ntfy = configSchema.parse({ receivers: { phone: { kind: 'ntfy', server: 'https://nas.example.org', topic: 'x' } } });
  assert.deepEqual(findMachineDependents(place, nobody, [], ntfy).sharedServices, ['notifications are sent through it']);
});

test('lists guests with disks on the machine, but not those with only an ISO image there', () => {
  const shop = guest(101, { name: 'shop', configFacts: { volumes: [volume('scsi0', 'nfs')] } });
  const seen = {
    storageServers: { nfs: '192.0.2.5', other: '192.0.2.6' },
    guests: knownValue([
      shop,
      guest(102, { name: 'web', configFacts: { volumes: [volume('ide2', 'nfs', { use: 'iso' })] } }),
      guest(103, { name: 'off', status: knownValue({ kind: 'stopped' }) }),
    ]),
  };
  assert.deepEqual(findMachineDependents(place, seen, [], { receivers }), {
    sharedServices: ['it serves storage nfs'],
    guestsWithDisks: [shop],
  });
});

test('ignores an address that the configuration assigns to another machine', () => {
  const config = configSchema.parse({ machines: { nas: { kind: 'omv', host: '192.0.2.5' }, attic: { kind: 'omv', host: '192.0.2.6' } } });
  const claimed = ['192.0.2.5', '192.0.2.6', '198.51.100.7'];
  assert.deepEqual(excludeOtherMachinesAddresses(claimed, { machine: 'attic' }, config), ['192.0.2.6', '198.51.100.7']);
  assert.deepEqual(excludeOtherMachinesAddresses(claimed, { machine: 'nas' }, config), ['192.0.2.5', '198.51.100.7']);
  assert.deepEqual(excludeOtherMachinesAddresses(claimed, { machine: 'ct 110 (web)', guest: { kind: 'lxc', vmid: 110 } }, config), [
    '198.51.100.7',
  ]);
});

test('assigns an address that two machines claim to neither', () => {
  assert.deepEqual(
    splitUniqueAndDuplicateAddresses({ addresses: ['192.0.2.5', '192.0.2.9'] }, [{ name: 'other', addresses: ['192.0.2.9'] }]),
    {
      own: ['192.0.2.5'],
      disputed: [{ address: '192.0.2.9', by: 'other' }],
    },
  );
});
