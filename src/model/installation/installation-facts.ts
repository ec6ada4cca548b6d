/** Describes what `proxroll service` finds on a machine before it changes anything. */

export interface PathPermissions {
  readonly path: string;
  readonly uid: number;
  readonly gid: number;
  /** The permission bits, such as `0o755`. */
  readonly mode: number;
  readonly isFolder: boolean;
}

export interface ExecutableLocation {
  /** The path of the executable, with all symbolic links resolved. */
  readonly path: string;
  /** The executable, the files that belong to it, and all folders above them, outermost first. */
  readonly permissions: readonly PathPermissions[];
  /** The files that should belong to it but do not exist. */
  readonly missingFiles: readonly string[];
}

export interface InstallationFacts {
  readonly isSystemdRunning: boolean;
  readonly isDebianPackageInstalled: boolean;
  readonly program: ExecutableLocation;
  readonly nodeJs: ExecutableLocation;
}
