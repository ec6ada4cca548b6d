import { createVerdict, type Verdict } from '../../verification/verdict.ts';
import type { ExpectedGuestState } from './cases.ts';
import { shopPort, getShopVersion } from './packages.ts';
import type { BootedGuestSystem } from './systems.ts';

/** Checks inside a guest that it has the expected release, serves with it, and has booted as often as expected. */
export async function verifyGuest(
  system: BootedGuestSystem,
  { release, boots }: ExpectedGuestState,
  runInGuest: (system: BootedGuestSystem, script: string) => Promise<string>,
): Promise<readonly Verdict[]> {
  const { name } = system.guest;
  const pending = release === 'v2' ? 'apt-get -s dist-upgrade | grep ^Inst || true' : 'true';
  const left = await runInGuest(system, `dpkg --audit; ${pending}`);
  const served = await runInGuest(system, `curl --silent --max-time 10 http://127.0.0.1:${shopPort}/ || true`);
  const what = release === 'v2' ? 'all new packages' : 'its previous packages';
  return [
    createVerdict(`${name} is intact and serving, with ${what}`, [
      ...left.split('\n').filter((line) => line !== ''),
      ...(served === `shop ${getShopVersion(release)}\n` ? [] : [`it serves ${served}`]),
    ]),
    createVerdict(`${name} booted the expected number of times: ${boots}`, system.boots === boots ? [] : [`${system.boots} times`]),
  ];
}
