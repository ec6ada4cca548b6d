/** Events inside a guest. */
import type { ConditionKind } from '../observations.ts';
import type { SimGuest } from '../../../sim/guests/guest.ts';
import type { SimNode } from '../../../sim/hosts/node.ts';
import { GiB, type GuestSpec, type UpdateCommandSpec } from '../../../sim/world/spec.ts';
import type { EndEvent, Life } from '../life.ts';
import { getDayNumber } from '../local-time.ts';
import { securityOrigin } from '../repositories.ts';
import { isGuestPatched, type YearSite } from '../sites.ts';
import { defineGuestEvent, getSystem, type EventKind } from './event-kind.ts';

const vendorRepository = 'https://apt.example.org/';

const hasService = (site: YearSite, guest: GuestSpec): boolean => isGuestPatched(site, guest) && guest.inside?.services !== undefined;
const canRollBack = ({ kind, name, config }: GuestSpec): boolean => (kind === 'lxc' ? config?.['mp0'] === undefined : name === 'web1');

export const applicationEvents = {
  'bad-release': defineGuestEvent((site, guest) => hasService(site, guest) && canRollBack(guest), { days: [3, 120] }, releaseBadPackage),
  'bad-release-without-snapshot': defineGuestEvent(
    (site, guest) => hasService(site, guest) && !canRollBack(guest),
    { days: [2, 30] },
    releaseBadPackage,
  ),
  'recipe-fails': defineRecipeEvent('fails', () => ({ exitCode: 1, prints: ['error: the release archive was not found'] })),
  'recipe-declines': defineRecipeEvent(
    'declines',
    () => ({ exitCode: 75, prints: ['the script could not be downloaded'] }),
    'circumstance',
  ),
  'recipe-breaks': defineRecipeEvent('breaks its service', (unit) => ({ breaks: [unit] })),
  'guest-key-expires': defineGuestEvent(isGuestPatched, { days: [5, 150] }, (life, guest) =>
    expireVendorKey(life, guest.title, getSystem(guest)),
  ),
  'disk-full': defineGuestEvent(isGuestPatched, { days: [2, 21] }, fillDisk),
  'slow-service': defineGuestEvent(hasService, {}, (_life, guest) => void getSystem(guest).serviceStartMs.set(getUnit(guest), 180_000)),
  'service-disabled': defineGuestEvent(isGuestPatched, { days: [8, 8], leadDays: 9 }, addServiceForAWhile),
  'agent-stops': defineGuestEvent((site, guest) => isGuestPatched(site, guest) && guest.kind !== 'lxc', { days: [2, 21] }, stopAgent),
} satisfies Record<string, EventKind>;

export function expireVendorKey(life: Life, machine: string, { apt, repositories }: SimNode): EndEvent {
  if (repositories.every(({ uri }) => uri !== vendorRepository))
    repositories.push({ uri: vendorRepository, suite: 'stable', component: 'main' });
  apt.brokenRepositories.set(vendorRepository, 'The following signatures were invalid: EXPKEYSIG 0123456789ABCDEF Example Packages');
  const renew = (): boolean => apt.brokenRepositories.delete(vendorRepository);
  return life.beginCondition('failure', machine, 'has a repository with an expired key', { symptom: 'EXPKEYSIG' }, renew);
}

function defineRecipeEvent(text: string, getBehaviour: (unit: string) => UpdateCommandSpec, kind: ConditionKind = 'failure'): EventKind {
  const hasRecipe = ({ config }: YearSite, { kind, name = '', inside }: GuestSpec): boolean =>
    config.includes(`  ${name}: { update:`) ||
    (kind === 'lxc' && config.includes('applications: update') && Object.values(inside?.applications ?? {}).some((one) => !one.hasNoCheck));
  return defineGuestEvent(hasRecipe, { days: [2, 60] }, (life, guest) => {
    const system = getSystem(guest);
    life.recipes.release(system, { forMs: 5000, ...getBehaviour(getUnit(guest)) });
    return life.beginCondition(kind, guest.title, `has a recipe that ${text}`, {}, () => {
      life.recipes.release(system);
      // The owner repairs what could not be rolled back.
      setServiceState(system, getUnit(guest), 'running');
    });
  });
}

/** A release that breaks the service arrives together with an innocent security fix. The next release works again. */
function releaseBadPackage(life: Life, guest: SimGuest): EndEvent {
  const { world, repositories, site } = life;
  const [system, unit] = [getSystem(guest), getUnit(guest)];
  const name = unit.replace('.service', '').toLowerCase();
  const version = `${getDayNumber(world.timers.now()) + 1}.0`;
  const origin = site.kind === 'firm' ? securityOrigin : 'Vendor:stable';
  const publish = (to: string): void => repositories.publish([system], { name, to, origin });
  world.log.listen(({ event }) => {
    if (event.type === 'package.changed' && event.node === system.name && event.name === name && event.to?.startsWith(version) === true)
      setServiceState(system, unit, event.to === `${version}-1` ? 'failed' : 'running');
  });
  publish(`${version}-1`);
  if (site.name === 'stock-zfs' && !guest.supportsSnapshots) life.owner.restorable.set(guest, { name, version: `${version}-1` });
  repositories.publishSecurityFix('libgcrypt20', [system]);
  return life.beginCondition('bad-release', guest.title, `is offered a broken ${name}`, {}, () => publish(`${version}-2`));
}

function fillDisk(life: Life, guest: SimGuest): EndEvent {
  const system = getSystem(guest);
  const setFreeBytes = (freeBytes: number): void => void (system.fileSystems['/'] = { totalBytes: 100 * GiB, freeBytes });
  setFreeBytes(0);
  life.repositories.publishSecurityFix('libzstd1', [system]);
  return life.beginCondition('failure', guest.title, 'has a full disk', { preventsUpdate: [guest.title] }, () => setFreeBytes(70 * GiB));
}

/** proxroll sees the service running before the owner disables it. */
function addServiceForAWhile(life: Life, guest: SimGuest): EndEvent {
  const [system, unit] = [getSystem(guest), 'exim4.service'];
  system.enabledServices = [unit, ...system.enabledServices];
  setServiceState(system, unit, 'running');
  return () => {
    system.services = system.services.filter((other) => other !== unit);
    system.enabledServices = system.enabledServices.filter((other) => other !== unit);
    life.beginCondition('circumstance', guest.title, `has its ${unit} disabled`)();
  };
}

function stopAgent(life: Life, guest: SimGuest): EndEvent {
  const setDelay = (answersAfterMs: number): void =>
    void Object.assign(guest, { spec: { ...guest.spec, inside: { ...guest.spec.inside, answersAfterMs } } });
  setDelay(Infinity);
  const effects = { preventsUpdate: [guest.title], symptom: 'guest agent is not running' };
  return life.beginCondition('obstacle', guest.title, 'has no guest agent', effects, () => setDelay(0));
}

/** The application's unit follows those that every system has. */
function getUnit(guest: SimGuest): string {
  return getSystem(guest).enabledServices.at(-1) ?? '';
}

function setServiceState(system: SimNode, unit: string, state: 'running' | 'failed'): void {
  system.services = [...system.services.filter((other) => other !== unit), ...(state === 'running' ? [unit] : [])];
  system.failedUnits = [...system.failedUnits.filter((other) => other !== unit), ...(state === 'failed' ? [unit] : [])];
}
