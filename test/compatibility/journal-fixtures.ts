/**
 * `test/journals/<release>/<name>.{yaml,jsonl}` holds the journals that releases wrote, each with its scenario. To resume one, the current
 * code plays the scenario until the run's last process starts, and that process finds the old journal instead of the new one. The simulated
 * cluster then matches the old journal, including its running units and migrations.
 */
import { readFileSync, readdirSync } from 'node:fs';
import { join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parse, stringify } from 'yaml';
import { convertConfigValue } from '../../src/upgrade/config-text.ts';
import type { Ports } from '../../src/ports/ports.ts';
import { isRunOver, type RunState } from '../../src/engine/journal/run-state.ts';
import { getJournalPath, parseJournal } from '../../src/engine/journal/journal.ts';
import { lrmDropInPath } from '../../src/model/cluster/ha-lrm.ts';
import type { FaultContext } from '../../sim/faults/fault.ts';
import { runScenario, type AgentMain, type ScenarioResult } from '../../sim/scenario/runner.ts';
import { parseScenario, type Scenario } from '../../sim/scenario/scenario.ts';
import { runProxrollAgent } from '../sim/scenario-agent.ts';
import { keepOldSnapshotDefaults } from './old-defaults.ts';

const root = fileURLToPath(new URL('../..', import.meta.url));
export const journalsFolder = join(root, 'test', 'journals');

/**
 * Each release records journals of these golden scenarios. They cover finished runs, pauses, kills, power cuts, reboots of the local node
 * and machines of every stage.
 */
export const journalScenarioNames: readonly string[] = [
  'a-schedule-falls-due-while-its-node-reboots',
  'backup-server-loses-power-in-its-upgrade',
  'backup-server-nas-and-host-are-patched',
  'ceph-alone-is-new',
  'certificates-are-renewed',
  'drain-and-undrain-with-ha-and-ceph',
  'drained-own-node-is-off-for-days',
  'every-node-reboots',
  'every-node-reboots-pve8',
  'failed-backups-do-not-stop-other-guests',
  'five-nodes-with-containers-and-ha',
  'exporters-are-installed-and-seen',
  'guest-is-moved-back-by-hand-while-paused',
  'guest-whose-containers-stay-stopped-goes-back',
  'guests-are-patched-after-the-nodes',
  'guests-that-fail-stop-nobody-else',
  'ha-service-fails-during-the-drain',
  'ha-service-update-is-paused-after-the-ha-guests-left',
  'ha-storage-server-is-forced-off-on-the-last-node',
  'ha-vm-is-rolled-back',
  'hook-asks-to-wait-and-fails-after-the-node',
  'killed-before-a-device-gets-its-order',
  'killed-during-a-migration',
  'killed-during-a-quick-boot',
  'killed-during-a-soft-reboot',
  'killed-during-an-upgrade',
  'killed-in-the-middle-of-a-line',
  'killed-while-a-certificate-is-put-in-place',
  'killed-while-a-container-restarts',
  'killed-while-a-guest-is-patched',
  'killed-while-a-nas-is-patched',
  'killed-while-a-node-reboots',
  'killed-while-an-exporter-is-installed',
  'killed-while-guests-return',
  'killed-while-ha-gets-into-maintenance',
  'killed-while-packages-are-fetched',
  'killed-with-ceph-protected',
  'lone-node-with-shutdown-policy',
  'node-hangs-after-its-boot',
  'node-loses-power-as-a-backup-begins',
  'node-returns-after-the-pause',
  'node-returns-without-a-storage',
  'network-devices-get-their-firmware',
  'nothing-pending',
  'operator-edits-the-config',
  'operator-gives-a-run-up-whose-node-is-away',
  'operator-gives-the-run-up',
  'operator-pauses-and-resumes',
  'operator-stops-the-run',
  'operator-stops-the-service',
  'own-node-is-killed-twice-on-its-way',
  'own-node-is-power-cut-during-its-reboot',
  'own-node-loses-power-during-its-drain',
  'own-node-loses-power-during-its-upgrade',
  'own-node-returns-after-the-guard-spoke',
  'own-reboot-comes-last',
  'paused-between-the-upgrade-and-the-restart-of-a-guest',
  'paused-for-hours-in-the-turn-of-a-node-with-patched-guests',
  'postinst-fails',
  'power-cut-during-the-upgrade',
  'proxlb-is-stopped-for-the-run',
  'quorum-does-not-come-back-before-the-run',
  'repository-cannot-be-reached',
  'rollback-is-paused-during-its-handover',
  'root-runs-full-before-its-turn',
  'run-is-taken-up-after-a-machine-while-a-node-is-down',
  'silences-survive-crashes',
  'two-nodes-with-qdevice',
  'undrain-shows-differences-for-acceptance',
  'timer-gives-up-a-drain',
  'timer-postpones-a-run-without-repositories',
  'timer-patches-guests-after-a-node-has-died',
  'ha-container-restarts-for-its-fix',
  'service-keeps-crashing-after-its-update',
  'services-cannot-be-read-before-an-update',
  'guests-take-turns-on-a-tight-pool',
  'interrupted-upgrade-keeps-its-baseline',
  'killed-while-start-at-boot-is-off',
  'server-answers-wrongly-after-its-update',
  'thin-pool-fills-during-an-update',
  'thin-pool-fills-in-a-rollback',
];

export interface JournalFixture {
  /** For example, `0.1.0/killed-during-a-migration`. */
  readonly title: string;
  readonly scenario: Scenario;
  /** The scenario's source text, which identifies the same scenario across releases. */
  readonly yaml: string;
  readonly text: string;
  readonly run: string;
  readonly state: RunState;
}

/** @throws JournalDamagedError if the current code can no longer replay one of the journals. */
export function readJournalFixtures(): readonly JournalFixture[] {
  return readdirSync(journalsFolder)
    .sort()
    .flatMap((release) =>
      readdirSync(join(journalsFolder, release))
        .filter((file) => file.endsWith('.jsonl'))
        .sort()
        .map((file) => readFixture(release, file.replace(/\.jsonl$/, ''))),
    );
}

/** When these journals were written, the simulator stopped the containers at any upgrade of `containerd.io`. */
export function restoreOldSimulation(yaml: string): string {
  return yaml.replace('name: containerd.io,', '$& stops-containers: true,');
}

/** A scenario may replace the configuration in mid-run. */
function convertEditedConfigs(yaml: string): string {
  const { do: actions, ...rest } = parse(yaml) as { readonly do?: readonly { readonly config?: unknown }[] };
  if (actions?.some(({ config }) => config !== undefined) !== true) return yaml;
  return stringify({ ...rest, do: actions.map((action) => ({ ...action, config: action.config && convertConfigValue(action.config) })) });
}

function readFixture(release: string, name: string): JournalFixture {
  const path = join(journalsFolder, release, name);
  const text = readFileSync(`${path}.jsonl`, 'utf8');
  const { run } = (JSON.parse(text.slice(0, text.indexOf('\n'))) as { event: { run: string } }).event;
  const yaml = readFileSync(`${path}.yaml`, 'utf8');
  const written = parseScenario(convertEditedConfigs(restoreOldSimulation(yaml)), relative(root, `${path}.yaml`), convertConfigValue);
  const scenario = { ...written, config: keepOldSnapshotDefaults(written.config) };
  return { title: `${release}/${name}`, scenario, yaml, text, run, state: parseJournal(run, text).state };
}

export interface PlayedScenario {
  readonly rehearsal: ScenarioResult;
  /** The journal that the run's last process found on disk. If no process found an unfinished run, this is the final journal. */
  readonly found: { readonly run: string; readonly text: string } | undefined;
  readonly lives: number;
  readonly journals: ReadonlyMap<string, string>;
}

/**
 * Runs a scenario and collects its journals.
 * @param swap Replaces the journal just before process number `life` starts (counted from 1).
 */
export async function playScenario(
  scenario: Scenario,
  swap?: { readonly life: number; readonly run: string; readonly text: string },
): Promise<PlayedScenario> {
  let faultContext: FaultContext | undefined;
  let lives = 0;
  let found: PlayedScenario['found'];
  const files = () => faultContext?.agent.disk.files ?? new Map<string, string>();
  const rehearsal = await runScenario(
    scenario,
    (ports, life) => {
      lives += 1;
      if (swap?.life === lives) {
        if (!files().has(getJournalPath(swap.run))) throw new Error(`there is no run ${swap.run} to put the old journal in the place of`);
        files().set(getJournalPath(swap.run), swap.text);
        // This is what `proxroll cancel` leaves for the service. An interrupted run needs no person.
        const { isCancelOnly, phase } = parseJournal(swap.run, swap.text).state;
        if (isCancelOnly === true && phase === 'paused') files().set('control', 'cancel\nroot\n');
      }
      found = findUnfinishedJournal(files()) ?? found;
      if (swap === undefined) return runProxrollAgent(ports, life);
      const { state } = parseJournal(swap.run, swap.text);
      const config = lives < swap.life ? withHaDrain(withSplitTurns(life.config, state), state, scenario) : life.config;
      const predatesLrmBlock = lives < swap.life && !swap.text.includes('"lrm-blocked"');
      const listener = predatesLrmBlock ? withoutLrmBlock(life.onEvent, faultContext) : life.onEvent;
      // A drain of the HA guests keeps no account of the others.
      const onEvent: EventListener = (event, line) => {
        if (!(event.type === 'change.made' && event.change.kind === 'guest-left' && hasHaDrain(state))) listener(event, line);
      };
      return runProxrollAgent(withRunId(ports, swap.run), { ...life, config, onEvent });
    },
    {
      hooks: [
        (context) => {
          faultContext = context;
          return {};
        },
      ],
    },
  );
  const journals = findJournals(files());
  const [run, text] = [...journals][0] ?? [];
  if (found === undefined && run !== undefined && text !== undefined) found = { run, text };
  return { rehearsal, found, lives, journals };
}

/** Starts proxroll with this journal on disk, on a cluster without pending updates. */
export async function startWithJournal(
  run: string,
  text: string,
): Promise<{ readonly rehearsal: ScenarioResult; readonly files: ReadonlyMap<string, string> }> {
  const scenario = parseScenario(
    'intent: Nothing must be done\nworld: three-nodes\ndue: []\nexpect: { run: finished }',
    'nothing-due.yaml',
  );
  let disk: ReadonlyMap<string, string> = new Map();
  const rehearsal = await runScenario(scenario, runProxrollAgent, {
    hooks: [
      ({ agent }) => {
        agent.disk.files.set(getJournalPath(run), text);
        disk = agent.disk.files;
        return {};
      },
    ],
  });
  return { rehearsal, files: disk };
}

/**
 * Releases up to 0.3.0 upgraded guests with `snapshot: true` before the nodes. Today that takes `snapshot: keep`, so the processes that
 * stand in for the old release get that setting.
 */
function withSplitTurns(config: Scenario['config'], { plan }: RunState): Scenario['config'] {
  const early = (plan?.machines ?? []).flatMap(({ beforeNodes, steps }) => (beforeNodes === true ? [`${steps[0]?.guest?.vmid}`] : []));
  if (early.length === 0) return config;
  const guests = config['guests'] as { readonly patch: Readonly<Record<string, string | { readonly snapshot?: unknown }>> };
  const patch = Object.entries(guests.patch).map(([vmid, guest]) => {
    const isSplit = early.includes(vmid) && typeof guest === 'object' && guest.snapshot === true;
    return [vmid, isSplit ? { ...guest, snapshot: 'keep' } : guest] as const;
  });
  return { ...config, guests: { ...guests, patch: Object.fromEntries(patch) } };
}

export function hasHaDrain({ steps }: RunState): boolean {
  return [...steps.values()].some(({ step }) => step.kind === 'drain' && step.onlyHa === true);
}

/** Release 0.6.0 drained the HA guests for an update of the HA services. These settings make the processes that stand in for it do that. */
function withHaDrain(config: Scenario['config'], state: RunState, { world }: Scenario): Scenario['config'] {
  if (!hasHaDrain(state)) return config;
  const staying = Object.entries(world.guests ?? {}).flatMap(([vmid, { ha }]) => (ha === undefined ? [[vmid, 'leave'] as const] : []));
  return { ...config, drain: 'always', guests: { policy: Object.fromEntries(staying) } };
}

type EventListener = Parameters<AgentMain>[1]['onEvent'];

/** Releases up to 0.4.0 did not block a drained node's LRM, so the processes that stand in for them leave no trace of that. */
function withoutLrmBlock(onEvent: EventListener, context: FaultContext | undefined): EventListener {
  return (event, text) => {
    for (const node of context?.world.nodes ?? []) node.files.delete(lrmDropInPath);
    if (!('change' in event && event.change.kind === 'lrm-blocked')) onEvent(event, text);
  };
}

/** The names of units on the nodes contain the run ID, so the new run must get the same ID as the old one. */
function withRunId(ports: Ports, run: string): Ports {
  const { random } = ports;
  return { ...ports, random: { ...random, hex: () => run.slice(run.lastIndexOf('-') + 1) } };
}

function findJournals(files: ReadonlyMap<string, string>): ReadonlyMap<string, string> {
  return new Map(
    [...files].flatMap(([path, text]): [string, string][] => {
      const [, run] = /^runs\/([^/]+)\/journal\.jsonl$/.exec(path) ?? [];
      return run === undefined ? [] : [[run, text]];
    }),
  );
}

function findUnfinishedJournal(files: ReadonlyMap<string, string>): PlayedScenario['found'] {
  for (const [run, text] of findJournals(files)) if (text.includes('\n') && !isRunOver(parseJournal(run, text).state)) return { run, text };
  return undefined;
}
