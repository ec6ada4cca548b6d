import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { holdFilesQuery } from '../../../../src/clients/linux/host.ts';
import { guestConfigsQuery } from '../../../../src/clients/proxmox/guests/guest-config.ts';
import { configSchema } from '../../../../src/config/schema.ts';
import type { CommandResult } from '../../../../src/ports/shell.ts';
import { buildCheckBundle } from '../../../../src/report/bundle/check/check-bundle.ts';
import { assertProperty } from '../../../support/property.ts';
import { readRecordings } from '../../../support/recorded.ts';

const config = configSchema.parse({});

function filterOutputs(outputs: readonly { readonly command: string; readonly stdout: string }[]): readonly string[] {
  const commands = outputs.map(({ command, stdout }) => ({
    host: 'hv-north',
    isNode: true,
    argv: command.split(' '),
    endedAtMs: 0,
    answer: { exitCode: 0, stdout, stderr: '', tookMs: 0 },
  }));
  const redact = (text: string): string => text.replaceAll('open the door', '[secret]');
  const [file] = buildCheckBundle({ startedAtMs: 0, commands, findings: [] }, { config, version: '1', redact }).files;
  return (file?.text.match(/[^\n]+/g) ?? []).map((line) => (JSON.parse(line) as { answer: CommandResult }).answer.stdout);
}

const filterOutput = (stdout: string, command = 'cat'): string => filterOutputs([{ command, stdout }]).join('');

const guest = '/etc/pve/nodes/hv-north/qemu-server/100.conf:';
const storage = '/etc/pve/storage.cfg:';

const fileLines: readonly (readonly [file: string, line: string, expected: string])[] = [
  [guest, '#the door opens with 4711', '#removed'],
  [guest, 'the door opens with 4711', 'removed'],
  [guest, 'description: before the move', 'description: removed'],
  [guest, 'cipassword: 12345!', 'cipassword: [secret]'],
  [guest, 'ciuser: admin', 'ciuser: removed'],
  [guest, 'sshkeys: ssh-ed25519%20AAAA%20admin%40home', 'sshkeys: removed'],
  [guest, 'ipconfig0: ip=192.0.2.5/24', 'ipconfig0: removed'],
  [guest, 'lxc.environment = PIN=4711', 'lxc.environment = removed'],
  [guest, 'name: backup', 'name: xxa'],
  [guest, 'tags: mail;test', 'tags: xxa;xxb'],
  [guest, 'scsi0: backup:vm-100-disk-0,backup=0,serial=4711,size=8G', 'scsi0: xxa:vm-100-disk-0,backup=0,serial=removed,size=8G'],
  [guest, 'net0: virtio=BC:24:11:00:12:34,bridge=vmbr0', 'net0: virtio=AA:AA:AA:AA:AA:A1,bridge=vmbr0'],
  [storage, 'nfs: nfs', 'nfs: xxa'],
  [storage, '\tcontent backup', '\tcontent backup'],
  [storage, '\tcomment first backup', '\tcomment removed'],
  [storage, '\tzqpin 4711', '\txxa removed'],
  [storage, '\texport /data/mail', '\texport /xxa/xxb'],
];
for (const [file, line, expected] of fileLines)
  test(`turns the setting "${line.trim()}" into "${expected.trim()}"`, () => assert.equal(filterOutput(file + line), file + expected));

const outputs: readonly (readonly [output: string, expected: string, command?: string])[] = [
  ['192.0.2.1 192.0.2.2 192.0.3.1 127.0.0.1', '10.85.85.85 10.85.85.87 10.85.84.85 127.0.0.1'],
  ['[2001:db8::1]:22 2001:db8:0:0:0:0:0:1', '[fd55:5555:5555:5555:5555:5555:5555:5555]:22 fd55:5555:5555:5555:5555:5555:5555:5555'],
  ['hv-north.home.net', 'hv-north.xxa.xxb'],
  ['name: mail-server\nmail-server.service failed', 'name: xxa-xxb\nxxa-xxb.service failed'],
  ['pool:test:for the tests:100,101:backup:', 'pool:xxa:removed:100,101:xxb:'],
  [
    'UPID:hv-north:000007DE:0004E02E:6B016BDA:vzdump:100:admin@pve: 1 6B016BDB OK',
    'UPID:hv-north:000007DE:0004E02E:6B016BDA:vzdump:100:xxa@xxb: 1 6B016BDB OK',
  ],
  [String.raw`{"notes":"pin \"4711\"","token":{},"text":"\u0416\nok"}`, '{"notes":"removed","token":{},"text":"xxa\u00e9\\nok"}'],
  ['/dev/disk/by-id/ata-disk_123456', '/dev/disk/by-id/xxa-xxb_0xxc'],
  ['password root 4711', 'password removed'],
  ['cannot open the door', 'cannot [secret]'],
  ['until: 2026-12-01T06:00+01:00\ncall 4711', 'until: 2026-12-01T06:00+01:00\nremoved', holdFilesQuery(['/hold']).command.argv.join(' ')],
];
for (const [output, expected, command] of outputs)
  test(`filters the output ${JSON.stringify(output)}`, () => assert.equal(filterOutput(output, command), expected));

test('an unknown word and an address survive in no surroundings', () => {
  const pieces = [guest, storage, 'name: ', 'pool:', 'UPID:', 'hv-north', 'https://', '::', ...'\n\t"\\/.-_@:=#%[{ '.split('')];
  const text = fc.array(fc.constantFrom(...pieces, 'zqword', ' 198.51.100.7 ', ' 02:00:5e:00:53:09 '), { maxLength: 12 });
  return assertProperty(
    fc.property(text, (parts) => assert.doesNotMatch(filterOutput(parts.join('')), /qword|198\.51|53:09/)),
    200,
  );
});

for (const folder of ['pve-8-files', 'pve-9-files'])
  test(`the real files in ${folder} lose their names and addresses, and can still be parsed`, () => {
    const recordings = readRecordings(folder);
    const filtered = filterOutputs(recordings);
    assert.doesNotMatch(filtered.join('\n'), /10\.99\.|\b(testclu|web|db|proxy|mail|example|prod|nas|fast)\b|[:/]shared\b/i);
    const stdout = filtered[recordings.findIndex(({ name }) => name === 'guest-configs.txt')] ?? '';
    const guests = guestConfigsQuery.parse({ exitCode: 0, stdout, stderr: '', tookMs: 0 }, 'pve1');
    assert.equal([...guests.values()].filter((file) => file.config.known).length, 12);
  });
