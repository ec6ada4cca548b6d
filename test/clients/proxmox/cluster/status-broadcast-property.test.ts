/** Generates random rows of `/etc/pve/.rrd`. The parser must either return what was written or fall back to pvesh. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { UnparsableOutputError } from '../../../../src/clients/core/command.ts';
import { pvestatdStatusQuery, type PvestatdClusterStatus } from '../../../../src/clients/proxmox/cluster/status-broadcast.ts';
import { SeededRandom, type RandomStream } from '../../../../sim/runtime/random.ts';
import { parsed } from '../../command-results.ts';

const trials = 2_000;
const names = ['web', 'VM 100', 'a:b', ':', 'U', 'stopped', 'Grüße', 'db-1.home.arpa', '0', 'running:0'];

interface Written {
  readonly line: string;
  readonly vmid: number;
  readonly seen: readonly unknown[];
}

function aRow(vmid: number, chance: RandomStream): Written {
  const isNine = chance.chance(0.5);
  const [name, status, template] = [chance.pick(names), chance.pick(['running', 'stopped', 'io-error']), chance.int(2)];
  const [memory, takes, time] = [chance.int(1e12), status === 'stopped' ? 'U' : chance.int(1e12), 1_797_607_000 + chance.int(999)];
  const onHost = memory + 1;
  const figures = `1:0.0${chance.int(99)}:${memory}:${takes}:5:0:U:U:U:U${isNine ? `:${onHost}:0:0:0:0:0:0` : ''}`;
  return {
    line: `${isNine ? 'pve-vm-9.0' : 'pve2.3-vm'}/${vmid}:${chance.int(1e6)}:${name}:${status}:${template}:${time}:${figures}\n`,
    vmid,
    seen: [
      name === 'U' ? undefined : name,
      status,
      template === 1,
      time,
      memory,
      takes === 'U' ? undefined : takes,
      isNine ? onHost : undefined,
    ],
  };
}

function seenOf({ guests }: PvestatdClusterStatus, vmid: number): readonly unknown[] | undefined {
  const row = guests.get(vmid);
  return row && [row.name, row.status, row.template, row.writtenAtS, row.maxMemoryBytes, row.memoryBytes, row.hostMemoryBytes];
}

test('reads the row of a guest unchanged for any name and resource usage', () => {
  const chance = new SeededRandom(2_026).stream('rows');
  for (let trial = 0; trial < trials; trial++) {
    const rows = Array.from({ length: 1 + chance.int(4) }, (_, at) => aRow(100 + at, chance));
    const read = parsed(pvestatdStatusQuery, rows.map(({ line }) => line).join(''));
    for (const { vmid, seen, line } of rows) assert.deepEqual(seenOf(read, vmid), seen, line);
  }
});

test('rows that are cut short are refused, and none is read as something else', () => {
  const chance = new SeededRandom(2_026).stream('cuts');
  let refused = 0;
  for (let trial = 0; trial < trials; trial++) {
    const rows = Array.from({ length: 3 }, (_, at) => aRow(100 + at, chance));
    const text = rows.map(({ line }) => line).join('');
    const cut = text.slice(0, chance.int(text.length));
    try {
      const read = parsed(pvestatdStatusQuery, cut);
      for (const { vmid, seen } of rows) assert.ok(!read.guests.has(vmid) || `${seenOf(read, vmid)}` === `${seen}`, cut);
    } catch (error) {
      assert.ok(error instanceof UnparsableOutputError, String(error));
      refused++;
    }
  }
  assert.ok(refused > trials * 0.9, `only ${refused} were refused`);
});
