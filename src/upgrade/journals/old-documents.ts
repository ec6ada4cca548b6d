/**
 * Releases up to 0.5.0 stored whole commands and checks in plans and journals. This module gives such a document its public form when it is
 * read, so that no view needs to know about them. The files stay as they are, because a journal's lines are chained by their hashes.
 */
import type { PlannedUpdateCommand } from '../../model/plan/step.ts';
import { maskPlannedHook } from '../../model/hooks/hook-secrets.ts';
import type { PlannedHook } from '../../model/hooks/hook.ts';
import { proseFields } from '../../model/run/redact-event.ts';
import { posixQuoteAll } from '../../model/text/posix-quote.ts';
import { escapeLikeHtml, redactArguments, type Redact } from '../../model/secrets/redact.ts';
import { createArgvMask, createShellCodeMask } from '../../model/secrets/echoed-arguments.ts';
import { describeArgv, describeShellCode, describeUrl, hashText, toPublicArgv } from '../../model/secrets/public-form.ts';
import { isRichText, replaceInText } from '../../model/text/rich-text.ts';

/** Matches the JSON of every document that can be the first to hold a command or a query. */
const privateTextPattern =
  /"(?:updateCommand|hooks|command|settings)":|\?|test the fix by running: |runs the update command |; (?:before|after): /;
const urlWithQueryPattern = /https?:\/\/[\x21-\x3e\x40-\x7e]{1,2000}\?[\x21-\x7e]*[^\s,;:)'"`\u2026]/g;
const certificateCommandPattern = /(?<=test the fix by running: )\S+ .+/;
/** A refusal quotes the commands of a plan that was never stored. Their end cannot be found, so this matches the rest of the text. */
const refusedCommandPattern =
  /(?<=runs the update command )(?!recipe:|[\w./:+-]+(?: \u2026 sha256:|[;,)]|$)).+|(?<=; (?:before|after): \/[^\s;]+ )(?!\u2026).+/s;
const updateOutputPattern = /(?<=last output: ).+/s;
/** Matches a changed setting from the arguments of its first command or the query of its first URL, unless they are already left out. */
const privateSettingPattern =
  /(?<=\b(?:reload|test|command): \[[^,\]]*), .*|(?<=\bupdate: )(?!"?recipe:|[\w./:+"-]*(?: ?\u2026|[,}])).*|(?<=:\/\/\S*\?)(?!\u2026).*/s;

/** Masks one plan, or the events of one journal in their order. It remembers what it has masked, because later messages quote it. */
export class OldDocumentMask {
  readonly #replacements = new Map<string, string>();
  readonly #outputMasks = new Map<string, Redact>();

  /** @param json - The text that the document was parsed from. Most documents need no masking, which it shows quickly. */
  maskDocument<T>(document: T, json: string): T {
    const isAffected = this.#replacements.size > 0 || privateTextPattern.test(json);
    return isAffected ? (this.#maskProse(this.#maskFields(document, ''), '') as T) : document;
  }

  /** Masks a report that was rendered from the journal before that was masked. */
  maskHtml(html: string): string {
    return this.#replaceKnownTexts(html, escapeLikeHtml);
  }

  #remember(text: string, masked: string): string {
    if (masked !== text) this.#replacements.set(text, masked);
    return masked;
  }

  #replaceKnownTexts(text: string, escape: (text: string) => string = (same) => same): string {
    // Longer texts come first, because one may contain another.
    return [...this.#replacements]
      .sort(([one], [other]) => other.length - one.length)
      .reduce((result, [old, masked]) => result.replaceAll(escape(old), () => escape(masked)), text);
  }

  #maskFields(value: unknown, name: string): unknown {
    if (isTextList(value)) return this.#maskList(value, name);
    if (Array.isArray(value)) return value.map((item: unknown) => this.#maskFields(item, name));
    if (typeof value !== 'object' || value === null || isRichText(value)) return value;
    if (name === 'hooks') return this.#maskHook(value as PlannedHook);
    if (name === 'updateCommand') return this.#maskUpdateCommand(value as PlannedUpdateCommand);
    return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, this.#maskFields(item, key)]));
  }

  #maskList(texts: readonly string[], name: string): readonly string[] {
    switch (name) {
      case 'command':
        this.#rememberArgv(texts);
        return toPublicArgv(texts);
      case 'answers':
      case 'probes':
        return texts.map((text) => this.#remember(text, describeUrl(text)));
      case 'output':
        return texts.map((line) => this.#maskOutput(line));
      case 'settings':
        return texts.map((text) => this.#maskSetting(text));
      default:
        return texts;
    }
  }

  #maskHook(hook: PlannedHook): PlannedHook {
    for (const argv of [hook.before, hook.after]) if (argv !== undefined) this.#rememberArgv(argv);
    return maskPlannedHook(hook);
  }

  #rememberArgv(argv: readonly string[]): void {
    const quoted = posixQuoteAll(redactArguments(argv));
    if (quoted === posixQuoteAll(toPublicArgv(argv)) || this.#outputMasks.has(quoted)) return;
    this.#outputMasks.set(quoted, createArgvMask(argv));
    this.#remember(quoted, describeArgv(argv));
  }

  #maskUpdateCommand({ sha256, summary }: PlannedUpdateCommand): PlannedUpdateCommand {
    const masked = this.#remember(summary, describeShellCode(summary, sha256));
    if (masked !== summary && !this.#outputMasks.has(summary)) this.#outputMasks.set(summary, createShellCodeMask(summary));
    return { sha256, summary: masked };
  }

  #maskOutput(output: string): string {
    const masked = [...this.#outputMasks.values()].reduce((text, mask) => mask(text), output);
    return this.#remember(output, masked);
  }

  #maskSetting(setting: string): string {
    const masked = setting.replace(privateSettingPattern, '…');
    // A report shows the name and the value of a setting apart.
    const getValue = (text: string): string => text.slice(text.indexOf(': ') + 2);
    this.#remember(getValue(setting), getValue(masked));
    return masked;
  }

  #maskProse(value: unknown, name: string): unknown {
    if (Array.isArray(value)) return value.map((item: unknown) => this.#maskProse(item, name));
    if (typeof value === 'object' && value !== null && !isRichText(value))
      return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, this.#maskProse(item, key)]));
    const isProse = proseFields.has(name) || name === 'plannedWork' || name === 'problem';
    return isRichText(value) && isProse ? replaceInText(value, (text) => this.#maskSentence(text)) : value;
  }

  #maskSentence(text: string): string {
    const [command] = certificateCommandPattern.exec(text) ?? [];
    if (command !== undefined) this.#remember(command, describeShellCode(command, hashText(command)));
    const [output] = updateOutputPattern.exec(text) ?? [];
    if (output !== undefined) this.#maskOutput(output);
    const masked = this.#replaceKnownTexts(text)
      .replace(urlWithQueryPattern, (url) => this.#remember(url, describeUrl(url)))
      .replace(refusedCommandPattern, '…');
    return this.#remember(text, masked);
  }
}

function isTextList(value: unknown): value is readonly string[] {
  return Array.isArray(value) && value.every((item) => typeof item === 'string');
}

export function maskOldDocument<T>(document: T, json: string): T {
  return new OldDocumentMask().maskDocument(document, json);
}
