/** Stores the damage that a refresh has found after a verified turn beside that turn's journal, so that a rebuilt record has it too. */
import { z } from 'zod';
import { wasDamagedBefore } from '../../gates/failure-limits/failed-updates.ts';
import { getVersionKey } from '../../model/packages/suspect-update.ts';
import type { MachineRecord } from '../../model/records/machine-record.ts';
import { addUnverifiedTurn, unverifiedTurnSchema, type UnverifiedTurn } from '../../model/records/turn-facts.ts';
import { ignoreDiskFullError, type StateStore } from '../../ports/store.ts';
import { readJsonFile } from '../state-files/json-file.ts';
import type { RunState } from '../journal/run-state.ts';
import { findMachinePlan, listSuspectedUpdates } from '../turns/turn-updates.ts';
import { withHarmfulUpdate } from './harmful-update.ts';

const getPath = (run: string): string => `runs/${run}/late-damage.json`;

export async function readLateDamage(store: StateStore, run: string): Promise<readonly UnverifiedTurn[]> {
  return (await readJsonFile(store, getPath(run), z.array(unverifiedTurnSchema))) ?? [];
}

export async function storeLateDamage(store: StateStore, turn: UnverifiedTurn): Promise<void> {
  await ignoreDiskFullError(store.write(getPath(turn.run), JSON.stringify([...(await readLateDamage(store, turn.run)), turn])));
}

/** @param state - The run of that turn, whose update is suspect from now on. It is missing if its journal cannot be read. */
export function addLateDamage(record: MachineRecord, turn: UnverifiedTurn | undefined, state: RunState | undefined): MachineRecord {
  if (turn === undefined) return record;
  const damaged = { ...record, recheck: undefined, unverified: addUnverifiedTurn(record.unverified, turn) };
  const plan = state && findMachinePlan(turn.title, state);
  // Damage that returns after a repair keeps the time of its first failure.
  const isKnown = record.unverified?.some(({ run }) => run === turn.run) === true || wasDamagedBefore(turn.run, record);
  if (state === undefined || plan === undefined || isKnown) return damaged;
  const versions = listSuspectedUpdates(plan, state).map(getVersionKey);
  if (turn.verdict === 'doubtful') return { ...damaged, unverified: addUnverifiedTurn(record.unverified, { ...turn, versions }) };
  return withHarmfulUpdate(damaged, { versions, isInstalled: true, atMs: turn.sinceMs }, state);
}
