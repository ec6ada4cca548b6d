/** Runs proxroll with the marked configuration on the marked cluster. Commands and servers fail, and repeat what they were given. */
import assert from 'node:assert/strict';
import { gunzipSync } from 'node:zlib';
import { z } from 'zod';
import { injectFault, type FaultContext } from '../../sim/faults/fault.ts';
import { CallFaultInjector } from '../../sim/runtime/call-faults.ts';
import type { ShellHooks } from '../../sim/runtime/shell.ts';
import { ActionScheduler } from '../../sim/scenario/action-scheduler.ts';
import { scenarioActionSchema } from '../../sim/scenario/action-schema.ts';
import type { ScenarioAction } from '../../sim/scenario/scenario.ts';
import { applyWorldOverrides, worldSchemaShape } from '../../sim/scenario/yaml/parse-world.ts';
import { simulatedProxyManagerAccount } from '../../sim/services/proxy-manager.ts';
import { simulatedUnifiKey } from '../../sim/services/unifi-controller.ts';
import type { OsSpec, WorldSpec } from '../../sim/world/spec.ts';
import type { SecretSourceReader } from '../../src/config/secrets.ts';
import type { HttpRequest } from '../../src/ports/http.ts';
import { listConfigStrings, type ConfigVariant } from '../cli/marked-config.ts';
import { SimulatedProgram } from '../cli/simulated-program.ts';
import { workingCluster, type ScenarioPart } from './marked-cluster.ts';
import {
  buildPrivateConfig,
  fillPrivateMarkers,
  listPrivateMarkers,
  privateMarkerPattern,
  type Choices,
  type Failure,
} from './private-markers.ts';
import { recordHostFiles, type Views } from './views.ts';

export interface MarkedSiteOptions {
  readonly variant: ConfigVariant;
  readonly failure: Failure;
  readonly choices: Choices;
  readonly ownNode?: string;
  readonly overrides?: ScenarioPart;
  readonly faults?: readonly ScenarioPart[];
}

export interface MarkedSite {
  readonly program: SimulatedProgram;
  /** The configured programs that were started with their private arguments. */
  readonly executed: ReadonlySet<string>;
  /** Lists the triggers of the faults that have not struck. */
  listUnusedFaults(): readonly string[];
  /** Returns what proxroll has stored, logged and sent so far. */
  readRecords(): Views;
  readBundle(): Promise<string>;
}

/** Fails the commands of certificates, or the start of a hook, in a way that quotes the command line. */
function createFailingCommands(failure: Failure, executed: Set<string>): ShellHooks {
  return {
    before: ({ commands: [command] }) => {
      const [program] = /\/srv\/(sign|reload|test|zqbefore)/.exec(command?.argv.join(' ') ?? '') ?? [];
      if (program === undefined || !privateMarkerPattern.test(command?.argv.join() ?? '')) return undefined;
      executed.add(program);
      const text = `cannot use ${command?.argv.slice(-4).join(' ')}`;
      if (program === '/srv/zqbefore' && failure === 'exit') return undefined;
      return failure === 'exit'
        ? { do: 'answer', answers: [{ exitCode: 1, stdout: text, stderr: text }] }
        : { do: 'fail', kind: 'no-answer', detail: text };
    },
  };
}

function createSecretSources(): SecretSourceReader {
  const findSecret = (source: string): string => {
    if (source.includes('zqmanagerpassword')) return simulatedProxyManagerAccount.password;
    return source.includes('zqunifikey') ? simulatedUnifiKey : 'https://chat.example/madeUpValue0123';
  };
  return {
    env: (name) => findSecret(name),
    credentialsFolder: undefined,
    read: (file) => Promise.resolve({ text: file.endsWith('ca') ? '-----BEGIN CERTIFICATE-----' : findSecret(file), mode: 0o600 }),
    run: (argv) =>
      argv[0]?.includes('discord') === true
        ? Promise.reject(new Error(`cannot use ${argv.join(' ')}`))
        : Promise.resolve(findSecret(argv[0] ?? '')),
  };
}

/** Adds the hooks' programs, and makes them and the update commands print their arguments. */
function buildWorld(config: object, parts: readonly ScenarioPart[]): WorldSpec {
  const strings = listConfigStrings(config);
  const listArguments = (place: string) => listPrivateMarkers(strings.get(place) ?? assert.fail(place));
  // The padding moves a marker to where a long line is cut.
  const echo = (place: string) => listArguments(place).flatMap((marker) => [`got ${marker}`, `${'.'.repeat(140)} ${marker}`]);
  const script = (place: string, exitCode: number) => `#!/bin/sh\necho got ${listArguments(place).join(' ')}\nexit ${exitCode}`;
  const world = parts.reduce<WorldSpec>((base, part) => applyWorldOverrides(base, z.strictObject(worldSchemaShape).parse(part)), {
    nodes: {},
  });
  const files = {
    '/srv/zqhook': script('hooks.*.after', 22),
    '/srv/zqbefore': script('hooks.*.before', 0),
    '/etc/root.crt': '-----BEGIN CERTIFICATE-----\n',
  };
  const addEcho = ({ updateCommand = {}, ...system }: OsSpec = {}, place: string, exitCode: number) => ({
    ...system,
    updateCommand: { ...updateCommand, exitCode, prints: [...(updateCommand.prints ?? []), ...echo(place)] },
  });
  return applyWorldOverrides(world, {
    nodes: Object.fromEntries(Object.entries(world.nodes).map(([name, node]) => [name, { files: { ...node.files, ...files } }])),
    guests: { 110: { inside: addEcho(world.guests?.[110]?.inside, 'guests.patch.*.update', 1) } },
    machines: { '192.0.2.5': addEcho(world.machines?.['192.0.2.5'], 'machines.*(pbs|omv|linux).update', 0) },
  });
}

/** Injects each fault at its trigger. Only faults of the cluster and of single calls are possible. */
function scheduleFaults(program: SimulatedProgram, faults: readonly ScenarioPart[], calls: CallFaultInjector): ActionScheduler {
  const scheduler = new ActionScheduler(faults.map((fault) => ({ ...scenarioActionSchema.parse(fault), nth: 1 })));
  const context: FaultContext = {
    world: program.world,
    calls,
    get agent() {
      return assert.fail('a fault needs the agent');
    },
    person: () => assert.fail('a fault needs an operator'),
    hasUnfinishedRun: () => true,
  };
  const inject = (actions: readonly ScenarioAction[]): void => {
    for (const { when, fault } of actions) program.world.timers.after(when.afterMs, () => injectFault(context, fault));
  };
  program.onRunEvent = (event) => inject(scheduler.onRunEvent(event));
  program.world.log.listen(({ event }) => inject(scheduler.onWorldEvent(event)));
  inject(scheduler.atStart());
  return scheduler;
}

export async function createMarkedSite({
  variant,
  failure,
  choices,
  ownNode = 'pve1',
  overrides = {},
  faults = [],
}: MarkedSiteOptions): Promise<MarkedSite> {
  const config = buildPrivateConfig(variant, failure, choices);
  const scenario = fillPrivateMarkers({ parts: [workingCluster, overrides], faults }, choices);
  const letters: unknown[] = [];
  const executed = new Set<string>();
  const calls = new CallFaultInjector();
  const refuse = ({ url }: HttpRequest) => ({ status: 403, headers: {}, body: `no access to ${url}` });
  const program = await SimulatedProgram.make({
    world: buildWorld(config, scenario.parts),
    ownNode,
    config: JSON.stringify(config),
    places: createSecretSources(),
    services: Object.fromEntries(['ntfyhost', 'gotifyhost', 'bot', 'webhookhost'].map((name) => [`https://zq${name}.example`, refuse])),
    mail: { send: (letter) => Promise.resolve(void letters.push(letter)), probe: () => Promise.resolve() },
    hooks: [{ after: () => void hostFiles.sample() }, createFailingCommands(failure, executed), calls],
    debug: true,
  });
  assert.deepEqual(
    program.problems.filter((problem) => !JSON.stringify(problem).includes('discord')),
    [],
  );
  for (const [path, text] of Object.entries(program.world.spec.stateFiles ?? {})) program.disk.files.set(path, text);
  const hostFiles = recordHostFiles(program.world);
  const scheduler = scheduleFaults(program, scenario.faults, calls);
  return {
    program,
    executed,
    listUnusedFaults: () => [...scheduler.unfired, ...calls.untriggered],
    readRecords: () => ({
      ...Object.fromEntries(program.disk.files),
      ...hostFiles.read(),
      log: program.log,
      messages: JSON.stringify([letters, program.http.sent.map(({ request }) => request.body)]),
      metrics: JSON.stringify(program.metricsTexts),
      'service status': program.status.join(),
    }),
    readBundle: async () => {
      assert.equal((await program.calls(['bundle', '-o', 'bundle.tgz'])).exit, 0);
      return gunzipSync(program.written.get('bundle.tgz') ?? '').toString();
    },
  };
}
