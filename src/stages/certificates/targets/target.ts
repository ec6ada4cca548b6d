/** A target is the server that uses a certificate. Each kind of server stores it differently, but all are verified by a TLS handshake. */
import type { HostShell } from '../../../clients/core/command.ts';
import type { ServerAddress } from '../../../ports/net.ts';
import type { TlsKeyPairPaths } from '../clients/key-files.ts';
import type { RichText } from '../../../model/text/rich-text.ts';

export interface CertificateTarget {
  /** The host on which the new private key is generated. */
  readonly hostShell: HostShell;
  readonly files: TlsKeyPairPaths;
  /** The installed PEM chain, or empty if there is none. The server may not have loaded it yet. */
  readonly certificate: string;
  /** Clients connect to this address and should get the certificate under each of `names`. */
  readonly server: ServerAddress;
  readonly names: readonly string[];
  /** Hostnames that the server uses this certificate for, but that are missing from the configuration. */
  readonly unconfiguredNames: readonly string[];
  /** The server needs the CA certificate in the chain, even if there is no intermediate CA. */
  readonly needsCaCertificate?: true;
  /**
   * Installs the new key pair and keeps the old one. It is safe to call this twice.
   *
   * @throws CertificateTargetError if the administrator has to fix something.
   */
  installNext(): Promise<void>;
  /** Restores the old key pair, if there is one. */
  restorePrevious(): Promise<void>;
  /**
   * Reloads the server without dropping connections.
   *
   * @throws CertificateTargetError if the server would not start with this certificate.
   */
  reload(): Promise<void>;
}

export class CertificateTargetError extends Error {
  override readonly name = 'Misplaced';
  constructor(
    readonly why: string,
    readonly advice: RichText,
  ) {
    super(why);
  }
}
