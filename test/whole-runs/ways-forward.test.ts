/** Checks that no blocker or pause is a dead end. Settings and commands are applied through the real command line, on a simulated cluster. */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { test } from 'node:test';
import { parse, parseDocument, stringify } from 'yaml';
import { injectFault, type FaultContext } from '../../sim/faults/fault.ts';
import { CallFaultInjector } from '../../sim/runtime/call-faults.ts';
import { ActionScheduler } from '../../sim/scenario/action-scheduler.ts';
import { parseScenario, type Scenario, type ScenarioAction } from '../../sim/scenario/scenario.ts';
import { getProblemExplanationsByCode } from '../../src/cli/commands/explain.ts';
import { sendControlRequest } from '../../src/engine/requests/control-requests.ts';
import type { RunEvent } from '../../src/model/run/event.ts';
import { SimulatedProgram } from '../cli/simulated-program.ts';
import { waysForward, type AppliedAdvice } from './ways-forward.ts';

const scenarios = new URL('../scenarios/', import.meta.url);
const readScenarioFile = (name: string, file: string) => readFileSync(new URL(`${name}/${file}`, scenarios), 'utf8');

function loadScenario(source: AppliedAdvice['scenario']): Scenario {
  if (typeof source === 'string') return parseScenario(readScenarioFile(source, 'scenario.yaml'), source);
  const base = { intent: 'The run must proceed', world: 'three-nodes', due: ['pve2'], expect: { run: 'finished' } };
  return parseScenario(stringify({ ...base, ...source }, { aliasDuplicateObjects: false }), 'the table');
}

function readJournal({ disk }: SimulatedProgram): readonly RunEvent[] {
  const lines = [...disk.files].flatMap(([path, text]) => (path.endsWith('journal.jsonl') ? text.split('\n').slice(0, -1) : []));
  return lines.map((line) => (JSON.parse(line) as { event: RunEvent }).event);
}

/** Builds the program with the scenario's faults. What the scenario does after a pause is left out, because the test does that itself. */
async function createProgram(scenario: Scenario): Promise<SimulatedProgram> {
  const actions = new ActionScheduler(scenario.do.filter(({ when }) => !when.text.includes('run paused')));
  const calls = new CallFaultInjector();
  const { world, ownNode, config } = scenario;
  const program = await SimulatedProgram.make({ world, ownNode, config: stringify(config), hooks: [calls] });
  const person = () => void sendControlRequest(program.disk.open(), 'pause');
  const context = { world: program.world, calls, person } as unknown as FaultContext;
  const fire = (due: readonly ScenarioAction[]) => {
    for (const { when, fault } of due)
      if (when.afterMs === 0) injectFault(context, fault);
      else program.world.timers.after(when.afterMs, () => injectFault(context, fault));
  };
  program.world.log.listen(({ event }) => fire(actions.onWorldEvent(event)));
  program.onRunEvent = (event) => fire(actions.onRunEvent(event));
  fire(actions.atStart());
  program.caller = 'anna';
  program.startedByTimer = scenario.trigger === 'timer';
  return program;
}

/** Returns everything that the command and the service have printed, without line wrapping. */
async function type(program: SimulatedProgram, argv: readonly string[]): Promise<string> {
  program.log = '';
  const isStart = argv[0] === 'run';
  if (isStart && program.startedByTimer) {
    await program.runs();
    return program.log;
  }
  const { out, err } = await program.calls(isStart || argv[0] === 'approve' ? [...argv, '--yes'] : argv);
  await program.ends();
  return `${out} ${err} ${program.log}`.replaceAll(/\s+/g, ' ');
}

function applySetting(program: SimulatedProgram, { setting, isOwnValue }: AppliedAdvice, printed: string): void {
  if (setting === undefined) return;
  const [key = '', value = ''] = setting.split(': ');
  for (const word of isOwnValue ? [key] : [key, value.replace(/^\[(.*)\]$/, '$1')])
    assert.ok(printed.includes(word), `${word} was not printed: ${printed}`);
  const document = parseDocument(program.config);
  if (document.hasIn(key.split('.'))) {
    document.setIn(key.split('.'), parse(value));
    program.config = String(document);
  } else program.config = `${program.config.replace(/^\{\}\n$/, '')}${setting}\n`;
}

/** Turns printed advice, such as `proxroll resume --now` or `--now to proxroll run`, into arguments. */
function findCommand(pattern: RegExp, printed: string): readonly string[] {
  const [text] = pattern.exec(printed) ?? assert.fail(`${pattern.source} was not printed: ${printed}`);
  const [options = '', command = ''] = text.split(/(?: to )?proxroll /);
  return `${command} ${options}`.trim().split(' ');
}

async function followAdvice(code: string, advice: AppliedAdvice): Promise<void> {
  const program = await createProgram(loadScenario(advice.scenario));
  const printed = await type(program, ['run']);
  assert.ok(printed.includes(`[${code}]`), `the problem did not occur: ${printed}`);
  const last = readJournal(program)
    .filter(({ type: name }) => name.startsWith('run.'))
    .at(-1);
  assert.notEqual(last?.type, 'run.finished');

  applySetting(program, advice, printed);
  const offered = [...new Set([...printed.matchAll(/--accept ([\w.@+/-]*\w)/g)].map(([, id = '']) => id))];
  if (advice.accept !== undefined) assert.deepEqual(offered, advice.accept);
  const retry = [last?.type === 'run.paused' ? 'resume' : 'run', ...(advice.accept ?? []).flatMap((id) => ['--accept', id])];
  const commands = (advice.commands ?? []).map((pattern) => findCommand(pattern, printed));
  let afterwards = '';
  for (const argv of commands.some(([name]) => name === retry[0]) ? commands : [...commands, retry]) afterwards = await type(program, argv);

  const journal = readJournal(program);
  const end = journal.at(-1);
  assert.ok(end?.type === 'run.finished' && end.patched.length > 0, `the run did not patch a node and finish: ${afterwards}`);
  const accepted = journal.flatMap((event) => ('accepted' in event ? (event.accepted ?? []) : []));
  assert.deepEqual(
    accepted.map(({ id, by }) => `${id} by ${by}`),
    (advice.accept ?? []).map((id) => `${id} by anna`),
  );
}

const explanations = getProblemExplanationsByCode();
const goldenLogs = readdirSync(scenarios)
  .map((name) => readScenarioFile(name, 'expected.log'))
  .join('');
const blockingCodes = new Set([...goldenLogs.matchAll(/ (?:blocker|unknown): .*? \[([a-z-]+)\]/g)].map(([, code]) => code));

for (const [code, way] of Object.entries(waysForward)) {
  if (way === 'never blocks') test(`${code} blocks no scenario`, () => assert.ok(!blockingCodes.has(code)));
  else if ('repair' in way)
    test(`${code} explains its repair`, () => assert.ok(explanations.get(code)?.fix.toString().includes(way.repair)));
  else
    for (const advice of way) {
      const remedy = advice.setting ?? advice.accept?.map((id) => `--accept ${id}`).join(' ') ?? advice.commands?.[0]?.source;
      test(`${code} is resolved by ${remedy}`, () => followAdvice(code, advice));
    }
}
