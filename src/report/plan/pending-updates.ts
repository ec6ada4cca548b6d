/**
 * Formats the tables of guests and UniFi devices with their pending updates, and the configuration snippets that enable patching for
 * them.
 */
import { defaultConfigFile } from '../../config/source.ts';
import { suggestValidEntryName } from '../../config/sections/value-schemas.ts';
import { formatDuration } from '../../model/text/format.ts';
import { formatGuestTitle, type GuestListRow } from '../../model/guests/guest.ts';
import type { NetworkDeviceListRow, UnreachableNetworkController } from '../../model/network/network-device.ts';
import { formatDateTime } from '../terminal/time-format.ts';
import type { TextOutputOptions } from './findings.ts';
import { wrapWithIndent } from '../terminal/text-layout.ts';
import { formatTable } from '../terminal/table.ts';
import { rich, type RichText } from '../../model/text/rich-text.ts';

/** @param configLines - The suggested lines below `guests.patch`. */
export function formatGuestUpdateTable(
  guests: readonly GuestListRow[],
  configLines: readonly string[],
  options: TextOutputOptions,
): string {
  if (guests.length === 0) return 'No matching guests.\n';
  const { width } = options;
  const columns = ['guest', 'node', 'system', 'pending', 'enrolled', 'last patched'].map((title) => ({ title }));
  const rows = guests.map((guest) => ({
    cells: [
      formatGuestTitle(guest),
      guest.node,
      guest.system ?? '-',
      formatPendingUpdates(guest),
      guest.named ? 'yes' : 'no',
      guest.patchedAtMs === undefined ? '-' : formatDateTime(guest.patchedAtMs),
    ],
  }));
  const unpatchable = guests.flatMap((guest) =>
    guest.why === undefined ? [] : wrapWithIndent(`  ${formatGuestTitle(guest)}: `, formatReasonWithFix(guest.why, guest.remedy), width),
  );
  const staleLists = guests.flatMap((guest) =>
    guest.stale === undefined ? [] : wrapWithIndent(`  ${formatGuestTitle(guest)}: `, guest.stale, width),
  );
  return [
    ...formatTable(columns, rows, width),
    ...(staleLists.length === 0 ? [] : ['', 'These machines may have more updates than are shown:', ...staleLists]),
    ...(unpatchable.length === 0 ? [] : ['', 'These cannot be patched yet:', ...unpatchable]),
    ...formatEnrolmentLines('To patch any of the others, add the matching lines below to', configLines, options),
    '',
  ].join('\n');
}

/** @param action - The words before the name of the configuration file. */
export function formatEnrolmentLines(action: string, lines: readonly string[], options: TextOutputOptions): readonly string[] {
  return formatConfigSnippet(
    action,
    ['guests:', '  patch:'],
    lines.map((line) => `    ${line}`),
    options,
  );
}

function formatConfigSnippet(
  action: string,
  parentKeys: readonly string[],
  lines: readonly string[],
  { configFile = defaultConfigFile }: TextOutputOptions,
): readonly string[] {
  return lines.length === 0 ? [] : ['', `${action} ${configFile}:`, '', ...parentKeys, ...lines];
}

function formatReasonWithFix(why: string, remedy: RichText = ''): RichText {
  return remedy === '' ? why : rich`${why}; next: ${remedy}`;
}

function formatPendingUpdates({ pending, security = 0, restartDue, stale }: GuestListRow): string {
  return [
    pending === undefined ? 'unknown' : `${pending}${stale === undefined ? '' : ' or more'}`,
    ...(security === 0 ? [] : [`${security} security`]),
    ...(restartDue === true ? ['restart due'] : []),
  ].join(', ');
}

export function formatDeviceUpdateTable(
  devices: readonly NetworkDeviceListRow[],
  silent: readonly UnreachableNetworkController[],
  options: TextOutputOptions,
): string {
  const { width } = options;
  const columns = ['device', 'kind', 'connected to', 'firmware', 'newer', 'up for', 'updated'].map((title) => ({ title }));
  const rows = devices.map(({ name, kind, uplink = '-', version = '-', newer = '-', upForS, condition, called }) => ({
    cells: [
      name,
      kind,
      uplink,
      version,
      newer,
      condition ?? (upForS === undefined ? '-' : formatDuration(upForS * 1000)),
      called === undefined ? 'no' : called === name ? 'yes' : `yes, as ${called}`,
    ],
  }));
  const controllers = [...new Set(devices.map(({ controller }) => controller))];
  const missing = controllers.flatMap((controller) => {
    const unconfigured = devices.filter((device) => device.controller === controller && device.called === undefined);
    return unconfigured.length === 0
      ? []
      : [
          `  ${controller}:`,
          '    devices:',
          ...unconfigured.map(
            ({ mac, name }) => `      '${mac}': ${JSON.stringify(suggestValidEntryName(name) || mac.replaceAll(':', '-'))}`,
          ),
        ];
  });
  return [
    ...(devices.length === 0 ? [] : formatTable(columns, rows, width)),
    ...silent.flatMap(({ controller, why, remedy }) => wrapWithIndent(`${controller}: `, formatReasonWithFix(why, remedy), width)),
    ...formatConfigSnippet('To update any of the others, add the matching lines below to', ['machines:'], missing, options),
    '',
  ].join('\n');
}
