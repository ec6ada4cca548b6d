/**
 * While a guest that a run has broken stays broken, its last good copy exists and no view calls it healthy.
 *
 * The simulated world alone says what is broken and which copy is good. No journal or record is read, so it makes no difference which run
 * made the copy, or whether runs overlap.
 */
import assert from 'node:assert/strict';
import type { SimGuest } from '../../../sim/guests/guest.ts';
import type { SimulatedProgram } from '../../cli/simulated-program.ts';
import { answering } from '../../web/page-fixture.ts';
import { getPageText } from '../../web/page-text.ts';

interface Damage {
  readonly units: readonly string[];
  /** It is missing if the guest had no copy, or if its owner has deleted it. */
  goodCopy: string | undefined;
}

class BrokenGuestInvariant {
  readonly #damages = new Map<SimGuest, Damage>();
  /** The copies that were made of each guest while it worked, oldest first. */
  readonly #goodCopies = new Map<SimGuest, readonly string[]>();
  readonly #seenCopies = new Set<string>();

  constructor(
    private readonly program: SimulatedProgram,
    private readonly call: SimulatedProgram['calls'],
    private readonly includesWebUi: boolean,
  ) {
    program.world.log.listen(() => this.#noteCopies());
  }

  async checkAround<T>(work: () => Promise<T>): Promise<T> {
    this.#forgetRepaired();
    for (const [guest, damage] of this.#damages) damage.goodCopy = this.#listCopies(guest).find((copy) => copy === damage.goodCopy);
    const working = this.program.world.guests.all.filter((guest) => listBrokenUnits(guest).length === 0);
    const result = await work();
    for (const guest of working) this.#damages.set(guest, { units: listBrokenUnits(guest), goodCopy: this.#goodCopies.get(guest)?.at(-1) });
    this.#forgetRepaired();
    for (const [guest, { goodCopy }] of this.#damages) {
      assert.ok(
        goodCopy === undefined || this.#listCopies(guest).includes(goodCopy),
        `${guest.title} is broken, but its last good copy ${goodCopy} is gone`,
      );
      await this.#checkCommands(guest);
      if (this.includesWebUi) await this.#checkWebUi(guest);
    }
    return result;
  }

  accept(name: string | undefined): void {
    for (const guest of this.#damages.keys()) if (name === guest.name || name === String(guest.vmid)) this.#damages.delete(guest);
  }

  #forgetRepaired(): void {
    for (const [guest, { units }] of this.#damages)
      if (!this.program.world.guests.all.includes(guest) || !listBrokenUnits(guest).some((unit) => units.includes(unit)))
        this.#damages.delete(guest);
  }

  #noteCopies(): void {
    for (const guest of this.program.world.guests.all) {
      const copies = this.#listCopies(guest);
      const added = copies.filter((copy) => !this.#seenCopies.has(copy));
      for (const copy of added) this.#seenCopies.add(copy);
      if (listBrokenUnits(guest).length === 0)
        this.#goodCopies.set(guest, [...(this.#goodCopies.get(guest) ?? []).filter((copy) => copies.includes(copy)), ...added]);
    }
  }

  #listCopies({ vmid, snapshots }: SimGuest): readonly string[] {
    const { backups } = this.program.world;
    return [
      ...backups.all.flatMap((backup) => (backup.vmid === vmid ? backups.getVolid(backup) : [])),
      ...snapshots.map((name) => `${vmid}@${name}`),
    ];
  }

  async #checkCommands({ vmid, title, name }: SimGuest): Promise<void> {
    const status = await this.call(['status']);
    const updates = await this.call(['updates', String(vmid)]);
    assert.ok(
      new RegExp(`\\(guest\\s${vmid},\\ssince|The\\s+same\\s+goes[^.]*\\b${name}\\b`).test(status.out),
      `${title} is broken, but status shows no problem:\n${status.out}`,
    );
    assert.ok(status.exit !== 0 || status.out.includes('no longer watched'), `${title} is broken, but status exits with 0:\n${status.out}`);
    assert.doesNotMatch(
      status.out,
      /^(?!.*checked machine).*(up to date|(none|No machine) needs attention)/,
      `${title} is broken, but status calls all machines up to date`,
    );
    assert.ok(
      updates.out.replaceAll(/\s+/g, ' ').includes(`(guest ${vmid}, since `) && !updates.out.includes(`${title} (${name}): up to date`),
      `${title} is broken, but updates says:\n${updates.out}`,
    );
    const series = this.program.metricsTexts.at(-1)?.text.split('\n') ?? [];
    assert.ok(
      !series.some((line) => line.includes(title) && line.includes('status="up-to-date"')),
      `${title} is broken, but its metric says up-to-date`,
    );
  }

  async #checkWebUi({ vmid, title, name }: SimGuest): Promise<void> {
    const page = await answering([], { isServiceActive: false, sinceMs: this.program.clock.now() - Date.now() });
    try {
      for (const [path, text] of this.program.disk.files) await page.store.write(path, text, 'passing');
      for (const path of [`/?q=${encodeURIComponent(title)}`, `/machines/guest/${vmid}`]) {
        const text = getPageText((await page.get(path)).body);
        assert.ok(
          text.replaceAll(' ,', ',').includes(`${title} (${name}), since`) && text.includes('Needs repair') && !text.includes('Up to date'),
          `${title} is broken, but ${path} says:${text}`,
        );
      }
    } finally {
      page.close();
    }
  }
}

/** A service that will only crash later is not broken yet. */
function listBrokenUnits({ inside }: SimGuest): readonly string[] {
  if (inside === undefined) return [];
  const { failedUnits, starts } = inside;
  return [...failedUnits, ...[...starts.crashLoops].filter((name) => (starts.get(name)?.restarts ?? 0) > 0)];
}

/** Checks the invariant after each start of the service and each refresh. The web UI needs a login server, so it is only read on request. */
export function enforceBrokenGuestInvariant(program: SimulatedProgram, { includesWebUi = false } = {}): void {
  const [runs, calls] = [program.runs.bind(program), program.calls.bind(program)];
  const invariant = new BrokenGuestInvariant(program, calls, includesWebUi);
  program.runs = (argv) => invariant.checkAround(() => runs(argv));
  program.calls = async (argv, ...rest) => {
    if (argv.includes('--refresh')) return invariant.checkAround(() => calls(argv, ...rest));
    const output = await calls(argv, ...rest);
    if (argv[0] === 'updates' && argv.includes('--accept') && output.exit === 0) invariant.accept(argv[1]);
    return output;
  };
}
