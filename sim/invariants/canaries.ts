/** Checks that a canary holds nothing against an update that cannot have harmed it. */
import type { WorldLogEntry } from '../world/events.ts';
import type { RunHistory, TimedJournalEvent } from './history.ts';

/** A pause in which the run has blamed these versions, and after which it keeps them from other nodes. */
interface Accusation {
  readonly node: string;
  readonly vmid: number;
  readonly suspects: readonly { readonly name: string; readonly version: string }[];
  readonly entry: TimedJournalEvent;
}

export function checkOnlyTriedUpdatesBlamed(history: RunHistory): string | undefined {
  const accusations = listAccusations(history);
  for (const accusation of accusations) {
    const { node, vmid, suspects } = accusation;
    const names = suspects.map(({ name }) => name).join(', ');
    if (!wasRestartedOnSuspects(accusation, history)) return `canary ${vmid} was not restarted on ${node}, but ${names} got the blame`;
    if (hasNodeGoneDown(accusation, history)) return `${node} went down under canary ${vmid}, but ${names} got the blame`;
  }
  return findRefusalAfterRollback(accusations, history);
}

function listAccusations({ journal }: RunHistory): readonly Accusation[] {
  return journal.flatMap((entry) => {
    const { event } = entry;
    if (event.type !== 'run.paused' || event.code !== 'canary.failed') return [];
    const [, vmid = '', node = ''] = /^the canary (?:vm|ct) (\d+) .* on (\S+)$/.exec(event.headline) ?? [];
    return [{ node, vmid: Number(vmid), suspects: parseSuspects(event.evidence), entry }];
  });
}

function parseSuspects(text: string): Accusation['suspects'] {
  return (/; suspect: ([^;]+)/.exec(text)?.[1]?.split(', ') ?? []).map((suspect) => {
    const [name = '', version = ''] = suspect.split(' ');
    return { name, version };
  });
}

/** A guest that cannot migrate live is restarted by its way back, for which it may have stopped on any node or before the upgrade. */
function wasRestartedOnSuspects({ node, vmid, suspects, entry }: Accusation, { facts, journal }: RunHistory): boolean {
  const began = journal.filter(({ event, atMs }) => event.type === 'run.began' && atMs <= entry.atMs).at(-1)?.at ?? 0;
  const before = facts.slice(began, entry.at);
  const installedAt = before.filter((fact) => suspects.some(({ name }) => isPackageChange(fact, node, name))).at(-1)?.index ?? -1;
  const hasStarted = before.some(
    ({ event, index }) =>
      index > installedAt && event.type === 'guest.runs' && event.vmid === vmid && event.node === node && event.how === 'started',
  );
  // A start that fails leaves no event in the world, so it shows only in a guest that stays down after the run has stopped it.
  const last = before.filter(({ event }) => (event.type === 'guest.runs' || event.type === 'guest.stopped') && event.vmid === vmid).at(-1);
  const stepAt = journal
    .filter(({ event, at }) => at <= entry.at && event.type === 'step.started' && event.step === `pve/${node}/canary-${vmid}`)
    .at(-1)?.at;
  const isDownSinceStep = last?.event.type === 'guest.stopped' && stepAt !== undefined && stepAt >= began;
  return hasStarted || isDownSinceStep;
}

/** Only the last attempt counts, which begins with the canary's step or with the resume after a pause. */
function hasNodeGoneDown({ node, vmid, entry }: Accusation, { facts, journal }: RunHistory): boolean {
  const earlier = journal.slice(0, journal.indexOf(entry));
  const pausedAt = earlier.map(({ event }) => event.type).lastIndexOf('run.paused');
  const resume = pausedAt < 0 ? undefined : earlier.slice(pausedAt).find(({ event }) => event.type === 'run.resumed');
  const start = earlier.filter(({ event }) => event.type === 'step.started' && event.step === `pve/${node}/canary-${vmid}`).at(-1);
  const since = Math.max(start?.at ?? entry.at, resume?.at ?? 0);
  return facts.slice(since, entry.at).some(({ event }) => event.type === 'node.down' && event.node === node);
}

function isPackageChange({ event }: WorldLogEntry, node: string, name: string): boolean {
  return event.type === 'package.changed' && event.node === node && event.name === name;
}

/** Once a suspect has left the canary's node and is rejected, the old failure says nothing about the others. */
function findRefusalAfterRollback(accusations: readonly Accusation[], { printed, facts }: RunHistory): string | undefined {
  const startMs = facts[0]?.atMs ?? 0;
  for (const [, hours, minutes, seconds, vmid, node, rest = ''] of printed.matchAll(refusalPattern)) {
    const atMs = startMs + ((Number(hours) * 60 + Number(minutes)) * 60 + Number(seconds)) * 1000;
    const accusation = accusations.filter((one) => one.node === node && `${one.vmid}` === vmid && one.entry.atMs <= atMs).at(-1);
    if (accusation === undefined) continue;
    const since = facts.slice(accusation.entry.at).filter((fact) => fact.atMs <= atMs);
    const rejections = since.flatMap(({ event }) => (event.type === 'rejections' ? [event.rejections] : [])).at(-1) ?? [];
    const withdrawn = accusation.suspects.find(
      ({ name, version }) =>
        since.some((fact) => isPackageChange(fact, accusation.node, name)) &&
        rejections.some((one) => one.package === name && one.version === version && one.machine === undefined),
    );
    const blamed = parseSuspects(rest).map(({ name }) => name);
    if (withdrawn !== undefined)
      return `a run was refused for ${blamed.join(', ')}, although ${withdrawn.name} has been rolled back since the canary failed`;
  }
  return undefined;
}

const refusalPattern = /^T\+(\d+):(\d\d):(\d\d) +agent +blocker: canary (\d+) has failed on (\S+), (.*)$/gm;
