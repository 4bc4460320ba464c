/** `sealgate support-bundle`: diagnostics for a support request. */

import { type Commands, command } from '../core/command.ts';
import { out } from '../core/values.ts';
import { writePrivate } from '../core/write-private.ts';

export const commands: Commands = {
  'support-bundle': command({
    summary: 'Write a ZIP file with diagnostics',
    details: 'It contains no secrets, messages or user addresses.',
    options: { out },
    async run({ api, print }, { out }) {
      writePrivate(out, await api.backups.supportBundle.query());
      print({ file: out }, `written to ${out}; you can review all of it before you share it`);
    },
  }),
};
