/** What real LVM and OpenZFS have answered in each sequence. The quick tier replays this file. */
import { readFileSync, writeFileSync } from 'node:fs';
import type { CommandOutcome } from '../../command.ts';

export interface RecordedAnswer extends CommandOutcome {
  readonly command: string;
}

export interface SequenceRecording {
  /** The simulator is given the pool's size, and its metadata usage after each step that changes it. */
  readonly totalBytes: number;
  readonly metadataPercents: readonly number[];
  readonly answers: readonly RecordedAnswer[];
}

export interface StorageRecordings {
  readonly versions: readonly string[];
  readonly sequences: Readonly<Record<string, SequenceRecording | undefined>>;
}

const file = new URL('recordings.json', import.meta.url);

export function readStorageRecordings(): StorageRecordings {
  return JSON.parse(readFileSync(file, 'utf8')) as StorageRecordings;
}

export function writeStorageRecordings(recordings: StorageRecordings): void {
  writeFileSync(file, `${JSON.stringify(recordings, undefined, 2)}\n`);
}
