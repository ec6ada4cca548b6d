/** Tests that no planted secret reaches anything that is written, printed, sent or passed to a program. */
import assert from 'node:assert/strict';
import { gunzipSync } from 'node:zlib';
import { test } from 'node:test';
import { createLocalShell } from '../../src/adapters/shell/local-shell.ts';
import { createSystemClock } from '../../src/adapters/process/system-clock.ts';
import { aptFaults } from '../../sim/faults/apt.ts';
import type { FaultContext } from '../../sim/faults/fault.ts';
import { threeNodeWorld } from '../../sim/world/presets.ts';
import { SimulatedProgram, type SimulatedProgramOptions } from './simulated-program.ts';
import {
  createLeakingShellHooks,
  PlantedSecrets,
  buildConfigWithPlantedSecrets,
  findPlantedSecrets,
  echoingMail,
  createEchoingServices,
  slipsAt,
} from './planted-secrets.ts';

/** Collects everything that people or other programs can read afterwards, keyed by its location. */
class Outputs {
  readonly texts = new Map<string, string>();

  add(where: string, ...texts: readonly string[]): void {
    this.texts.set(where, [this.texts.get(where) ?? '', ...texts].join('\n'));
  }

  leaks(planted: PlantedSecrets): readonly string[] {
    return [...this.texts].flatMap(([where, text]) =>
      findPlantedSecrets(text).map((name) => `${where}: ${name} (${planted.where.get(name) ?? ''})`),
    );
  }
}

function setting(planted: PlantedSecrets): SimulatedProgramOptions {
  const config = buildConfigWithPlantedSecrets(planted);
  return {
    world: {
      ...threeNodeWorld,
      nodes: { ...threeNodeWorld.nodes, pve1: { ...threeNodeWorld.nodes['pve1'], osds: [] } },
      guests: { ...threeNodeWorld.guests, 102: { ...threeNodeWorld.guests?.['102'], on: 'pve2', ha: { state: 'started' } } },
    },
    ownNode: 'pve1',
    config,
    places: planted.places(),
    services: createEchoingServices(),
    mail: echoingMail,
    hooks: [createLeakingShellHooks(planted)],
    debug: true,
  };
}

/** These commands report on a run, the cluster or the configuration. `RUN` stands for the run's id. */
const everyCommand: readonly (readonly string[])[] = [
  ['status'],
  ['status', '--json'],
  ['report'],
  ['report', '--verbose'],
  ['report', '--json'],
  ['report', '--html'],
  ['report', '--html', '--output', 'report.html'],
  ['history'],
  ['history', 'show', 'RUN'],
  ['history', 'show', 'RUN', '--json'],
  ['history', 'node', 'pve2'],
  ['history', 'verify'],
  ['changes'],
  ['check', '--json'],
  ['plan'],
  ['plan', '--json'],
  ['why-not', 'pve2'],
  ['metrics'],
  ['rehearse'],
  ['bundle', 'RUN', '--output', 'bundle.tar.gz'],
  ['config', 'show'],
  ['config', 'show', '--json'],
  ['config', 'sudoers'],
  ['config', 'suggest'],
  ['config', 'check'],
  ['config', 'check', '--json'],
  ['notify', 'test'],
  ['notify', 'test', '--json'],
  ['hold', 'pve3', '--reason', 'disks'],
  ['run', '--dry-run'],
  ['--debug', 'check'],
];

async function aNight(
  planted: PlantedSecrets,
  commands: readonly (readonly string[])[],
  forgetful = false,
): Promise<{ readonly service: SimulatedProgram; readonly outputs: Outputs }> {
  const outputs = new Outputs();
  const send: typeof echoingMail.send = (letter, ...rest) => {
    outputs.add('mails', JSON.stringify(letter));
    return echoingMail.send(letter, ...rest);
  };
  const service = await SimulatedProgram.make({ ...setting(planted), mail: { ...echoingMail, send } });
  assert.deepEqual(service.problems, []);
  for (const node of service.world.nodes) {
    const leaky = node.repositories.map((repository, at) => ({
      ...repository,
      uri: repository.uri.replace('://', `://me:${planted.secret(`repository ${at} of ${node.name}`)}@`),
    }));
    node.repositories.splice(0, node.repositories.length, ...leaky);
  }
  service.forgetful = forgetful;
  const call = async (...argv: readonly string[]): Promise<void> => {
    const { out, err } = await service.calls(argv);
    outputs.add(`proxroll ${argv.join(' ')}`, out, err);
  };

  aptFaults.failingPostinst('pve2', 'qemu-server').inject({ world: service.world } as FaultContext);
  assert.equal(await service.runs(), 4, service.log);
  await call('status');
  await call('report');
  aptFaults.mended('pve2').inject({ world: service.world } as FaultContext);
  assert.equal(await service.runs(), 0, service.log);

  const run = (await service.disk.open().list('runs'))[0] ?? '';
  for (const command of commands) await call(...command.map((word) => (word === 'RUN' ? run : word)));
  outputs.add('log of the service', service.log);
  outputs.add('status for systemd', ...service.status);
  outputs.add('figures', ...service.metricsTexts.map(({ text }) => text));
  for (const [path, text] of service.disk.files) outputs.add(`state folder: ${path}`, text);
  for (const [path, content] of service.written)
    outputs.add(`file ${path}`, typeof content === 'string' ? content : gunzipSync(content).toString('utf8'));
  outputs.add('process list', ...service.commands.map(({ host, command }) => `${host}: ${command.argv.join(' ')}`));
  for (const node of service.world.nodes) outputs.add(`files left on ${node.name}`, ...[...node.files].map((file) => file.join('\n')));
  return { service, outputs };
}

test('leaks none of 200 planted secrets to files, output or child processes', async () => {
  const planted = new PlantedSecrets();
  const { service, outputs } = await aNight(planted, everyCommand);
  assert.deepEqual(outputs.leaks(planted), []);
  assert.ok(planted.where.size >= 200, `only ${planted.where.size} were planted`);
  assert.ok(outputs.texts.size >= 40, [...outputs.texts.keys()].join('\n'));

  // The secrets must really have been used in requests and responses, or the test would prove nothing.
  const sent = findPlantedSecrets(service.http.sent.map(({ request }) => JSON.stringify(request)).join('\n'));
  assert.equal(sent.filter((name) => /token|topic|webhook/.test(planted.where.get(name) ?? '')).length >= 90, true, sent.join(' '));
  // No receiver gets the secret of a host or of another receiver. Its own ntfy topic or login password is necessarily part of the
  // request.
  const bodies = service.http.sent.flatMap(({ request }) => (request.body === undefined ? [] : [request.body])).join('\n');
  assert.deepEqual(
    findPlantedSecrets(bodies).filter((name) => !/topic|template|password of a controller/.test(planted.where.get(name) ?? '')),
    [],
  );
  assert.match(outputs.texts.get('mails') ?? '', /"subject":"[^"]*pve2/);
  assert.match(service.log, /could not be delivered/);
  assert.match(service.log, /\[secret\]/);
  for (const place of ['kernel log', 'log of a unit', 'cipassword', 'answer to pvesh', 'repository', 'systemctl'])
    assert.ok(
      [...planted.where.values()].some((where) => where.startsWith(place)),
      place,
    );
});

test('detects a planted leak from any source', async () => {
  const planted = new PlantedSecrets();
  const { outputs } = await aNight(
    planted,
    [
      ['config', 'show'],
      ['notify', 'test'],
    ],
    true,
  );
  const leaks = outputs.leaks(planted).join('\n');
  for (const leak of [
    /^log of the service: .*token of Gotify/m,
    /^proxroll config show: .*template/m,
    /^proxroll notify test: .*token of Gotify/m,
  ])
    assert.match(leaks, leak);
  // Text that looks like a secret is still redacted.
  assert.doesNotMatch(leaks, /kernel log|log of a unit|repository|cipassword/);
});

test('does not pass the service environment to a command', async () => {
  const planted = new PlantedSecrets();
  const names = ['AWS_SECRET_ACCESS_KEY', 'NTFY_TOKEN', 'http_proxy', 'CREDENTIALS_DIRECTORY', 'PASSWORD'];
  const before = names.map((name) => [name, process.env[name]] as const);
  for (const name of names) process.env[name] = planted.secret(`environment: ${name}`);
  try {
    const { stdout } = await createLocalShell({ clock: createSystemClock() }).run(
      { name: 'this node', own: true },
      { argv: ['env'], deadlineMs: 10_000, effect: 'reads' },
    );
    assert.match(stdout, /^PATH=/m);
    assert.deepEqual(findPlantedSecrets(stdout), []);
  } finally {
    for (const [name, value] of before)
      if (value === undefined) delete process.env[name];
      else process.env[name] = value;
  }
});

test('rejects a misplaced secret in the config without echoing it, even in invalid YAML', async () => {
  const planted = new PlantedSecrets();
  const s = () => planted.secret('config');
  const configs = [
    `receivers: { a: { kind: ntfy, topic: x, token: ${s()} } }`,
    `receivers: { a: { kind: gotify, server: "https://g.example", token: [${s()}] } }`,
    `receivers: { a: { kind: discord, url: "https://discord.example/api/webhooks/1/${s()}" } }`,
    `receivers: { a: { kind: webhook, url: "https://me:${s()}@hook.example/" } }`,
    `receivers: { a: { kind: mail, to: [a@b.example], smtp: { host: h, user: u, password: ${s()} } } }`,
    `receivers: { a: { kind: mail, to: [a@b.example], smtp: { host: h, user: u, password: { value: ${s()} } } } }`,
    `receivers: { a: { kind: mail, to: [a@b.example], smtp: { host: h, user: u, pasword: ${s()} } } }`,
    `receivers: { a: ${s()} }`,
    `receivers:\n  a: { kind: ntfy, topic: x, token: *${s()} }`,
    `receivers:\n  a:\n    kind: ntfy\n    token: "x" ${s()}`,
    `receivers:\n  a:\n    kind: ntfy\n    token: |${s()}`,
    `receivers:\n  a:\n    kind: ntfy\n  token ${s()}\n`,
    `receivers:\n  a: { kind: ntfy, token: !${s()} x }`,
  ];
  for (const config of configs) {
    const service = await SimulatedProgram.make({ world: threeNodeWorld, ownNode: 'pve1', config });
    for (const argv of [['config', 'check'], ['config', 'check', '--json'], ['check'], ['run', '--service']]) {
      const { exit, out, err } = await service.calls(argv);
      assert.equal(exit, 2, `${config}\n${out}${err}`);
      assert.deepEqual(findPlantedSecrets(out + err), [], `${config}\n${out}${err}`);
    }
  }
});

test('redacts likely secrets from an SSH error', async () => {
  const planted = new PlantedSecrets();
  for (const detail of slipsAt(planted, 'ssh')) {
    const service = await SimulatedProgram.make({
      world: threeNodeWorld,
      ownNode: 'pve1',
      config: 'drain: auto\n',
      hooks: [{ before: ({ own }) => (own ? undefined : { do: 'fail', kind: 'unreachable', detail }) }],
    });
    const { out, err } = await service.calls(['--debug', 'check']);
    assert.match(out + err, /cannot be reached/);
    assert.deepEqual(findPlantedSecrets(out + err), [], out + err);
  }
});
