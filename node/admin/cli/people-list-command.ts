/** `sealgate people enroll-list`: everybody in a CSV or LDIF file, with a result for each. */
import { readFileSync } from 'node:fs';
import type { EnrolledEntry } from '#node/admin/features/users/users/users-types.ts';
import { type Command, UsageError } from './command.ts';

export const peopleEnrollList: Command = {
  usage: 'people enroll-list FILE [--reason TEXT]',
  does: 'adds everybody in a CSV or LDIF file, and says who was refused',
  options: ['reason'],
  async run({ admin, words, options, print }) {
    const [file] = words;
    if (!file) throw new UsageError('a file is needed');
    const entries = await admin.change<EnrolledEntry[]>('people.enrollList', {
      base64: readFileSync(file).toString('base64'),
      reason: String(options.reason ?? ''),
    });
    const count = (outcome: EnrolledEntry['outcome']): number =>
      entries.filter((entry) => entry.outcome === outcome).length;
    const refused = entries.filter(({ outcome }) => outcome === 'refused');
    print(entries, [
      `${count('enrolled')} added, ${count('already-known')} known already, ${refused.length} refused`,
      ...refused.map(({ address, note }) => `refused  ${address}  ${note}`),
    ]);
    return refused.length === 0;
  },
};
