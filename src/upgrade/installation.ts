/** Replaces the configuration and the state files of an earlier release, and keeps each original. Journals stay as they are. */
import { withStoreLock } from '../engine/locks/store-lock.ts';
import type { Ports } from '../ports/ports.ts';
import { convertStateFile, listStateFiles } from './state-files.ts';

const originalsFolder = 'before-upgrade';
const formatPath = 'format';
const currentFormat = '6\n';

/** A configuration that has old keys. */
export interface OldConfigFile {
  readonly text: string;
  /** Writes the converted text in one step. */
  readonly replace: () => Promise<void>;
}

/**
 * Each original is on disk before its file is replaced, so a kill or a full disk loses nothing, and the next call does the rest.
 *
 * @param ports - Its store must return the files as they are.
 * @returns The files that were converted. There are none while another process has the run's lock.
 * @throws DiskFullError
 */
export async function upgradeInstallation(ports: Pick<Ports, 'store' | 'clock'>, config?: OldConfigFile): Promise<readonly string[]> {
  const { store } = ports;
  const isStateCurrent = (await store.read(formatPath)) === currentFormat;
  const runLock = isStateCurrent && config === undefined ? 'busy' : await store.lock('run');
  if (runLock === 'busy') return [];
  try {
    const converted = isStateCurrent ? [] : await convertState(ports);
    if (config === undefined) return converted;
    await store.write(`${originalsFolder}/config.yaml`, config.text);
    await config.replace();
    return [...converted, 'config.yaml'];
  } finally {
    await runLock.release();
  }
}

async function convertState(ports: Pick<Ports, 'store' | 'clock'>): Promise<readonly string[]> {
  const { store } = ports;
  const converted: string[] = [];
  let isComplete = true;
  for (const { path, lock } of await listStateFiles(store)) {
    const convert = async (): Promise<void> => {
      const old = await store.read(path);
      const current = await convertStateFile(path, old, store);
      if (current === undefined || current === old) return;
      if (old !== undefined) await store.write(`${originalsFolder}/${path}`, old);
      await store.write(path, current);
      converted.push(path);
    };
    await (lock === undefined ? convert() : withStoreLock(ports, lock, convert, () => void (isComplete = false)));
  }
  if (isComplete) await store.write(formatPath, currentFormat);
  return converted;
}
