import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readSite, siteNames } from '../../sites/sites.ts';
import { SimulatedProgram } from '../simulated-program.ts';

for (const name of siteNames)
  test(`the suggestion for ${name} passes check unedited, alone and after the owner's settings`, async () => {
    const site = readSite(name);
    for (const config of name === 'ceph-cluster' ? [''] : ['', site.config]) {
      const program = await SimulatedProgram.make({ ...site, config });
      program.config += (await program.calls(['config', 'suggest'])).out;
      assert.match(program.config, /^ {2}nightly: /m);
      const { exit, out, err } = await program.calls(['check']);
      assert.equal(exit, 0, out + err);
      assert.doesNotMatch(out, /config-names|rebooted manually/);
    }
  });
