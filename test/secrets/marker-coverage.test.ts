/**
 * Proves from the schemas that `markers.test.ts` has a marker in every string. A new string of the scenario format fails here until
 * `marked-cluster.ts` has a marker in it, or one of the lists below names it. `test/cli/foreign-text.test.ts` does this for the configuration.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { z } from 'zod';
import { scenarioActionSchema } from '../../sim/scenario/action-schema.ts';
import { worldSchemaShape } from '../../sim/scenario/yaml/parse-world.ts';
import { byteSizeSchema, timeSpanSchema } from '../../sim/scenario/yaml/parse-yaml.ts';
import { listConfigStrings } from '../cli/marked-config.ts';
import { listSchemaStrings, toInputSchema } from '../support/schema-strings.ts';
import { brokenRepository, clusterDamage, harmlessFaults, markerPattern, pausingFaults, workingCluster } from './marked-cluster.ts';
import { buildPrivateConfig, privateMarkerPattern } from './private-markers.ts';

test('has a private marker in every command and URL of the schema', () => {
  const config = buildPrivateConfig('command', 'exit', { suffix: 'abc', forms: [0] });
  const places = [...listConfigStrings(config)].flatMap(([place, texts]) => (privateMarkerPattern.test(texts.join()) ? [place] : []));
  assert.deepEqual(places, [
    'guests.patch.*.checks',
    'guests.patch.*.update',
    'machines.*(pbs|omv|linux).checks',
    'machines.*(pbs|omv|linux).update',
    'machines.*(unifi).key.SECRET',
    'machines.*(unifi).login.password.SECRET',
    'machines.*(unifi).ssh.password.SECRET',
    'certificates.*.ca.command',
    'certificates.*.npm.login.password.SECRET',
    'certificates.*.files.reload',
    'certificates.*.files.test',
    'hooks.*.before',
    'hooks.*.after',
    'prometheus',
    'alertmanager',
    'receivers.*(mail).smtp.password.SECRET',
    'receivers.*(discord).url.SECRET',
    'receivers.*(ntfy).server',
    'receivers.*(ntfy).topic.SECRET',
    'receivers.*(ntfy).token.SECRET',
    'receivers.*(gotify).server',
    'receivers.*(gotify).token.SECRET',
    'receivers.*(telegram).token.SECRET',
    'receivers.*(telegram).server',
    'receivers.*(webhook).url',
    'receivers.*(webhook).url.SECRET',
    'receivers.*(webhook).headers.*.SECRET',
  ]);
});

/** Lists the places without a marker. Sizes and durations are strings only in YAML. */
function listUnmarkedPlaces(schema: z.ZodType, documents: readonly unknown[]): readonly string[] {
  const quantities = [toInputSchema(timeSpanSchema), ...(toInputSchema(byteSizeSchema).anyOf ?? [])].flatMap(
    ({ pattern }) => pattern ?? [],
  );
  const places = listSchemaStrings(toInputSchema(schema), documents, quantities);
  return [...places].flatMap(([place, texts]) => (markerPattern.test(texts.join(' ')) ? [] : [place])).sort();
}

function splitPlaces(lists: Readonly<Record<string, string>>): readonly string[] {
  return Object.values(lists).join(' ').trim().split(/\s+/).sort();
}

function qualify(parents: string, keys: string): string {
  return parents
    .split(' ')
    .flatMap((parent) => keys.split(' ').map((key) => `${parent}.${key}`))
    .join(' ');
}

const systems = 'guests.*.inside machines.*';
const hosts = `nodes.* ${systems}`;

test('the marked cluster has a marker in every string, except in names of nodes and packages, versions and fixed words', () => {
  const unmarked = {
    nodeNames: `
      nodes.KEY ${qualify('guests.*', 'on backup.node other-backups.node replicas.KEY unavailable.KEY')} storages.*.nodes mappings.*(pci|usb|dir).nodes
      networks.* routes.from backup-jobs.node ${qualify('ha', 'master rules.nodes rules.priorities.KEY')}
      ${qualify('ceph', 'noout-hosts monitors managers mds outdated crush-names.KEY')}`,
    packageNames: `
      ${qualify(hosts, 'pending.name pending.source pending.needs pending.breaks held removals unused installed.KEY downloaded.KEY')}
      ${qualify(hosts, 'reboot-required installed-after-boot')} ${qualify(systems, 'failing hanging')} rejections.package`,
    versions: `
      ${qualify(hosts, 'pending.from pending.to pending.older installed.* kernel kernels')} ${qualify(systems, 'manager.version')}
      ${qualify('nodes.*', 'new-kernel new-series pinned-kernel')} ${qualify('controllers.*.devices.*', 'version newer')}
      guests.*.running-machine rejections.version`,
    numbers: `guests.KEY ha.rules.services ${qualify(systems, 'manager.streams.KEY')}`,
    // The simulator takes these as text, but the real programs print one of a few words.
    enumerations: `
      ${qualify('nodes.*', 'block-devices.* sick-units.KEY sick-units.*')} storages.*.prune-backups crs
      ${qualify('ceph', 'checks.*.severity flags group-flags.*')}`,
  };
  assert.deepEqual(listUnmarkedPlaces(z.object(worldSchemaShape), [workingCluster, clusterDamage]), splitPlaces(unmarked));
});

test('the marked faults have a marker in every string that puts text into the cluster', () => {
  const unmarked = {
    nodeNames: 'node on host power-cut is-moved-to fails-to-start-on appears-on daemon',
    packageNames: 'package packages.name',
    serviceNames: 'starts-late keeps-crashing',
    versions: 'kernel version packages.to',
    // These say when and where a fault strikes, end another fault, or are the operator's input to proxroll.
    instructions: 'when only command finds-storage is-cleared config.KEY findings',
  };
  assert.deepEqual(
    listUnmarkedPlaces(scenarioActionSchema, [...harmlessFaults, ...pausingFaults, brokenRepository]),
    splitPlaces(unmarked),
  );
});
