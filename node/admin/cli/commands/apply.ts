/** `sealgate apply`: declarative configuration from a YAML file, and its export. */

import { writeFileSync } from 'node:fs';
import { basename } from 'node:path';
import type { Plan } from '#node/admin/apply/plan.ts';
import { CommandFailed } from '#node/admin/client/admin-client.ts';
import { type Commands, command, dryRun, flag, option, optionalArg, UsageError } from '../core/command.ts';
import { indent, plural, printable } from '../core/output.ts';
import { outputFile } from '../core/values.ts';

/** Loaded on demand, because it imports the schemas of all procedures. */
const loadPlanner = () => import('#node/admin/apply/plan.ts');

export const commands: Commands = {
  apply: command({
    summary: 'Make the configuration match a YAML file, and print the changes',
    details: 'Covers domains, operators, rules and policies.',
    args: { path: optionalArg('FILE') },
    options: {
      file: { ...option('FILE', 'The file, if it is not given as an argument'), short: 'f' },
      dryRun,
      prune: flag('Also remove what the file does not contain'),
      reason: option('TEXT', 'Reason, recorded in the audit log (default: the file name)'),
    },
    async run({ api, print }, input) {
      const file = input.file ?? input.path;
      if (!file || (input.file !== undefined && input.path !== undefined))
        throw new UsageError('exactly one file is required');
      const { planFile } = await loadPlanner();
      const { problems, warnings, steps } = await planFile(api, file, { prune: input.prune });
      // In the JSON output, `doubts` holds the warnings and `told` the notes returned by the steps (legacy name).
      if (problems.length > 0) {
        print({ problems, doubts: warnings, changes: [], applied: 0 }, problems, 'Nothing was changed.');
        return false;
      }
      const { applied, notes, failures } = await runSteps(
        input.dryRun ? [] : steps,
        input.reason ?? `apply ${printable(basename(file))}`,
      );
      const changes = steps.map(({ sign, path, lines }) => ({ sign, path, lines }));
      const total = plural(steps.length, 'change');
      const outcome = input.dryRun ? `${total}; nothing was changed (--dry-run).` : `${total} made.`;
      const success = steps.length === 0 ? 'No changes: the gateway matches the file.' : outcome;
      print(
        { problems: failures, doubts: warnings, changes, applied, told: notes }, // legacy name
        steps.map(({ sign, path, lines }) => [`${sign} ${path.join(' ')}`, indent('    ', lines)]),
        indent('! ', warnings),
        notes,
        failures.length === 0
          ? success
          : [failures, `${applied} of ${total} made. Apply the file again to make the rest.`],
      );
      return failures.length === 0;
    },
  }),

  'apply export': command({
    summary: 'Export the current configuration as a file for `sealgate apply`',
    options: { out: option(outputFile, 'File to write (default: standard output)') },
    async run({ api, json, print }, { out }) {
      const { exportState } = await loadPlanner();
      const { value, text } = await exportState(api);
      if (out !== undefined) writeFileSync(out, text);
      // Bypasses `print`, which would strip tabs and directional marks from the values.
      if (out === undefined && !json) console.log(text.trimEnd());
      else print(value, `written to ${out}`);
    },
  }),
};

/**
 * Stops at the first failure, but keeps the notes of earlier steps, such as a generated password. A step that needs
 * approval does not stop the others, so that one run requests all approvals; only removals wait for it.
 */
async function runSteps(steps: Plan['steps'], reason: string) {
  const notes: string[] = [];
  const failures: string[] = [];
  let applied = 0;
  for (const step of steps) {
    if (step.sign === '-' && failures.length > 0) break;
    try {
      const result = await step.run(reason);
      if (typeof result === 'string') notes.push(result);
      applied += 1;
    } catch (error) {
      if (!(error instanceof CommandFailed)) throw error;
      failures.push(`${step.location}: ${step.path.join('.')}: ${error.message}`);
      if (error.refusal !== 'needs-consent') break;
    }
  }
  return { applied, notes, failures };
}
