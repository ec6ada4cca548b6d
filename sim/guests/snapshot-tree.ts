/** The `parent` lines and the notes of a guest's snapshots. Source: PVE::AbstractConfig. */

/** The time of the snapshots that a guest starts with. */
const initialTimeS = 1_767_225_600;

interface SnapshotNode {
  parent: string | undefined;
  takenAtS: number;
  description?: string | undefined;
  /** The lines of the volumes that the guest had. */
  volumes?: Readonly<Record<string, string>> | undefined;
}

export class SimSnapshotTree {
  /** The snapshot that was last taken or rolled back to. */
  current: string | undefined;
  readonly #nodes = new Map<string, SnapshotNode>();

  /** A new snapshot becomes the guest's parent, and the children of a deleted one get its parent. */
  follow(names: readonly string[]): void {
    for (const [name, { parent }] of this.#nodes) {
      if (names.includes(name)) continue;
      this.#nodes.delete(name);
      for (const node of this.#nodes.values()) if (node.parent === name) node.parent = parent;
      if (this.current === name) this.current = parent;
    }
    for (const name of names) if (!this.#nodes.has(name)) this.add(name, initialTimeS);
  }

  add(name: string, takenAtS: number, description?: string, volumes?: SnapshotNode['volumes']): void {
    this.#nodes.set(name, { parent: this.current, takenAtS, description, volumes });
    this.current = name;
  }

  describe(name: string, description: string): void {
    const node = this.#nodes.get(name);
    if (node !== undefined) node.description = description;
  }

  formatCurrent(): string {
    return formatParent(this.current);
  }

  /**
   * @param settings - The section's other lines.
   * @param present - The guest's present lines. A migration renames a volume in the snapshots too.
   */
  formatSection(name: string, settings: string, present: Readonly<Record<string, string>>): string {
    const { parent, takenAtS = initialTimeS, description, volumes = {} } = this.#nodes.get(name) ?? {};
    const comment = description === undefined ? '' : `#${description.replaceAll(':', '%3A')}\n`;
    const volumeLines = Object.entries(volumes).map(([key, value]) => `${key}: ${present[key] ?? value}\n`);
    return `\n[${name}]\n${comment}${settings}${volumeLines.join('')}${formatParent(parent)}snaptime: ${takenAtS}\n`;
  }
}

function formatParent(parent: string | undefined): string {
  return parent === undefined ? '' : `parent: ${parent}\n`;
}
