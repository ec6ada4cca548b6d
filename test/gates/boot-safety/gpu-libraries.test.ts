import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isNvidiaDriverUpdate, listGpuLibraryPins } from '../../../src/gates/boot-safety/gpu-libraries.ts';
import type { PackageChange } from '../../../src/model/packages/package-set.ts';
import { knownValue, unknownValue } from '../../../src/model/query-result.ts';

const update = (name: string, to: string): PackageChange => ({ name, from: '1.0', to, origin: 'Debian:13/stable' });

for (const [name, to, isDriver] of [
  ['libnvidia-encode1', '550.163.01-2', true],
  ['libcuda1', '550.163.01-2', true],
  ['nvidia-smi', '550.78-1', true],
  ['nvidia-smi', '10:550.163.01-2', true],
  ['nvidia-container-toolkit', '1.17.8-1', false],
  ['nvidia-cuda-toolkit', '12.4.131~12.4.1-2', false],
  ['nvidia-cuda-dev', '12.4.127.05-1', false],
  ['python3-libcuda', '550.163.01-2', false],
  ['systemd', '257.8-1', false],
] as const)
  test(`${name} ${to} is ${isDriver ? 'a' : 'no'} part of the driver`, () =>
    assert.equal(isNvidiaDriverUpdate(update(name, to)), isDriver));

const changes = [update('libcuda1:amd64', '550.163.01-2'), update('nvidia-smi', '1:570.86.15-1'), update('systemd', '257.8-1')];

test("withholds only the driver's libraries that would differ from the node's module", () =>
  assert.deepEqual(listGpuLibraryPins(changes, knownValue('570.86.15')), [
    { package: 'libcuda1', version: '550.163.01-2', cause: 'node-driver', reason: 'NVIDIA 570.86.15' },
  ]));

test("withholds all of the driver's libraries if the module's version cannot be read", () =>
  assert.deepEqual(listGpuLibraryPins(changes, unknownValue('no answer')), [
    { package: 'libcuda1', version: '550.163.01-2', cause: 'node-driver', reason: 'its version cannot be read' },
    { package: 'nvidia-smi', version: '1:570.86.15-1', cause: 'node-driver', reason: 'its version cannot be read' },
  ]));

test('withholds nothing if the node has not loaded the module', () =>
  assert.deepEqual(listGpuLibraryPins(changes, knownValue(undefined)), []));
