/** Tells a failure of the network or of a mirror from one that only the administrator can fix, such as an expired key. */

const outagePatterns: readonly RegExp[] = [
  /Temporary failure resolving|Could not resolve|Something wicked happened resolving/,
  /(?:Could not|Unable to) connect|Cannot initiate the connection|Connection (?:failed|timed out|reset)|Error reading from server/,
  // A TLS handshake breaks off. apt 2.6 uses GnuTLS, and 3.0 OpenSSL.
  /non-properly terminated|Error in the pull function|unexpected eof while reading|Could not wait for server fd/,
  / {2}(?:408|429|5\d\d) {2}|Invalid response from proxy: HTTP\/1\.\d 5\d\d/,
  // A router without an uplink may answer with a page of its own.
  /does the network require authentication/,
  /Mirror sync in progress|Hash Sum mismatch/,
];

/** @param log - apt's output with `LC_ALL=C`. */
export function isRepositoryOutage(log: string): boolean {
  return outagePatterns.some((pattern) => pattern.test(log));
}

/** Returns true if a server no longer has a repository, or no longer renews its signature. */
export function isRepositoryGone(log: string): boolean {
  return /\b404 +Not Found|(?:Status code:|HTTP) 404\b|(?:not have|no longer has) a Release file|Release is expired/.test(log);
}
