import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { test } from 'node:test';
import { parseWorldFile } from '../../../sim/scenario/yaml/parse-world.ts';
import { presetWorlds } from '../../../sim/world/presets.ts';

const folder = new URL('../../worlds/', import.meta.url);

for (const name of Object.keys(presetWorlds))
  test(`the world file ${name} matches the built-in world`, () => {
    assert.deepEqual(parseWorldFile(readFileSync(new URL(`${name}.yaml`, folder), 'utf8'), `${name}.yaml`), presetWorlds[name]);
  });

test('every world file belongs to a preset', () => {
  assert.deepEqual(
    readdirSync(folder).sort(),
    Object.keys(presetWorlds)
      .map((name) => `${name}.yaml`)
      .sort(),
  );
});
