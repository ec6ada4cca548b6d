/** Everything that the kernel passes through when it resolves a path, including the targets of symbolic links. */
export interface ResolvedPath {
  /** The root folder comes first. `mode` has the form that `ls -l` prints, such as `drwxr-xr-x`. */
  readonly components: readonly { readonly path: string; readonly mode: string; readonly owner: string }[];
  /** The reason why the path could not be followed to its end, such as `No such file or directory`. */
  readonly error?: string;
}
