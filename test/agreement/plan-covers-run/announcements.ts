/** Reads what a plan announces: its JSON, and the names that the advance notice and the start dialog contain. */
import type { NotificationMessage } from '../../../src/model/notifications/message.ts';
import type { PlannedInterruption } from '../../../src/model/plan/planned-interruptions.ts';
import type { MachineStep } from '../../../src/model/plan/step.ts';
import type { SimulatedProgram } from '../../cli/simulated-program.ts';
import { answering } from '../../web/page-fixture.ts';

export interface JsonPlan {
  readonly blocked: boolean;
  readonly interruptions: readonly PlannedInterruption[];
  readonly plan: {
    readonly machines?: readonly { readonly guest?: { readonly vmid: number }; readonly steps: readonly Pick<MachineStep, 'backup'>[] }[];
  };
}

/** The values of the advance notice, by the names that webhooks get. */
export type NoticeFacts = Readonly<Record<string, string | undefined>>;

/** A cluster that cannot be planned has only findings. */
export async function readPlan(program: SimulatedProgram): Promise<JsonPlan> {
  const printed = JSON.parse((await program.calls(['plan', '--json'])).out) as Partial<JsonPlan>;
  return { blocked: true, interruptions: [], plan: {}, ...printed };
}

export async function sendAdvanceNotice(program: SimulatedProgram): Promise<NoticeFacts> {
  let notice: NotificationMessage | undefined;
  program.onTold = (_receiver, message) => (notice = message);
  // A run is otherwise announced only once.
  for (const path of program.disk.files.keys()) if (path.endsWith('told-ahead')) program.disk.files.delete(path);
  program.nextStartMs = Math.ceil(program.clock.now()) + 3_600_000;
  await program.calls(['notify', 'plan']);
  return Object.fromEntries(notice?.facts.map(({ name, value }) => [name, String(value)]) ?? []);
}

/** Returns the dialog's HTML, or `undefined` if the web UI does not offer to start the latest plan. */
export async function openStartDialog(program: SimulatedProgram): Promise<string | undefined> {
  const page = await answering([], { isServiceActive: false });
  try {
    for (const [path, text] of program.disk.files) if (path.startsWith('plans/')) await page.store.write(path, text);
    page.skip(program.clock.now() - page.now());
    return /id="confirm-start[^]*?<form/.exec((await page.get('/plan')).body)?.[0];
  } finally {
    page.close();
  }
}

export function mentions(text: string | undefined, name: string): boolean {
  return new RegExp(`(?<![\\w(-])${name}(?![\\w-])`).test(text ?? '');
}
