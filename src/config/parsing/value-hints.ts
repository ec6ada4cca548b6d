/** Says what to write instead of a value that looks natural but is ambiguous or unsupported. */
import { parseMaintenanceWindow } from '../../model/maintenance-windows/maintenance-window.ts';
import { parseScheduleEntry } from '../../model/schedules/schedule-syntax.ts';
import { manualNodeAdvice } from '../sections/nodes.ts';

const yes = /^(true|yes|on|enabled?)$/i;
const no = /^(false|no|off|none|never|disabled?)$/i;

const hints: readonly (readonly [key: RegExp, value: RegExp, hint: string])[] = [
  [/^(nodes\..+\.)?reboot$/, yes, 'write when-needed to reboot only if an update requires it, or always to reboot after every upgrade'],
  [/^upgrade$|\.upgrade$/, yes, 'write full for all updates, or security for security updates only'],
  [
    /^(nodes\..+\.)?upgrade$/,
    /^command$/i,
    'upgrade: command belongs in an entry under guests.patch or machines, next to its update command',
  ],
  [/^(guests\.)?clean_up$/, yes, 'write kernels to remove old kernels, or autoremove to remove all unneeded packages'],
  [/^nodes\..+\.upgrade$/, no, 'to install nothing on this node, write patch: false'],
  [/^nodes\.[^.]+$/, /^(false|no|off|skip|ignore|excluded?)$/i, 'to exclude this node, write { patch: false }'],
  [/^nodes\..+\.patch$/, /^(manual(ly)?|by.?hand|on.?demand)$/i, `remove it. ${manualNodeAdvice}`],
  [/^nodes$/, /^(all|auto)$/i, 'all nodes are found automatically, so remove the line'],
  [/^timer$/, yes, 'to turn the timer on, run: proxroll setup'],
  [/^(timer|schedule)$/, no, 'to turn the timer off, run: systemctl disable --now proxroll.timer'],
  [/^schedule$/, /^manual(ly)?$/i, 'to turn the timer off, run: systemctl disable --now proxroll.timer'],
  [/^schedule$/, /^weekly$/i, 'name the day and the time: sun 04:00'],
  [/^schedule$/, /^monthly$/i, 'name the day and the time: first sunday 04:00'],
  [/^schedule$/, /^(@\w+|([\d*/,-]+ ){2}\S+ \S+ \S+)$/, 'cron syntax is not supported'],
  [/^schedule$/, /\*-\*/, 'the calendar syntax of systemd is not supported'],
  [/^windows$/, /^(any(time)?|always)$/i, 'to allow any time, remove the line'],
  [/^windows$/, no, 'to allow any time, remove the line; to prevent runs, use: proxroll hold'],
  [/^guests\.patch$/, yes, 'to patch every guest, write patch: all'],
  [/^guests\.patch$/, /^(containers?|cts?|lxcs?)$/i, 'write patch: { type:ct: true }'],
  [/^guests\.patch$/, /^(vms?|qemu)$/i, 'write patch: { type:vm: true }'],
  [/^guests\.policy\.all$/, /^all$/i, 'to patch every guest, write guests: { patch: all }'],
  [/^guests\.policy\./, /^(skip|ignore|exclude)$/i, 'leave lets a guest go down with its node; block prevents the reboot'],
  [
    /^(.+\.)?update$/,
    /^(true|false|yes|no|on|off|none|never|always|auto)$/i,
    'packages are upgraded without this key, so remove it if there is no such command',
  ],
  [
    /^receivers\.[^.]+\.kind$/,
    /^(slack|mattermost|rocket.?chat|(ms.?)?teams|matrix|pushover|pushbullet|signal|apprise|home.?assistant)$/i,
    'use kind: webhook with a template, as described in docs/notifications.md',
  ],
];

/**
 * Returns advice for a rejected value, or `undefined` if there is nothing to add to the list of valid values.
 *
 * @param parent The list or mapping that contains the value.
 */
export function findValueHint(path: readonly string[], value: unknown, parent: unknown): string | undefined {
  if (typeof value !== 'string' && typeof value !== 'boolean') return undefined;
  // The keys of a named schedule get the hints of the top-level keys.
  const key = (Array.isArray(parent) ? path.slice(0, -1) : path).join('.').replace(/^schedules\.[^.]+\./, '');
  const text = String(value);
  const [, , hint] = hints.find(([keyPattern, valuePattern]) => keyPattern.test(key) && valuePattern.test(text)) ?? [];
  if (hint !== undefined) return hint;
  if (key === 'windows') return findWindowHint(text);
  return key === 'schedule' ? findScheduleHint(text, Array.isArray(parent) && parent.length > 1) : undefined;
}

/** A common mistake is the unquoted `[sat,sun 04:00-08:00]`, which YAML splits at the comma into two entries. */
function findWindowHint(text: string): string | undefined {
  if (parseMaintenanceWindow(`daily ${text}`) !== undefined) return `for every day write: daily ${text}`;
  if (parseScheduleEntry(text) !== undefined) return 'add the end time; to set when a run starts, use schedules instead';
  return parseMaintenanceWindow(`${text} 00:00-24:00`) === undefined
    ? undefined
    : `put the whole window in quotes: ['sat,sun 04:00-08:00']`;
}

function findScheduleHint(text: string, hasOtherEntries: boolean): string | undefined {
  if (parseScheduleEntry(`daily ${text}`) !== undefined && /^\d/.test(text)) return `for every day write: daily ${text}`;
  if (parseMaintenanceWindow(text) !== undefined) return 'give only the start time here, and put the range in windows';
  if (parseScheduleEntry(`${text} 04:00`) === undefined) return undefined;
  return hasOtherEntries ? `add a time, and put an entry with a comma in quotes: ['sat,sun 04:00']` : `add a time: ${text} 04:00`;
}
