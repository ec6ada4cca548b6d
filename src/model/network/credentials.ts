/** Credentials for the machines and services of the configuration. */

/** An API key. */
export interface ApiKeyCredentials {
  readonly key: string;
}

export interface PasswordCredentials {
  readonly user: string;
  readonly password: string;
  /** PEM certificates to trust instead of the system's CAs. */
  readonly trusts?: string;
}

export interface HeaderCredentials {
  /** As it is sent; missing if none is needed. */
  readonly authorization?: string;
  /** PEM certificates to trust instead of the system's CAs. */
  readonly trusts?: string;
}

/** By their keys in the configuration, such as `machines.network`; missing if they could not be read. */
export type CredentialsByConfigKey = Readonly<Record<string, ApiKeyCredentials | PasswordCredentials | HeaderCredentials>>;
