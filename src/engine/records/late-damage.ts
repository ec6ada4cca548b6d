/** Stores the damage that a refresh has found after a verified turn beside that turn's journal, so that a rebuilt record has it too. */
import { z } from 'zod';
import type { MachineRecord } from '../../model/records/machine-record.ts';
import { addUnverifiedTurn, unverifiedTurnSchema, type UnverifiedTurn } from '../../model/records/turn-facts.ts';
import { ignoreDiskFullError, type StateStore } from '../../ports/store.ts';
import { readJsonFile } from '../state-files/json-file.ts';

const getPath = (run: string): string => `runs/${run}/late-damage.json`;

export async function readLateDamage(store: StateStore, run: string): Promise<readonly UnverifiedTurn[]> {
  return (await readJsonFile(store, getPath(run), z.array(unverifiedTurnSchema))) ?? [];
}

export async function storeLateDamage(store: StateStore, turn: UnverifiedTurn): Promise<void> {
  await ignoreDiskFullError(store.write(getPath(turn.run), JSON.stringify([...(await readLateDamage(store, turn.run)), turn])));
}

export function addLateDamage(record: MachineRecord, turn: UnverifiedTurn | undefined): MachineRecord {
  return turn === undefined ? record : { ...record, recheck: undefined, unverified: addUnverifiedTurn(record.unverified, turn) };
}
