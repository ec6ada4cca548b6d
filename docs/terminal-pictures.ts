/** Pictures of the terminal, as SVG that can be read on light and dark pages. */
import { runDemo } from '../sim/rehearsal/demo.ts';
import { homeLabWorld } from '../sim/world/presets.ts';
import { LiveView } from '../src/cli/live-view.ts';
import { keepFileIfOnlyNumbersDiffer } from './existing-files.ts';
import { SimulatedProgram } from '../test/cli/simulated-program.ts';

/** Colours that our live view uses, by the SGR code that sets them, and what they are on a light and a dark page. */
const colours: Readonly<Record<number, readonly [name: string, light: string, dark: string]>> = {
  31: ['red', '#b3261e', '#ff7b72'],
  32: ['green', '#116329', '#56d364'],
  33: ['yellow', '#7d4e00', '#e3b341'],
  36: ['cyan', '#0b5f78', '#56d4dd'],
};
const backgroundColours = ['#f6f8fa', '#151b23'] as const;
const textColours = ['#1f2328', '#e6edf3'] as const;
const dimColours = ['#59636e', '#9ba4ae'] as const;
const borderColours = ['#d1d9e0', '#3d444d'] as const;

/** In pixels: one character, and what is left free around the text. */
const cell = { width: 8.4, height: 20, font: 14 };
const margin = 16;

interface TextStyle {
  readonly colour?: string;
  readonly bold: boolean;
  readonly dim: boolean;
}

interface TextSpan {
  /** From 0. */
  readonly column: number;
  readonly text: string;
  readonly style: TextStyle;
}

const plainStyle: TextStyle = { bold: false, dim: false };

/** `docs/img/demo.svg`: the live view in the middle of `proxroll demo`. The third node reboots, two are done. */
export async function renderDemoSvg(): Promise<string> {
  process.env['TZ'] = 'UTC';
  let frame = '';
  const view = new LiveView({
    write: (text) => void (frame = text),
    isTerminal: true,
    colour: true,
    columns: () => 100,
    rows: () => 24,
    onResize: () => () => undefined,
  });
  const rebootsAt: number[] = [];
  let shown: string | undefined;
  await runDemo(
    { seed: 1, speed: 0, version: '' },
    {
      showEntry: (entry, state) => {
        if (entry.event.type === 'step.started' && entry.event.step.endsWith('/reboot')) rebootsAt.push(entry.at);
        view.showEntry(entry, state);
      },
      setEarlierRuns: (earlier) => view.setEarlierRuns(earlier),
      tick: (nowMs) => {
        view.tick(nowMs);
        if (nowMs >= (rebootsAt[2] ?? Infinity) + 40_000) shown ??= frame;
      },
    },
  );
  view.end();
  if (shown === undefined) throw new Error('no third node has rebooted for 40 s');
  const lines = shown.replace(/^\u001b\[\d+A\r\u001b\[J/, '');
  const title = 'The live view of proxroll in the middle of a run on a simulated cluster';
  return keepFileIfOnlyNumbersDiffer('docs/img/demo.svg', renderTerminalSvg(`$ proxroll demo\n${lines}`, title));
}

/** `docs/img/first-run.svg`: the first run on a home cluster without a configuration, with two answers. */
export async function renderFirstRunSvg(): Promise<string> {
  const service = await SimulatedProgram.make({ world: homeLabWorld, ownNode: 'pve1', config: '# nothing yet\n' });
  let seen = '$ proxroll run\n';
  const screen = {
    write: (text: string) => void (seen += text),
    isTerminal: true,
    hasAlternateScreen: true,
    colour: true,
    columns: () => 100,
    rows: () => 40,
    onResize: () => () => undefined,
  };
  const ask = (question: string) => {
    screen.write(`${question}y\n`);
    return Promise.resolve('y');
  };
  await service.calls(['run'], { out: screen, err: screen, prompt: ask, onInterrupt: () => () => undefined });
  // The live view is on a screen of its own.
  const left = seen.replaceAll(/\u001b\[\?1049h[^]*?\u001b\[\?1049l/g, '');
  return renderTerminalSvg(
    left,
    'The first run on three nodes with guests on local disks: proxroll offers to shut them down, shows the plan and asks',
  );
}

/**
 * @param captured text with SGR sequences, which last over line ends
 * @param title for those who cannot see the picture
 * @throws Error at an escape sequence that sets no colour
 */
function renderTerminalSvg(captured: string, title: string): string {
  const lines = parseLines(captured.replace(/\s+$/, ''));
  const columns = Math.max(...lines.flat().map(({ column, text }) => column + text.length));
  const width = Math.ceil(columns * cell.width + 2 * margin);
  const height = Math.ceil(lines.length * cell.height + 2 * margin);
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${width} ${height}" width="${width}" height="${height}" role="img">`,
    `<title>${escapeXml(title)}</title>`,
    `<style>${renderStylesheet()}</style>`,
    `<rect x="0.5" y="0.5" width="${width - 1}" height="${height - 1}" rx="8"/>`,
    ...lines.flatMap((pieces, row) => pieces.map((piece) => renderSpan(piece, row))),
    '</svg>',
    '',
  ].join('\n');
}

function parseLines(captured: string): TextSpan[][] {
  let look = plainStyle;
  return captured.split('\n').map((line) => {
    const pieces: TextSpan[] = [];
    let column = 0;
    for (const part of line.split(/(\u001b\[[\d;]*[A-Za-z])/)) {
      if (part.startsWith('\u001b')) look = applyEscapeSequence(look, part);
      else {
        pieces.push(...splitIntoSpans(part, column, look));
        column += part.length;
      }
    }
    return pieces;
  });
}

/** Columns of a table are placed one by one, so that they stay in line with any font. */
function splitIntoSpans(text: string, column: number, look: TextStyle): TextSpan[] {
  return [...text.matchAll(/\S+(?: \S+)*/g)].map((match) => ({ column: column + match.index, text: match[0], style: look }));
}

function applyEscapeSequence(look: TextStyle, sequence: string): TextStyle {
  const codes = /^\u001b\[([\d;]*)m$/.exec(sequence)?.[1];
  if (codes === undefined) throw new Error(`${JSON.stringify(sequence)} is no colour`);
  return codes.split(';').map(Number).reduce(applySgrCode, look);
}

function applySgrCode(look: TextStyle, code: number): TextStyle {
  const { colour: _, ...uncoloured } = look;
  if (code === 0) return plainStyle;
  if (code === 1) return { ...look, bold: true };
  if (code === 2) return { ...look, dim: true };
  if (code === 22) return { ...look, bold: false, dim: false };
  if (code === 39) return uncoloured;
  if (code === 49) return look;
  const hue = colours[code]?.[0];
  if (hue === undefined) throw new Error(`our live view does not use colour ${code}`);
  return { ...look, colour: hue };
}

function renderSpan({ column, text, style: look }: TextSpan, row: number): string {
  const names = [look.colour, look.bold ? 'bold' : undefined, look.dim ? 'dim' : undefined].filter((name) => name !== undefined);
  const x = (margin + column * cell.width).toFixed(1);
  const y = (margin + row * cell.height + cell.font).toFixed(1);
  const length = (text.length * cell.width).toFixed(1);
  const kind = names.length === 0 ? '' : ` class="${names.join(' ')}"`;
  return `<text x="${x}" y="${y}" textLength="${length}"${kind}>${escapeXml(text)}</text>`;
}

/** Light unless the reader prefers dark. */
function renderStylesheet(): string {
  const sheet = (at: 0 | 1) =>
    [
      `rect{fill:${backgroundColours[at]};stroke:${borderColours[at]}}text{fill:${textColours[at]}}.dim{fill:${dimColours[at]}}`,
      ...Object.values(colours).map((hue) => `.${hue[0]}{fill:${hue[at + 1]}}`),
    ].join('');
  const font = `text{font:${cell.font}px ui-monospace,'DejaVu Sans Mono',Menlo,Consolas,monospace}.bold{font-weight:bold}`;
  return `${font}${sheet(0)}@media (prefers-color-scheme:dark){${sheet(1)}}`;
}

function escapeXml(text: string): string {
  return text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;');
}
