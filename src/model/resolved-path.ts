/** The folders, files and symbolic link targets that the kernel visits when it resolves a path. */
export interface ResolvedPath {
  /** The visited entries in order, starting with `/`. `mode` has the form that `ls -l` prints, such as `drwxr-xr-x`. */
  readonly components: readonly { readonly path: string; readonly mode: string; readonly owner: string }[];
  /** The reason why the path could not be followed to its end, such as `No such file or directory`. */
  readonly error?: string;
}
