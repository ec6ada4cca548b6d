/** Manages the SSH keys and TLS certificates that proxroll uses to trust machines outside the cluster. */

export interface SshHostKey {
  readonly type: string;
  readonly key: string;
  readonly fingerprint: string;
}

export interface MachineTrustStore {
  /**
   * Creates proxroll's SSH key on first use.
   *
   * @returns The line for `authorized_keys` and the path of the file that contains it.
   */
  ensureClientKey(): Promise<{ readonly line: string; readonly file: string }>;
  /**
   * Returns the host keys that the machine presents, best first, and the fingerprints of the keys that are already trusted.
   *
   * @throws Error if the machine presents no key.
   */
  scanHostKeys(address: string): Promise<{ readonly shown: readonly SshHostKey[]; readonly trusted: readonly string[] }>;
  /** Trusts this key for the machine and replaces any keys trusted before. */
  trust(address: string, key: SshHostKey): Promise<void>;
  /**
   * Returns the fingerprint of the certificate that a web server presents, and the fingerprint that is already trusted for that server.
   *
   * @throws Error if the server presents no certificate.
   */
  scanCertificate(origin: string): Promise<{ readonly shown: string; readonly trusted?: string }>;
  trustCertificate(origin: string, fingerprint: string): Promise<void>;
}
