/** Installs and removes the systemd units and support files of a proxroll that did not come from the Debian package. */
import type { InstallationFacts } from '../model/installation/installation-facts.ts';

export interface ServiceInstaller {
  inspect(): Promise<InstallationFacts>;
  /** Checks whether this machine is a Proxmox VE node whose systemd does not know `proxroll.service`. */
  isServiceMissingOnNode(): Promise<boolean>;
  isServiceActive(): Promise<boolean>;
  hasStoredRuns(): boolean;
  /** Installs or updates the files. It never starts or interrupts a run. */
  install(): Promise<'installed' | 'updated'>;
  /** Writes the code cache, with which commands start faster. Returns the reason if that fails. */
  writeCodeCache(): Promise<string | undefined>;
  /**
   * Stops and removes what `install` has installed. The configuration and the state folder are kept.
   *
   * @param metricsFolder The textfile collector's folder. proxroll's file in it is removed, because it would become stale.
   */
  uninstall(metricsFolder: string): Promise<'removed' | 'not-installed'>;
}
