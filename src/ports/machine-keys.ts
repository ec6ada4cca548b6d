/** The keys between proxroll and machines outside the cluster. */

export interface SshHostKey {
  readonly type: string;
  readonly key: string;
  readonly fingerprint: string;
}

export interface MachineKeys {
  /** proxroll's own key, made on first use. @returns its line for `authorized_keys`, and the file that has it */
  ensureClientKey(): Promise<{ readonly line: string; readonly file: string }>;
  /** The host keys that a machine shows now, the best first, and the fingerprints of the accepted ones. @throws Error if it shows none */
  scanHostKeys(address: string): Promise<{ readonly shown: readonly SshHostKey[]; readonly trusted: readonly string[] }>;
  /** Accepts this key and no other for the machine. */
  trust(address: string, key: SshHostKey): Promise<void>;
  /** The same for the certificate of a web server, by its fingerprint. @throws Error if it shows none */
  scanCertificate(origin: string): Promise<{ readonly shown: string; readonly trusted?: string }>;
  trustCertificate(origin: string, fingerprint: string): Promise<void>;
}
