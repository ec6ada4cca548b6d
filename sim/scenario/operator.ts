/** The person who is told why a run paused, and does what the pause asks for before resuming it. */
import type { FaultContext } from '../faults/fault.ts';
import { operatorFaults } from '../faults/operator.ts';
import type { SimGuest } from '../guests/guest.ts';
import { getNewestKernel } from '../hosts/node.ts';
import type { ScenarioEnding } from './runner-types.ts';
import type { World } from '../world/world.ts';

/** proxroll's configuration, as its file says it. */
type RawConfig = Readonly<Record<string, unknown>>;

/** Somebody who remembers what they have written into the configuration. @param config as it is at first */
export function createSimOperator(config: RawConfig): (scene: FaultContext, ending: ScenarioEnding) => void {
  let written = config;
  return (scene, ending) => {
    const edit = 'code' in ending && ending.code !== undefined ? configEditsByPauseCode[ending.code] : undefined;
    if (edit !== undefined) scene.person({ kind: 'edits-config', config: (written = { ...written, ...edit }) });
    followPauseAdvice(scene, ending);
  };
}

/** Where a pause asks for another setting. */
const configEditsByPauseCode: Readonly<Record<string, RawConfig>> = {
  // They have looked at it, and it is harmless.
  'rejoin.kernel-error': { kernel_errors: 'warn' },
  'trial.failed': { new_kernel: 'boot' },
};

/** What sweeps and seeds can bring about: a full disk, a dpkg that was cut short, guests that were lost on their way. */
function followPauseAdvice(scene: FaultContext, ending: ScenarioEnding): void {
  const { world, agent } = scene;
  const code = 'code' in ending ? ending.code : undefined;
  agent.disk.freeBytes = Number.POSITIVE_INFINITY;
  for (const { apt, alive } of world.nodes) {
    if (!alive || apt.audit === '' || apt.failing.size > 0) continue;
    // `dpkg --configure -a`, and what was being unpacked when the power went is installed anew.
    apt.mend();
  }
  // `ha-manager set SID --state disabled`, then `started`: what the manager has given up, whether or not it still runs.
  const givenUp =
    ending.kind === 'blocked' ||
    (code !== undefined && /^(maintenance\.deadline|rejoin\.deadline|check\.blocked|drain\.refused)$/.test(code));
  if (givenUp) for (const { sid } of world.ha.services.all) world.ha.services.clearError(sid);
  if (code === 'reboot.old-kernel') bootNewestKernel(world);
  // `pvesr run --id`: no replication runs by itself in these worlds.
  if (code === 'check.blocked' || code === 'drain.no-target' || ending.kind === 'blocked')
    for (const guest of world.guests.all)
      guest.replicas = new Map([...guest.replicas].map(([node, replica]) => [node, { ...replica, syncedAtMs: world.timers.now() }]));
  for (const guest of world.guests.all) {
    const node = world.node(guest.node);
    // A guest that ignores its shutdown is stopped by hand, when the pause asks for it.
    if (code === 'drain.refused' && (guest.shutdownMs === 'never' || guest.hangs) && guest.up && isNamedInEnding(guest, ending))
      operatorFaults.killsGuest(guest.vmid).inject(scene);
    // The HA manager cannot move a container that does not shut down: whoever looks at the node mends what keeps it.
    if (code === 'drain.deadline' && guest.kind === 'lxc' && world.ha.manages(guest) && guest.shutdownMs === 'never')
      guest.shutdownMs = undefined;
    // `qm unlock`: somebody's migration was cut off, and the guest runs on.
    if (guest.up && guest.lock === 'migrate' && !hasRunningTask(guest, world)) guest.lock = undefined;
    if (!isLost(guest, code, isNamedInEnding(guest, ending)) || guest.up || !node.alive) continue;
    // `qm unlock`, `qm start`, `pct start`: what a power cut left behind in mid-migration.
    guest.lock = undefined;
    if (!world.ha.manages(guest)) void world.guests.start(guest, node);
    else {
      world.ha.services.clearError(guest.sid);
      world.ha.kick();
    }
  }
}

/** The newest kernel is chosen from the menu of the node that was to boot it, unless it hangs there. */
function bootNewestKernel(world: World): void {
  const asked = world.log.entries.filter(({ event }) => event.type === 'node.asked-to-reboot').at(-1)?.subject;
  const behind = world.nodes.filter((node) => node.alive && node.runningKernel !== getNewestKernel(node));
  // A node that lost its power before the order reached it was never asked.
  const node =
    behind.find(({ name }) => name === asked) ??
    behind.find(({ defaultKernel, runningKernel }) => defaultKernel === runningKernel) ??
    behind[0];
  if (node === undefined) return;
  const newest = getNewestKernel(node);
  if (node.badKernels.has(newest) || node.spec.pinnedKernel !== undefined) return;
  world.boot.cutPower(node, 'power', false);
  node.nextBoot = { ...node.nextBoot, oldKernel: false, fromMenu: newest };
  world.nodeCameUp(node.name);
}

function isNamedInEnding({ title }: SimGuest, ending: ScenarioEnding): boolean {
  return 'what' in ending && ending.what?.includes(`${title} (`) === true;
}

function hasRunningTask({ vmid }: SimGuest, { tasks }: World): boolean {
  return tasks.all.some(({ id, status }) => id === String(vmid) && status === undefined);
}

/** What a pause may name as not running. @param isToldOf its own name stands there: they start it even where they had stopped it themselves */
function isLost(guest: SimGuest, code: string | undefined, isToldOf: boolean): boolean {
  const why = guest.interruptions.at(-1)?.why ?? '';
  if (guest.lock === 'migrate' || why === 'restart migration') return true;
  const named = code === 'guest.lost' || (code === 'rejoin.deadline' && /lost power|rebooted|went down/.test(why));
  // A guest that starts with its node has run since, though it did not when the world began.
  return named && (guest.meantToRun || guest.onBoot) && guest.lock === undefined && (isToldOf || !/by hand/.test(why));
}
