/** `sealgate apply`: the gateway's settings in the log, from a file and into one. */
import { writeFileSync } from 'node:fs';
import { basename } from 'node:path';
import type { Plan } from '#node/admin/apply/declared-file.ts';
import { CommandFailed } from './admin-client.ts';
import { type Command, counted, outFile, printable, UsageError } from './command.ts';

/** It knows the schemas of all procedures, which no other command has to load. */
const declaredFile = () => import('#node/admin/apply/declared-file.ts');

const titleOf = ({ sign, path }: Plan['steps'][number]): string => `${sign} ${path.join(' ')}`;

const applyFile: Command = {
  usage: 'apply -f FILE [--dry-run] [--prune] [--reason TEXT]',
  does: 'makes domains, operators, rules and policies as a YAML file says, and prints the difference; removes nothing without `--prune`',
  options: ['f', 'file', 'reason'],
  switches: ['dry-run', 'prune'],
  async run({ admin, print, words, options }) {
    const [file, another] = [options.f, options.file, ...words].filter((given) => typeof given === 'string');
    if (!file || another !== undefined) throw new UsageError('one file is needed');
    const reason = String(options.reason ?? `apply ${printable(basename(file))}`);
    const { problems, doubts, steps } = await (await declaredFile()).planFile(
      admin,
      file,
      options.prune === true,
    );
    if (problems.length > 0) {
      print({ problems, doubts, changes: [], applied: 0 }, [...problems, 'Nothing was changed.']);
      return false;
    }
    const { applied, told, failure } = await runSteps(options['dry-run'] ? [] : steps, reason);
    const changes = steps.map(({ sign, path, lines }) => ({ sign, path, lines }));
    const all = counted(steps.length, 'change', 'changes');
    const done = options['dry-run'] ? `${all}; nothing was changed (--dry-run).` : `${all} made.`;
    const end =
      failure === null
        ? [steps.length === 0 ? 'No change: the gateway is as the file says.' : done]
        : [failure, `${applied} of ${all} made. Apply the file again to make the rest.`];
    print({ problems: failure === null ? [] : [failure], doubts, changes, applied, told }, [
      ...steps.flatMap((step) => [titleOf(step), ...step.lines.map((line) => `    ${line}`)]),
      ...doubts.map((doubt) => `! ${doubt}`),
      ...told,
      ...end,
    ]);
    return failure === null;
  },
};

/** Stops at the first refusal. What the steps before it had to tell, such as a password, is not lost by that. */
async function runSteps(
  steps: Plan['steps'],
  reason: string,
): Promise<{ applied: number; told: string[]; failure: string | null }> {
  const { StepFailed } = await import('#node/admin/apply/section.ts');
  const told: string[] = [];
  for (const [applied, step] of steps.entries()) {
    try {
      const answer = await step.run(reason);
      if (typeof answer === 'string') told.push(answer);
    } catch (error) {
      if (!(error instanceof CommandFailed || error instanceof StepFailed)) throw error;
      return { applied, told, failure: `${step.place}: ${step.path.join('.')}: ${error.message}` };
    }
  }
  return { applied: steps.length, told, failure: null };
}

const applyExport: Command = {
  usage: 'apply export [--out FILE]',
  does: 'writes what the gateway has now as a file for `sealgate apply`',
  options: ['out'],
  async run(context) {
    const out = context.options.out === undefined ? null : outFile(context);
    const { value, text } = await (await declaredFile()).presentState(context.admin);
    if (out !== null) writeFileSync(out, text);
    // Not through `print`, which takes tabs and marks of direction out of texts.
    if (out === null && !context.options.json) console.log(text.trimEnd());
    else context.print(value, [`written to ${out}`]);
    return true;
  },
};

export const APPLY_COMMANDS: Readonly<Record<string, Command>> = {
  apply: applyFile,
  'apply export': applyExport,
};
