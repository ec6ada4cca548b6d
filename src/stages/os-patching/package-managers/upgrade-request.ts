/** Says which part of an upgrade dnf or apk is to simulate or install. The default is all of it. */
export interface UpgradeRequest {
  /** The packages that keep their version. */
  readonly ignored?: readonly string[];
  /** Only these packages are upgraded, with what they need. apk is never asked for that, because it marks no security updates. */
  readonly chosen?: readonly string[];
  /** Lets dnf leave out an update that it cannot install, as apk always does. */
  readonly mayKeepBack?: boolean;
}
