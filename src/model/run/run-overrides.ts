/** The settings that options override for one run, which keeps them when it is resumed. */
export interface RunOverrides {
  readonly reboot?: 'never';
  readonly after_first_node?: 'wait';
}

export function formatOverrideOptions({ reboot, after_first_node }: RunOverrides = {}): readonly string[] {
  return [...(reboot === undefined ? [] : ['--no-reboot']), ...(after_first_node === undefined ? [] : ['--pause-after-first-node'])];
}
