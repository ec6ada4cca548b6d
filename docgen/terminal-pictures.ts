/** Renders terminal output as SVG pictures that are readable on both light and dark pages. */
import { runDemo } from '../sim/rehearsal/demo.ts';
import { LiveRunView } from '../src/cli/output/live-view.ts';
import { keepFileIfOnlyNumbersDiffer } from './existing-files.ts';

/** Maps each SGR colour code of the live view to a class name and its colours on light and dark pages. */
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

/** The size of a character cell and the margin around the text are in pixels. */
const cell = { width: 8.4, height: 20, font: 14 };
const margin = 16;

interface TextStyle {
  readonly colour?: string;
  readonly bold: boolean;
  readonly dim: boolean;
}

interface TextSpan {
  /** Columns are counted from 0. */
  readonly column: number;
  readonly text: string;
  readonly style: TextStyle;
}

const plainStyle: TextStyle = { bold: false, dim: false };

/** Renders the live view of `proxroll demo` at the moment when two nodes are done and the third is rebooting. */
export async function renderDemoSvg(): Promise<string> {
  process.env['TZ'] = 'UTC';
  let frame = '';
  const view = new LiveRunView({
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

/**
 * @param captured Terminal output. An SGR sequence stays in effect across line ends.
 * @param title The description for screen readers.
 * @throws Error if the output contains an escape sequence other than SGR.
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
  let textStyle = plainStyle;
  return captured.split('\n').map((line) => {
    const pieces: TextSpan[] = [];
    let column = 0;
    for (const part of line.split(/(\u001b\[[\d;]*[A-Za-z])/)) {
      if (part.startsWith('\u001b')) textStyle = applyEscapeSequence(textStyle, part);
      else {
        pieces.push(...splitIntoSpans(part, column, textStyle));
        column += part.length;
      }
    }
    return pieces;
  });
}

/** Each table column becomes its own span, so that the columns line up in any font. */
function splitIntoSpans(text: string, column: number, textStyle: TextStyle): TextSpan[] {
  return [...text.matchAll(/\S+(?: \S+)*/g)].map((match) => ({ column: column + match.index, text: match[0], style: textStyle }));
}

function applyEscapeSequence(textStyle: TextStyle, sequence: string): TextStyle {
  const codes = /^\u001b\[([\d;]*)m$/.exec(sequence)?.[1];
  if (codes === undefined) throw new Error(`${JSON.stringify(sequence)} is no colour`);
  return codes.split(';').map(Number).reduce(applySgrCode, textStyle);
}

function applySgrCode(textStyle: TextStyle, code: number): TextStyle {
  const { colour: _, ...uncoloured } = textStyle;
  if (code === 0) return plainStyle;
  if (code === 1) return { ...textStyle, bold: true };
  if (code === 2) return { ...textStyle, dim: true };
  if (code === 22) return { ...textStyle, bold: false, dim: false };
  if (code === 39) return uncoloured;
  if (code === 49) return textStyle;
  const hue = colours[code]?.[0];
  if (hue === undefined) throw new Error(`our live view does not use colour ${code}`);
  return { ...textStyle, colour: hue };
}

function renderSpan({ column, text, style: textStyle }: TextSpan, row: number): string {
  const names = [textStyle.colour, textStyle.bold ? 'bold' : undefined, textStyle.dim ? 'dim' : undefined].filter(
    (name) => name !== undefined,
  );
  const x = (margin + column * cell.width).toFixed(1);
  const y = (margin + row * cell.height + cell.font).toFixed(1);
  const length = (text.length * cell.width).toFixed(1);
  const kind = names.length === 0 ? '' : ` class="${names.join(' ')}"`;
  return `<text x="${x}" y="${y}" textLength="${length}"${kind}>${escapeXml(text)}</text>`;
}

/** The picture uses the light colours unless the reader prefers a dark colour scheme. */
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
