/** The stylesheet is designed for phones first, and shares its colours with the HTML report. */
import { cssColourVariables } from '../../report/html/stylesheet.ts';

export const pageStylesheet = `${cssColourVariables}
* { box-sizing: border-box; }
html { -webkit-text-size-adjust: 100%; }
body { margin: 0; padding: 0 1rem 6rem; background: var(--paper); color: var(--ink); font: 16px/1.5 system-ui, -apple-system, "Segoe UI", Roboto, "DejaVu Sans", sans-serif; overflow-wrap: anywhere; }
header, main { max-width: 40rem; margin: 0 auto; }
header { display: flex; flex-wrap: wrap; gap: .2rem 1.2rem; align-items: baseline; padding: .8rem 0; border-bottom: 1px solid var(--line); }
header .who { margin-left: auto; }
a { color: var(--accent); text-underline-offset: .2em; text-decoration-thickness: 1px; }
header a { padding: .3rem 0; } header a:first-child { font-weight: 650; } [aria-current="page"] { color: var(--ink); text-decoration: none; }
:focus-visible { outline: 3px solid var(--accent); outline-offset: 2px; }
h1 { margin: 1.2rem 0 .5rem; font-size: 1.6rem; line-height: 1.25; font-weight: 650; letter-spacing: -.01em; text-wrap: balance; }
h2 { margin: 2rem 0 .5rem; font-size: 1.05rem; font-weight: 650; }
p { margin: .5rem 0; } .soft, time { color: var(--soft); } .soft { font-size: .9375rem; }
code { font-family: ui-monospace, "SF Mono", "DejaVu Sans Mono", Menlo, Consolas, monospace; font-size: .875em; }
.eyebrow { margin: 1.2rem 0 .8rem; color: var(--soft); }
.outcome { display: inline-block; margin-right: .6rem; padding: .1rem .75rem; border-radius: 1rem; font-weight: 600; }
.live { background: color-mix(in srgb, var(--accent) 16%, var(--paper)); color: var(--accent); } .good { background: var(--good-back); color: var(--good); } .warn { background: var(--warn-back); color: var(--warn); } .bad { background: var(--bad-back); color: var(--bad); }
.answers { display: grid; grid-template-columns: repeat(auto-fit, minmax(9.5rem, 1fr)); gap: 1px; margin: 0 0 1.2rem; border: 1px solid var(--line); border-radius: .6rem; overflow: hidden; background: var(--line); }
.answers div { padding: .6rem .9rem; background: var(--card); } .answers dt, .answers small { color: var(--soft); font-size: .875rem; line-height: 1.35; }
.answers dd { margin: 0; font-size: 1.15rem; font-weight: 600; line-height: 1.35; } .answers small { display: block; font-weight: 400; }
.note { padding: .7rem .9rem; border-radius: .5rem; color: var(--ink); }
.do li + li { margin-top: .5rem; } .do { padding-left: .9rem; border-left: 3px solid var(--accent); }
progress { appearance: none; width: 100%; height: .6rem; border: 0; border-radius: .3rem; overflow: hidden; background: var(--line); accent-color: var(--accent); }
progress::-webkit-progress-bar { background: var(--line); } progress::-webkit-progress-value { background: var(--accent); } progress::-moz-progress-bar { background: var(--accent); }
.buttons { display: flex; flex-wrap: wrap; gap: .7rem; align-items: flex-start; margin: 1.2rem 0; }
button, summary, .button { display: inline-block; min-height: 2.9rem; padding: .65rem 1rem; border: 1px solid var(--line); border-radius: .5rem; background: var(--card); color: var(--accent); font: inherit; font-weight: 600; line-height: 1.4; text-decoration: none; cursor: pointer; }
select { min-height: 2.9rem; margin: 0 .7rem 0 .3rem; padding: 0 .7rem; border: 1px solid var(--line); border-radius: .5rem; background: var(--card); color: var(--ink); font: inherit; }
.main { border-color: var(--accent); background: var(--accent); color: var(--paper); } button.bad { border-color: var(--bad); } button:disabled { opacity: .6; cursor: progress; }
details { margin: 0; } summary { list-style: none; } summary::-webkit-details-marker { display: none; }
.fold > summary::after { content: " ▾"; } .fold[open] > summary::after { content: " ▴"; }
.ask[open] { flex-basis: 100%; padding: .9rem; border: 1px solid var(--line); border-radius: .6rem; background: var(--card); } .ask summary { color: var(--ink); font-weight: 400; }
.fold > summary { min-height: 0; padding: .35rem 0; border: 0; background: none; font-weight: 400; }
ol, ul { margin: 0; padding: 0; list-style: none; }
.machines > li, .runs li { padding: .6rem 0 .6rem 1.7rem; border-top: 1px solid var(--line); position: relative; }
.machines li b { margin-right: .5rem; } .machines li::before { position: absolute; left: .1rem; color: var(--soft); content: "·"; font-weight: 700; }
.machines.turns > li::before { content: counter(list-item); font-weight: 400; } .machines li.done::before { content: "✓"; color: var(--good); } .machines li.working::before { content: "›"; color: var(--accent); }
.machines li.paused::before, .machines li.left::before { content: "!"; color: var(--bad); } .machines li.waiting { color: var(--soft); }
.machines li.fold { padding-left: 0; } .machines li.fold::before { content: none; } .fold li { padding-left: 1.7rem; position: relative; }
.steps { margin-top: .3rem; font-size: .9375rem; } .steps li { position: relative; padding: .1rem 0 .1rem 1.4rem; } .steps .now { font-weight: 600; color: var(--ink); }
.events { font-size: .875rem; line-height: 1.45; } .events li { padding: .25rem 0 .25rem 3.2rem; text-indent: -3.2rem; } .events time { display: inline-block; width: 3.2rem; text-indent: 0; font-variant-numeric: tabular-nums; }
.events .warning { color: var(--warn); } .events .err { color: var(--bad); }
.runs li { padding-left: 0; } .runs time { display: block; font-size: .875rem; }
.elsewhere { display: none; } .away .elsewhere { display: block; } .away .buttons, .away #machines, .away #events { opacity: .5; }
#said, #since { position: fixed; z-index: 1; left: 0; right: 0; bottom: 0; margin: 0; padding: .9rem 1.2rem; background: var(--ink); color: var(--paper); text-align: center; }
#said.bad { background: var(--bad-back); color: var(--bad); } #said:empty, #since:empty { display: none; } .away #said { padding-bottom: 2.6rem; } #since { padding: .4rem; }
@media (min-width: 64rem) { header, main { max-width: 72rem; } main.wide { display: grid; grid-template-columns: minmax(0, 3fr) minmax(0, 2fr); column-gap: 3rem; grid-template-rows: auto 1fr; }
  .wide #events { grid-column: 2; grid-row: 1 / 3; padding-left: 2rem; border-left: 1px solid var(--line); } main:not(.wide) > * { max-width: 46rem; } }
`;
