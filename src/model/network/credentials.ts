/** Types for the credentials that proxroll uses to log in to configured machines and services. */

export interface ApiKeyCredentials {
  readonly key: string;
}

export interface PasswordCredentials {
  readonly user: string;
  readonly password: string;
  /** PEM certificates to trust instead of the system's CAs. */
  readonly trusts?: string;
}

export interface AuthorizationHeaderCredentials {
  /** The complete value of the `Authorization` header. It is missing if the service needs none. */
  readonly authorization?: string;
  /** PEM certificates to trust instead of the system's CAs. */
  readonly trusts?: string;
}

/** The keys are configuration paths such as `machines.network`. Credentials that could not be read are missing. */
export type CredentialsByConfigKey = Readonly<Record<string, ApiKeyCredentials | PasswordCredentials | AuthorizationHeaderCredentials>>;
