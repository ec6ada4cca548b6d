/** Tells a failure of the network or of a mirror from one that only the administrator can fix, such as an expired key. */

const outagePattern =
  /Temporary failure resolving|Could not resolve|Something wicked happened resolving|(?:Could not|Unable to) connect|Cannot initiate the connection|Connection (?:failed|timed out)|Error reading from server|Mirror sync in progress|Hash Sum mismatch|\b(?:429|5\d\d) {2}[A-Z]/;

/** @param log - apt's output with `LC_ALL=C`. */
export function isRepositoryOutage(log: string): boolean {
  return outagePattern.test(log);
}
