/**
 * Reads the commands out of a guide, and runs them as printed.
 *
 * Every block fenced as `sh` counts. The paragraph before it names the machine: "on gateway 1", "on gateway 2", "on either
 * gateway" (the first), or "on both gateways" or "on each gateway" (one command each).
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import type { CliResult } from './run-cluster.ts';

export type GuideMachineName = 'gateway-1' | 'gateway-2';

export interface GuideCommand {
  /** The heading that it stands under. */
  readonly section: string;
  readonly machine: GuideMachineName;
  /** For a shell, with its continuation lines and its here-document. */
  readonly text: string;
}

export interface GuideMachine {
  shell(text: string): Promise<CliResult>;
}

export interface FinishedCommand extends GuideCommand, CliResult {}

export interface GuideHooks {
  /** Does what the guide asks for in prose. Returns the text to run if it fills in a placeholder, such as a token. */
  before?(
    command: GuideCommand,
    earlier: readonly FinishedCommand[],
  ): Promise<string | undefined> | string | undefined;
  after?(command: FinishedCommand): Promise<void> | void;
}

const MACHINES: Readonly<Record<string, readonly GuideMachineName[]>> = {
  'gateway 1': ['gateway-1'],
  'gateway 2': ['gateway-2'],
  'either gateway': ['gateway-1'],
  'both gateways': ['gateway-1', 'gateway-2'],
  'each gateway': ['gateway-1', 'gateway-2'],
};
const MACHINE_PHRASE = new RegExp(`\\bon (${Object.keys(MACHINES).join('|')})\\b`, 'gi');
const HEADING_OR_BLOCK = /^#+ (?<heading>.+)$|^(?<indent> *)```(?<language>\w*)\n(?<body>[\s\S]*?)^ *```$/gm;
/** A line with its continuation lines, and the here-document that it opens. */
const COMMAND = /^(?![#\n])(?:.*\\\n)*(?:.*<<'?(\w+)'?.*\n[\s\S]*?^\1$|.+)/gm;

export function parseGuide(markdown: string): GuideCommand[] {
  const commands: GuideCommand[] = [];
  let section = '';
  for (const { groups = {}, index } of markdown.matchAll(HEADING_OR_BLOCK)) {
    const { heading, indent = '', language, body = '' } = groups;
    section = heading ?? section;
    if (language !== 'sh') continue;
    const paragraph = markdown.slice(0, index).trimEnd().split('\n\n').at(-1) ?? '';
    const phrase = [...paragraph.replaceAll(/\s+/g, ' ').matchAll(MACHINE_PHRASE)].at(-1)?.[1];
    assert.ok(phrase, `the paragraph before these commands names no machine:\n${body}`);
    const script = body.replaceAll(new RegExp(`^${indent}`, 'gm'), '');
    for (const machine of MACHINES[phrase.toLowerCase()])
      for (const [text] of script.matchAll(COMMAND)) commands.push({ section, machine, text });
  }
  return commands;
}

export const readGuide = (file: string): GuideCommand[] => parseGuide(readFileSync(file, 'utf8'));

/** Runs each command once, and fails at the first that does not exit with 0. */
export async function runGuide(
  commands: readonly GuideCommand[],
  machines: Readonly<Record<GuideMachineName, GuideMachine>>,
  hooks: GuideHooks = {},
): Promise<FinishedCommand[]> {
  const finished: FinishedCommand[] = [];
  for (const command of commands) {
    const text = (await hooks.before?.(command, finished)) ?? command.text;
    const result = { ...command, text, ...(await machines[command.machine].shell(text)) };
    finished.push(result);
    assert.equal(result.code, 0, formatTranscript(finished));
    await hooks.after?.(result);
  }
  return finished;
}

export const formatTranscript = (commands: readonly FinishedCommand[]): string =>
  commands.map(({ machine, text, error, out }) => `${machine}# ${text}\n${error}${out}`).join('\n');
