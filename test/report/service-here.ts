/**
 * Stands in for the service: a separate process that writes a run into a state folder on disk, next to earlier runs. The
 * cluster is the simulator's, its clock goes faster than ours. At the first reboot its time stands still until there is a file `go-on`, so that
 * follower misses nothing on a busy machine. Run by `follow.test.ts`.
 */
import { cpSync, existsSync, mkdirSync, renameSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { setTimeout as passes } from 'node:timers/promises';
import { createFileStateStore } from '../../src/adapters/files/file-store.ts';
import { configSchema } from '../../src/config/schema.ts';
import { startOrResumeRun } from '../../src/engine/start-and-resume/start-or-resume.ts';
import { SimAgent } from '../../sim/runtime/agent.ts';
import { SeededRandom } from '../../sim/runtime/random.ts';
import { SimDisk } from '../../sim/runtime/store.ts';
import { VirtualClock } from '../../sim/runtime/virtual-clock.ts';
import { World } from '../../sim/world/world.ts';
import { fiveNodeWorld } from '../../sim/world/presets.ts';
import { patchRunStages } from '../../src/stages/index.ts';

// Unlike the real service, this process shares a terminal with the follower, so it has to ignore ^C.
process.on('SIGINT', () => undefined);

const [folder = '', speed = '60', earlier = ''] = process.argv.slice(2);
const config = configSchema.parse({ guests: { policy: { '111': 'shutdown' } } });
/** Nothing is due on it, so its process lives through the whole run. */
const ownNode = 'pve5';
const startMs = Date.UTC(2026, 2, 1, 4);
const weekMs = 7 * 86_400_000;

/** @returns the files that a run leaves */
async function run(seed: number, atMs: number, pace?: number): Promise<ReadonlyMap<string, string>> {
  const clock = new VirtualClock({ startMs: atMs, ...(pace === undefined ? {} : { pace }) });
  const world = new World(fiveNodeWorld, clock, new SeededRandom(seed));
  const disk = new SimDisk(clock);
  let reboots = (): void => undefined;
  const firstReboot = new Promise<void>((resolve) => (reboots = resolve));
  const agent = new SimAgent({
    world,
    clock,
    ownNode,
    disk,
    main: ({ store, ...ports }) =>
      startOrResumeRun(
        {
          ports: {
            ...ports,
            store: pace === undefined ? store : createFileStateStore(folder, (name) => process.stderr.write(`lost ${name}\n`)),
          },
          config,
          version: '0.1.0',
          stages: patchRunStages,
        },
        {
          only: [],
          trigger: { kind: 'operator' },
          stop: new AbortController().signal,
          onFindings: () => undefined,
          onEvent: ({ event }) => void (event.type === 'step.started' && event.step.endsWith('/reboot') && reboots()),
        },
      ),
  });
  // Real writes take real time: while one goes on, the world must not be taken for one in which nothing can happen.
  const everySecond = (): void => void clock.after(1000, everySecond);
  everySecond();
  agent.start();
  if (pace !== undefined) {
    await clock.drive(Promise.race([firstReboot, agent.done]));
    await standStill(clock.now());
  }
  const outcome = await clock.drive(agent.done, 12 * 3_600_000);
  if (outcome.kind !== 'finished') throw new Error(`the run ended ${outcome.kind}`);
  return disk.files;
}

/** The current simulated time is written to `stands-at` so that the follower can display it. */
async function standStill(nowMs: number): Promise<void> {
  writeFileSync(join(folder, 'stands-at.new'), String(nowMs));
  renameSync(join(folder, 'stands-at.new'), join(folder, 'stands-at'));
  while (!existsSync(join(folder, 'go-on'))) await passes(50);
}

// Every service that is started finds the same ones; to make them takes longer than all the rest.
if (!existsSync(earlier)) {
  const half = `${earlier}.new`;
  for (let week = 1; week <= 5; week++)
    for (const [path, text] of await run(10 + week, startMs - week * weekMs)) {
      // Each run has a fresh cluster, whose nodes would seem to have gone back from the recorded kernels.
      if (!path.startsWith('runs/')) continue;
      mkdirSync(dirname(join(half, path)), { recursive: true });
      writeFileSync(join(half, path), text);
    }
  renameSync(half, earlier);
}
cpSync(earlier, folder, { recursive: true });
writeFileSync(join(folder, 'pid'), `${process.pid} ${Date.now()}`);
await run(1, startMs, Number(speed));
