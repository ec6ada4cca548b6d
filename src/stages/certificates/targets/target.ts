/** Where a certificate is used: each kind of server keeps it in its own way, and all are asked over TLS in the same way. */
import type { HostShell } from '../../../clients/core/command.ts';
import type { ServerAddress } from '../../../ports/net.ts';
import type { KeyFiles } from '../clients/key-files.ts';

export interface CertificateTarget {
  /** Where the next key is made. */
  readonly on: HostShell;
  readonly files: KeyFiles;
  /** That of the server first; empty if there is none. It may not be in use yet. */
  readonly certificate: string;
  /** Clients get it here, under each of these names. */
  readonly server: ServerAddress;
  readonly names: readonly string[];
  /** Names that use it, and that the configuration does not list. */
  readonly unconfiguredNames: readonly string[];
  /** It needs the CA certificate too, even if that has signed directly. */
  readonly needsCaCertificate?: true;
  /** Installs the next pair and keeps the old one. Safe to repeat. @throws CertificateTargetError if a person has to do something */
  installNext(): Promise<void>;
  /** Restores the old pair, if there is one. */
  restorePrevious(): Promise<void>;
  /** Reloads the server without interruption. @throws CertificateTargetError if it would not start with this certificate */
  reload(): Promise<void>;
}

export class CertificateTargetError extends Error {
  override readonly name = 'Misplaced';
  constructor(
    readonly why: string,
    readonly next: string,
  ) {
    super(why);
  }
}
