/** UniFi devices, patched last and one at a time: first those that no other device depends on, the controller at the end. */
import { ServiceFailed, whyOf } from '../../clients/web-service.ts';
import { demandSite } from './tools/unifi-site.ts';
import { controllersIn, type ControllerConfig } from '../../config/patched-machines.ts';
import { defined } from '../../model/defined.ts';
import type { MachineCondition } from '../../model/metrics.ts';
import { leavesFirst, type NetworkDevice } from '../../model/network-device.ts';
import { settledNode, type LeftOut, type MachineTrack, type Reason } from '../../model/plan.ts';
import type { Snapshot } from '../../model/snapshot.ts';
import type { DeviceId, StageStep } from '../../model/step.ts';
import { stageStep, type Context, type StageHandler } from '../../run/context.ts';
import { orLeftOut } from '../../run/failures.ts';
import type { Site, PlannedMachine, Stage, StagePlan } from '../../run/site.ts';
import { darkWithout } from './dark.ts';
import { networkNow, sessionWith, type Network } from './network.ts';
import { backup, calm } from './steps/before-restart.ts';
import { deviceNow, orLater } from './steps/on-device.ts';
import { restart } from './steps/restart.ts';
import { deviceHost, startOf, withLogin } from './over-ssh.ts';

const name = 'unifi';
const steps = { backup, calm, restart };

/** @returns the network, or why it is not known */
export async function lookAt(controller: string, seen: Snapshot, site: Site): Promise<Network | Reason> {
  const session = sessionWith(controller, site);
  if (session === undefined) return { why: 'what opens it cannot be read', lift: 'proxroll config check' };
  try {
    await demandSite(session);
    return await networkNow(session, seen, site);
  } catch (error) {
    if (error instanceof ServiceFailed) return whyOf(error);
    throw error;
  }
}

async function planFor(controller: string, said: ControllerConfig, network: Network, seen: Snapshot, site: Site): Promise<StagePlan> {
  const left: LeftOut[] = [];
  const wanted: NetworkDevice[] = [];
  for (const [mac, title] of Object.entries(said.devices)) {
    const device = network.devices.find((one) => one.mac === mac);
    const why = await orLeftOut(title, site, () => whyLeft(controller, title, device, said, network, seen, site));
    if (why !== undefined) left.push({ subject: title, ...why });
    else if (device !== undefined) wanted.push({ ...device, name: title });
  }
  const machines: PlannedMachine[] = [];
  for (const device of leavesFirst(wanted, network.devices)) {
    const track = await orLeftOut(device.name, site, () => trackOf(controller, said, device, network, seen));
    if ('why' in track) left.push({ subject: device.name, ...track });
    else machines.push(track);
  }
  return { machines, left };
}

async function whyLeft(
  controller: string,
  title: string,
  device: NetworkDevice | undefined,
  said: ControllerConfig,
  network: Network,
  seen: Snapshot,
  site: Site,
): Promise<Reason | undefined> {
  if (seen.nodes.some((node) => node.name === title))
    return { why: 'a node of the cluster has that name', lift: 'call the device otherwise' };
  if (device === undefined) return { why: 'its controller has no such device', lift: 'see what there is: proxroll devices' };
  if (device.kind === 'power outlet')
    return { why: 'it powers other devices', lift: 'restart it by hand, or take it out of the configuration' };
  if (device.condition.is === 'away') {
    const against = await againstSsh(controller, device, device.condition.what, site);
    if (against !== undefined) return against;
  } else if (device.condition.is === 'out')
    return { why: device.condition.what, lift: 'check the device, or take it out of the configuration' };
  else if (firmwareFor(device, said) === undefined && said.action === 'upgrade')
    return device.kind === 'console' && device.newer !== undefined
      ? { why: `${device.newer} waits for it, and its own firmware is for a person`, lift: 'install it in the settings of the console' }
      : { why: settledNode };
  const { against } = darkWithout(device.mac, network, seen);
  return against;
}

/** Whether a device without a connection to its controller can be restarted over ssh. It is not known which machines are connected to such a switch. */
async function againstSsh(controller: string, device: NetworkDevice, why: string, site: Site): Promise<Reason | undefined> {
  const host = deviceHost(controller, device, site);
  if (device.kind !== 'access point')
    return { why, lift: 'check it; if you restart it by hand, whatever is plugged into it loses its network meanwhile' };
  if (host === undefined) return { why, lift: withLogin(controller) };
  const started = await startOf(host, site);
  return started.known
    ? undefined
    : { why: `${why}, and ssh does not get in: ${started.why}`, lift: 'switch it off and on, or take it out of the configuration' };
}

/** A console updates itself, with all that runs on it. */
function firmwareFor({ kind, newer, condition }: NetworkDevice, { action }: ControllerConfig): string | undefined {
  return action === 'restart' || kind === 'console' || condition.is === 'away' ? undefined : newer;
}

function trackOf(controller: string, said: ControllerConfig, device: NetworkDevice, network: Network, seen: Snapshot): PlannedMachine {
  const { mac, model, kind, condition, version: now = 'an unknown version' } = device;
  const version = firmwareFor(device, said);
  const id: DeviceId = {
    controller,
    mac,
    model,
    ...(version === undefined ? {} : { version }),
    ...(kind === 'console' || kind === 'gateway' ? { isWayOut: true } : {}),
    ...(condition.is === 'away' ? { isAway: true } : {}),
  };
  const step = (word: keyof typeof steps, handler: StageHandler, why: string): StageStep => {
    return { ...stageStep(name, device.name, word, handler, why), device: id };
  };
  const isAway = condition.is === 'away';
  const gets = isAway ? 'restart over ssh' : version === undefined ? 'restart' : `firmware ${version} instead of ${now}, with a restart`;
  const why = condition.is === 'away' ? condition.what : version === undefined ? 'the configuration asks for a restart in every run' : gets;
  const { nodes } = darkWithout(mac, network, seen);
  const dark = nodes.map((node) => (node === seen.ownNode ? `${node} (proxroll itself)` : node));
  return {
    stage: name,
    node: device.name,
    steps: [
      ...(version === undefined && kind !== 'console' ? [] : [step('backup', backup, 'its settings must not be lost')]),
      step('calm', calm, 'waiting for the network'),
      step('restart', restart, why),
    ],
    gets: [gets],
    ...(dark.length === 0 ? {} : { note: `without a network meanwhile: ${dark.join(', ')}` }),
  };
}

/** A firmware counts as one package. */
function conditionOf(machine: string, { newer, version, startedAtS }: NetworkDevice): MachineCondition {
  return {
    machine,
    stage: name,
    packages: newer === undefined ? 0 : 1,
    security: 0,
    restartDue: false,
    ...defined({ version }),
    ...(startedAtS === undefined ? {} : { startedAtMs: startedAtS * 1000 }),
  };
}

export const unifi: Stage = {
  name,
  steps,
  plan: async (site, seen) => {
    const plans = await Promise.all(
      controllersIn(site.config).map(async ([controller, said]): Promise<StagePlan> => {
        const plan = await orLeftOut(controller, site, async () => {
          const network = await lookAt(controller, seen, site);
          return 'why' in network ? network : planFor(controller, said, network, seen, site);
        });
        return 'why' in plan ? { machines: [], left: [{ subject: controller, ...plan }] } : plan;
      }),
    );
    return { machines: plans.flatMap(({ machines }) => machines), left: plans.flatMap(({ left }) => left) };
  },
  linesFrom: 'proxroll devices',
  named: (config) => controllersIn(config).flatMap(([, { devices }]) => Object.values(devices)),
  condition: async (site, seen) => {
    const looked = controllersIn(site.config).map(async ([controller, said]): Promise<readonly MachineCondition[]> => {
      const network = await orLeftOut(controller, site, () => lookAt(controller, seen, site));
      if ('why' in network) return [];
      return network.devices.flatMap((device) => {
        const machine = said.devices[device.mac];
        return machine === undefined ? [] : [conditionOf(machine, device)];
      });
    });
    return (await Promise.all(looked)).flat();
  },
  atOnce: () => 1,
  against: proven,
  recoveryTarget: ({ node, steps: [step] }, context) =>
    step && {
      subject: node,
      expected: ['the device'],
      probe: async () => {
        const { condition } = (await orLater(deviceNow(step, context))).device;
        return [{ name: 'the device', ...(condition.is === 'away' ? { failure: condition.what } : {}) }];
      },
    },
};

/** If a device has failed, others of the same model are skipped. */
function proven({ node, steps: [first] }: MachineTrack, context: Context): string | undefined {
  const { nodesDone, plan } = context.state();
  const modelOf = (machine: string): string | undefined => plan?.machines?.find((track) => track.node === machine)?.steps[0]?.device?.model;
  const failed = nodesDone.find((done) => done.node !== node && done.failed === true && modelOf(done.node) === first?.device?.model);
  return failed === undefined
    ? undefined
    : `${failed.node} is of the same model and failed; next: check it, then: proxroll run --stage ${name}`;
}
