/** Gives steps access to their UniFi device and its controller. */
import type { UnifiController } from '../clients/controller.ts';
import { WebServiceError } from '../../../clients/core/web-service.ts';
import { fetchUnifiDevices } from '../clients/site-api.ts';
import type { NetworkDevice } from '../../../model/network/network-device.ts';
import { PauseError } from '../../../model/run/pause.ts';
import type { NetworkDeviceRef, MachineStep } from '../../../model/plan/step.ts';
import type { RunContext } from '../../../engine/context/run-context.ts';
import { UnreadableStateError } from '../../../engine/errors/transient-errors.ts';
import { getUnifiControllerSession } from '../topology.ts';
import { cmd } from '../../../model/text/rich-text.ts';

export interface UnifiDeviceSnapshot {
  readonly controller: UnifiController;
  readonly id: NetworkDeviceRef;
  readonly device: NetworkDevice;
  readonly devices: readonly NetworkDevice[];
}

export function getUnifiControllerForStep(
  { machine, device }: MachineStep,
  { runtime }: RunContext,
): { readonly controller: UnifiController; readonly id: NetworkDeviceRef } {
  const controller = device === undefined ? undefined : getUnifiControllerSession(device.controller, runtime);
  if (device !== undefined && controller !== undefined) return { controller, id: device };
  throw new PauseError('reboot.refused', {
    headline: `cannot log in to the controller of ${machine}`,
    evidence: `the credentials for ${device?.controller ?? 'its controller'} cannot be read`,
    advice: cmd`proxroll config check`,
  });
}

export async function fetchUnifiDeviceSnapshot(step: MachineStep, context: RunContext): Promise<UnifiDeviceSnapshot> {
  const { controller, id } = getUnifiControllerForStep(step, context);
  const devices = await fetchUnifiDevices(controller);
  const device = devices.find(({ mac }) => mac === id.mac);
  if (device === undefined) throw new UnreadableStateError(`${id.controller} does not list ${step.machine} at the moment`);
  return { controller, id, device, devices };
}

/** Awaits a controller request. An error that needs the administrator, such as a rejected login, becomes a `PauseError` for this device. */
export async function pauseRunOnUnifiControllerError<T>({ machine, device }: MachineStep, request: Promise<T>): Promise<T> {
  try {
    return await request;
  } catch (error) {
    if (!(error instanceof WebServiceError) || error.kind !== 'refused') throw error;
    const evidence = `${device?.controller ?? 'its controller'}: ${error.message}`;
    throw new PauseError('reboot.refused', { headline: `${machine} was not restarted`, evidence, advice: error.advice });
  }
}

/**
 * Awaits a controller request and marks any controller error as retryable. The login worked before the restart, so an error now is taken to
 * mean that the controller is still starting.
 */
export async function retryLaterOnControllerError<T>(request: Promise<T>): Promise<T> {
  try {
    return await request;
  } catch (error) {
    throw error instanceof WebServiceError ? new UnreadableStateError(`its controller: ${error.message}`) : error;
  }
}
