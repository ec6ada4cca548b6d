/** Restarts a device, or installs its firmware. The controller accepts every order; only the start time that the device reports is a proof. */
import { deviceHost, startOf, withLogin, restartDevice } from '../over-ssh.ts';
import { orderFirmware, orderRestart } from '../tools/unifi-site.ts';
import { ServiceFailed } from '../../../clients/web-service.ts';
import { below, isSameVersion, type NetworkDevice } from '../../../model/network-device.ts';
import { Pause } from '../../../model/pause.ts';
import { unknown } from '../../../model/reading.ts';
import type { StageStep } from '../../../model/step.ts';
import type { Host } from '../../../ports/shell.ts';
import { StopAsked } from '../../../run/control.ts';
import { tooLate, type Context, type StageHandler } from '../../../run/context.ts';
import { isPassing, Unseen } from '../../../run/errors-that-pass.ts';
import { limitsOf } from '../../../run/step-limits.ts';
import { demandHarmless, readNetworkDependency } from './before-restart.ts';
import { deviceNow, orLater, orPause } from './on-device.ts';
import { inThisProcess } from '../../../run/this-process.ts';

/** A device that still reports its old start after this time has ignored the order. By the controller's clock. */
const quietS = { restart: 180, firmware: 900 } as const;
/** For some devices the start is computed from their uptime, to a few seconds. */
const unsureS = 30;
const pollMs = 10_000;

interface Before {
  readonly startedAtS: number;
  /** MACs of devices behind it that were up. */
  readonly below: readonly string[];
}

interface Orders {
  /** Steps that this process has begun: an earlier process cannot have sent their order. */
  readonly begun: Set<string>;
  /** When the device last reported before the accepted order. */
  readonly accepted: Map<string, number>;
  /** Steps whose device was restarted over ssh: never twice. */
  readonly overSsh: Set<string>;
}

const ordersIn = inThisProcess((): Orders => ({ begun: new Set(), accepted: new Map(), overSsh: new Set() }));

export const restart: StageHandler = {
  about: {
    mayTake: ['reboot'],
    attempts: 'other',
    silent: true,
    awaited: 'the device to report its restart',
    usuallyS: 150,
    work: 'reboots',
  },
  pollMs,
  remember: async (step, context) => {
    const { device, devices } = await orPause(step, deviceNow(step, context));
    const said = device.condition.is === 'up' ? device.startedAtS : undefined;
    const startedAtS = step.device?.isAway === true ? (await enter(step, device, context)).startedAtS : said;
    if (startedAtS === undefined) throw new Unseen('it does not say since when it runs');
    const up = new Set(devices.filter(({ condition }) => condition.is === 'up').map(({ mac }) => mac));
    ordersIn(context).begun.add(step.id);
    return { startedAtS, below: below(device.mac, devices).filter((mac) => up.has(mac)) };
  },
  dependencies: async (step, _remembered, context) => {
    // An earlier process may have sent the order already. `hasFollowed` finds that out, and asks the gate before another one is sent.
    const mayBeRestarting = step.device?.isAway !== true && !ordersIn(context).begun.has(step.id);
    return mayBeRestarting ? [] : [(await readNetworkDependency(step, context)).dependency];
  },
  run: async (step, remembered, context) => {
    const before = remembered as unknown as Before;
    const { begun, accepted } = ordersIn(context);
    // Its controller cannot reach it, or was not heeded.
    if (step.device?.isAway === true || accepted.has(step.id)) return overSsh(step, before, context);
    if (!begun.has(step.id)) {
      // An earlier process may have sent the order just before it ended.
      const { device } = await orPause(step, deviceNow(step, context));
      if (await hasFollowed(step, before, device.seenAtS ?? 0, context)) return;
      begun.add(step.id);
    }
    const { controller, device, id } = await orPause(step, deviceNow(step, context));
    if (isAnew(device, before)) return;
    if (id.version !== undefined && !isSameVersion(device.newer ?? '', id.version))
      throw new Pause('plan.moved', {
        what: `${step.node} would get another firmware than planned`,
        seen: `${device.newer ?? 'none'} instead of ${id.version}`,
        next: 'proxroll run, which makes a new plan',
      });
    // Sends all notifications first, because the network will be down.
    if (id.isWayOut === true) await context.site.told?.();
    const { seenAtS = 0 } = device;
    try {
      await orPause(step, id.version === undefined ? orderRestart(controller, device) : orderFirmware(controller, device));
    } catch (error) {
      if (!(error instanceof ServiceFailed) || error.kind !== 'lost') throw error;
      if (await hasFollowed(step, before, seenAtS, context)) return;
      throw new Unseen(`the order was lost (${error.message})`);
    }
    accepted.set(step.id, seenAtS);
  },
  satisfied: async (step, remembered, context) => {
    const before = remembered as unknown as Before;
    const first = await orLater(deviceNow(step, context));
    const { device, id } = first;
    if (!isAnew(device, before)) {
      const { accepted, overSsh: tried } = ordersIn(context);
      const orderedS = accepted.get(step.id);
      if (orderedS !== undefined && hasIgnored(device, orderedS, id.version)) {
        const isOpen = deviceHost(id.controller, device, context.site) !== undefined;
        // A device that writes its firmware must not be interrupted.
        if (isOpen && id.version === undefined && !tried.has(step.id))
          return { yes: false, seen: `${id.controller} accepted the order, and it was not followed; now over ssh`, again: true };
        throw new Pause('reboot.refused', {
          what: `${step.node} was told to ${id.version === undefined ? 'restart' : `install ${id.version}`} and did not`,
          seen: `${id.controller} accepted it, and the device still runs from before`,
          next: isOpen || id.version !== undefined ? 'switch it off and on' : withLogin(id.controller),
        });
      }
      return { yes: false, seen: device.condition.is === 'up' ? 'it still runs from before' : device.condition.what };
    }
    const missing = notYet(first, before);
    if (missing !== undefined) return { yes: false, seen: missing };
    // It has to report twice, because it may connect only for a moment.
    await context.site.ports.clock.sleep(device.everyS * 1000, context.stop);
    const again = await orLater(deviceNow(step, context));
    const still = notYet(again, before);
    if (still !== undefined || (again.device.seenAtS ?? 0) <= (device.seenAtS ?? 0))
      return { yes: false, seen: still ?? 'it was heard of once' };
    if (id.version !== undefined && !isSameVersion(again.device.version ?? '', id.version))
      throw new Pause('upgrade.incomplete', {
        what: `${step.node} has restarted without its new firmware`,
        seen: `it runs ${again.device.version ?? 'an unknown version'} instead of ${id.version}`,
        next: `see what ${id.controller} says about it`,
      });
    return { yes: true, ...(id.version === undefined ? {} : { detail: `with ${id.version}` }) };
  },
  late: tooLate('reboot.deadline', (node) => `${node} is not back from its restart`, 'check its lights and its cable'),
};

/** Looks first: it may have restarted since. */
async function overSsh(step: StageStep, before: Before, context: Context): Promise<void> {
  const { begun, accepted, overSsh: tried } = ordersIn(context);
  const { device, id } = await orPause(step, deviceNow(step, context));
  try {
    const { host, startedAtS } = await enter(step, device, context);
    if (tried.has(step.id) || startedAtS > before.startedAtS + unsureS) return;
    if (id.isWayOut === true) await context.site.told?.();
    tried.add(step.id);
    accepted.set(step.id, device.seenAtS ?? 0);
    await restartDevice({ shell: context.site.ports.shell, host });
  } catch (error) {
    // An earlier process may have told it to restart, and it is down now.
    if (!(error instanceof Pause) || begun.has(step.id)) throw error;
    tried.add(step.id);
  }
}

/** @throws Pause if ssh does not get in */
async function enter(
  step: StageStep,
  device: NetworkDevice,
  { site }: Context,
): Promise<{ readonly host: Host; readonly startedAtS: number }> {
  const host = deviceHost(step.device?.controller ?? '', device, site);
  const started = host === undefined ? unknown('its login cannot be read') : await startOf(host, site);
  if (host !== undefined && started.known) return { host, startedAtS: started.value };
  const seen = `it does not listen to ${step.device?.controller ?? 'its controller'}, and ssh does not get in: ${started.known ? '' : started.why}`;
  throw new Pause('reboot.refused', { what: `${step.node} was not restarted`, seen, next: 'switch it off and on' });
}

function isAnew({ startedAtS }: NetworkDevice, before: Before): boolean {
  return startedAtS !== undefined && startedAtS > before.startedAtS + unsureS;
}

function hasIgnored({ condition, seenAtS = 0 }: NetworkDevice, orderedS: number, version: string | undefined): boolean {
  return condition.is === 'up' && seenAtS >= orderedS + (version === undefined ? quietS.restart : quietS.firmware);
}

/** Also waits for the devices behind it. */
function notYet(
  { device, devices }: Pick<Awaited<ReturnType<typeof deviceNow>>, 'device' | 'devices'>,
  before: Before,
): string | undefined {
  if (device.condition.is !== 'up') return device.condition.what;
  if ((device.seenAtS ?? 0) < (device.startedAtS ?? 0)) return 'nothing was heard of it since';
  const lost = devices.find(({ mac, condition }) => before.below.includes(mac) && condition.is !== 'up');
  return lost === undefined || lost.condition.is === 'up' ? undefined : `${lost.name}, which is connected to it: ${lost.condition.what}`;
}

/** Waits until it is clear whether an order that may have been received is carried out. @throws StopAsked; Pause if another order would do harm */
async function hasFollowed(step: StageStep, before: Before, orderedS: number, context: Context): Promise<boolean> {
  const { clock } = context.site.ports;
  const untilMs = clock.elapsed() + limitsOf(restart.about, context.site.config).deadlineMs;
  for (;;) {
    try {
      const { device, id } = await orLater(deviceNow(step, context));
      if (isAnew(device, before) || device.condition.is !== 'up') return true;
      if (hasIgnored(device, orderedS, id.version)) {
        // Time has passed since the last check.
        await demandHarmless(step, context);
        return false;
      }
    } catch (error) {
      // The controller itself may be restarting.
      if (!isPassing(error)) throw error;
    }
    if (context.stop.aborted) throw new StopAsked(step);
    if (clock.elapsed() > untilMs) return true;
    await clock.sleep(pollMs, context.stop);
  }
}
