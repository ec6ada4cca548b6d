/** Parses the `when` of a scenario action. A fault is always tied to an event of the world or the run, never to a guessed time. */
import { propertiesByStepKind } from '../../src/model/plan/step-traits.ts';
import type { WorldEvent } from '../world/events.ts';

/** The moment `afterMs` after the event that `of` describes. */
export interface ActionTrigger {
  readonly text: string;
  readonly afterMs: number;
  /** The nodes and guests that the trigger names. It could never fire in a world without them. */
  readonly nodes: readonly string[];
  readonly guests: readonly string[];
  readonly of:
    | { readonly kind: 'start' }
    | { readonly kind: 'approval' }
    | { readonly kind: 'fact'; readonly matches: (event: WorldEvent) => boolean }
    | { readonly kind: 'run'; readonly says: string };
}

/** The named groups `node`, `peer` and `guest` capture names that must exist in the world. */
type PhraseParser = readonly [example: string, pattern: RegExp, read: (...parts: string[]) => (event: WorldEvent) => boolean];

const matchNodeEvent = (type: WorldEvent['type']) => (node: string) => (event: WorldEvent) =>
  event.type === type && 'node' in event && event.node === node;
const matchGuestEvent = (type: WorldEvent['type']) => (vmid: string) => (event: WorldEvent) =>
  event.type === type && 'vmid' in event && event.vmid === Number(vmid);

/** Every supported phrase about the world, each with an example for the error message. */
const phrases: readonly PhraseParser[] = [
  ['pve2 is asked to reboot', /^(?<node>\S+) is asked to reboot$/, matchNodeEvent('node.asked-to-reboot')],
  ['pve2 goes down', /^(?<node>\S+) goes down$/, matchNodeEvent('node.down')],
  ['pve2 comes up', /^(?<node>\S+) comes up$/, matchNodeEvent('node.up')],
  ['pve2 hangs as it boots', /^(?<node>\S+) hangs as it boots$/, matchNodeEvent('node.hung')],
  ['pve2 leaves', /^(?<node>\S+) leaves$/, matchNodeEvent('node.left')],
  ['pve2 rejoins', /^(?<node>\S+) rejoins$/, matchNodeEvent('node.rejoined')],
  ['quorum is lost', /^quorum is (lost|back)$/, (which) => (event) => event.type === 'quorum' && event.quorate === (which === 'back')],
  [
    'pve2 is in maintenance',
    /^(?<node>\S+) is in maintenance$/,
    (node) => (event) => event.type === 'ha.maintenance' && event.node === node && event.on,
  ],
  [
    'pve2 is out of maintenance',
    /^(?<node>\S+) is out of maintenance$/,
    (node) => (event) => event.type === 'ha.maintenance' && event.node === node && !event.on,
  ],
  ['guest 101 starts moving', /^guest (?<guest>\d+) starts moving$/, matchGuestEvent('migration.started')],
  ['guest 101 half migrated', /^guest (?<guest>\d+) half migrated$/, matchGuestEvent('migration.half')],
  [
    'guest 101 is moved',
    /^guest (?<guest>\d+) is moved$/,
    (vmid) => (event) =>
      (event.type === 'guest.runs' || event.type === 'guest.moved') &&
      event.vmid === Number(vmid) &&
      !('how' in event && event.how === 'started'),
  ],
  ['guest 101 was not moved', /^guest (?<guest>\d+) was not moved$/, matchGuestEvent('migration.failed')],
  ['backup of guest 101 begins', /^backup of guest (?<guest>\d+) begins$/, matchGuestEvent('backup.started')],
  ['backup of guest 101 ends', /^backup of guest (?<guest>\d+) ends$/, matchGuestEvent('backup.ended')],
  ['restore of guest 101 begins', /^restore of guest (?<guest>\d+) begins$/, matchGuestEvent('restore.began')],
  [
    'a file of guest 101 changes',
    /^a file of guest (?<guest>\d+) changes$/,
    (vmid) => (event) => event.type === 'guest.file' && new RegExp(`\\D${vmid}\\.`).test(event.path),
  ],
  ['rollback of guest 101 begins', /^rollback of guest (?<guest>\d+) begins$/, matchGuestEvent('guest.went-back')],
  [
    'a disk of guest 101 is removed',
    /^a disk of guest (?<guest>\d+) is (removed|recreated)$/,
    (vmid, what) => (event) => event.type === 'volume' && event.vmid === Number(vmid) && event.exists === (what === 'recreated'),
  ],
  [
    'package libc6 changes in guest 101',
    /^package (\S+) changes in guest (?<guest>\d+)$/,
    (name, vmid) => (event) => event.type === 'package.changed' && event.name === name && event.node.split(' ')[1] === vmid,
  ],
  [
    'apt upgrade begins in guest 101',
    /^apt (fetch|upgrade) begins in guest (?<guest>\d+)$/,
    (what, vmid) => (event) => event.type === 'apt.started' && event.what === what && event.node.split(' ')[1] === vmid,
  ],
  ['guest 101 stops', /^guest (?<guest>\d+) stops$/, matchGuestEvent('guest.stopped')],
  [
    'guest 101 starts',
    /^guest (?<guest>\d+) starts$/,
    (vmid) => (event) => event.type === 'guest.runs' && event.vmid === Number(vmid) && event.how === 'started',
  ],
  [
    'apt upgrade begins on pve2',
    /^apt (update|fetch|upgrade) begins on (?<node>\S+)$/,
    (what, node) => (event) => event.type === 'apt.started' && event.what === what && event.node === node,
  ],
  [
    'apt upgrade ends on pve2',
    /^apt (update|fetch|upgrade) ends on (?<node>\S+)$/,
    (what, node) => (event) => event.type === 'apt.ended' && event.what === what && event.node === node,
  ],
  [
    'package libc6 changes on pve2',
    /^package (\S+) changes on (?<node>\S+)$/,
    (name, node) => (event) => event.type === 'package.changed' && event.name === name && event.node === node,
  ],
  [
    'pve2 says that pve1 is not back',
    /^(?<node>\S+) says that (?<peer>\S+) is not back$/,
    (node, of) => (event) => event.type === 'guard.spoke' && event.node === node && event.awaited === of,
  ],
  [
    'osd.2 is stopped',
    /^((?:mon|mgr|osd|mds)\.\S+) is (stopped|started|restarted|failed over)$/,
    (daemon, change) => (event) => event.type === 'ceph.daemon' && event.daemon === daemon && event.change === change,
  ],
  ['crs becomes ha=static', /^crs becomes (\S+)$/, (crs) => (event) => event.type === 'crs' && event.crs === crs],
  [
    'noout is set on pve2',
    /^noout is set on (?<node>\S+)$/,
    (host) => (event) => event.type === 'ceph.noout' && event.host === host && event.on,
  ],
  [
    'the LRM of pve2 recovers',
    /^the LRM of (?<node>\S+) recovers$/,
    (node) => (event) => event.type === 'ha.deadlock' && event.node === node && event.isOver,
  ],
];

/** Steps that apply to all nodes use `cluster` as their node name. */
const nodeStepPattern = new RegExp(
  `^(?:pve|put-back)/(?:cluster|(?<node>[^/\\s]+))/(?:${Object.keys(propertiesByStepKind).join('|')}|canary-\\d+|restart-osds|restart-(?:mon|mgr|mds)\\.\\S+) (?:started|acting|retried|done)$`,
);
/** This matches steps of guests and other machines, whose names may contain spaces. */
const machineStepPattern = /^(?:guests|machines|unifi|certificates|exporters)\/[^/]+\/[a-z-]+ (?:started|retried|done)$/;
const runEventPattern = /^run (began|paused|drained|resumed|finished|abandoned)$/;

/** Returns examples of every supported trigger, for use in an error message. */
export function formatTriggerExamples(): string {
  const examples = [
    'start',
    'plan approved',
    ...phrases.map(([example]) => example),
    'run paused',
    'run drained',
    'pve/pve2/drain started',
    'machines/nas/close done',
    '+10m after run paused',
  ];
  return `${examples.map((example) => `'${example}'`).join(', ')}; the steps are ${Object.keys(propertiesByStepKind).join(', ')}`;
}

/** Parses a trigger phrase. Returns `undefined` if it is not recognised. */
export function parseActionTrigger(text: string): ActionTrigger | undefined {
  const delayed = /^\+(\d+)(ms|s|m|h|d)(?: after (.+))?$/.exec(text);
  const afterMs =
    delayed === null ? 0 : Number(delayed[1]) * ({ ms: 1, s: 1000, m: 60_000, h: 3_600_000, d: 86_400_000 }[delayed[2] ?? 's'] ?? 1000);
  const phrase = delayed === null ? text : (delayed[3] ?? 'start');
  if (phrase === 'start') return { text, afterMs, ...extractNames(undefined), of: { kind: 'start' } };
  if (phrase === 'plan approved') return { text, afterMs, ...extractNames(undefined), of: { kind: 'approval' } };
  const runMatch = nodeStepPattern.exec(phrase) ?? machineStepPattern.exec(phrase) ?? runEventPattern.exec(phrase);
  if (runMatch !== null) return { text, afterMs, ...extractNames(runMatch.groups), of: { kind: 'run', says: phrase } };
  for (const [, pattern, read] of phrases) {
    const match = pattern.exec(phrase);
    if (match !== null) return { text, afterMs, ...extractNames(match.groups), of: { kind: 'fact', matches: read(...match.slice(1)) } };
  }
  return undefined;
}

function extractNames(groups: Readonly<Record<string, string | undefined>> | undefined): Pick<ActionTrigger, 'nodes' | 'guests'> {
  const { node, peer, guest } = groups ?? {};
  return { nodes: [node, peer].flatMap((name) => name ?? []), guests: guest === undefined ? [] : [guest] };
}
