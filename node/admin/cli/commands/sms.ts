/** `sealgate sms`: the SMS provider, and the mobile numbers of external users. */

import { stringify } from 'yaml';
import type { Input } from '#node/admin/client/api.ts';
import {
  arg,
  type Commands,
  command,
  dryRun,
  option,
  optionalArg,
  reason,
  reasonRequired,
  requireOption,
  search,
} from '../core/command.ts';
import { mutate } from '../core/handlers.ts';
import { formatTime, printable } from '../core/output.ts';
import { fetchPages, listOptions, printPage } from '../core/paging.ts';
import { base64File, passwordFile, yamlFile } from '../core/values.ts';

const address = arg('ADDRESS');
const number = arg('NUMBER');

const TEST_RESULTS = {
  accepted: 'the provider has accepted the SMS',
  queued: 'the message to the provider is in the queue',
  limited: 'not sent: a limit has been reached',
};

export const commands: Commands = {
  'sms settings': command({
    summary: 'Print the SMS provider and the limits as YAML',
    supportsAt: true,
    async run({ api, print }) {
      const state = await api.sms.settings.query();
      print(state, stringify(state.settings).trimEnd(), state.hasSecret && '# a secret is stored');
    },
  }),

  'sms set': command({
    summary: 'Replace the SMS settings with a YAML file',
    details: 'Omitted settings are reset to their defaults. A stored secret is kept unless the host changes.',
    args: { settings: arg(yamlFile<Input<'sms.set'>['settings']>()) },
    options: {
      passwordFile: option(passwordFile, "File that contains the provider's password or API key"),
      reason,
    },
    async run({ api, print }, { passwordFile: secret, ...input }) {
      await api.sms.set.mutate({ ...input, secret });
      print({ done: true }, 'done; test it with: sealgate sms test NUMBER');
    },
  }),

  'sms test': command({
    summary: 'Send a test SMS',
    args: { number },
    async run({ api, print }, input) {
      const result = await api.sms.test.mutate(input);
      print(
        result,
        result.outcome === 'failed' ? printable(`not sent: ${result.why}`) : TEST_RESULTS[result.outcome],
      );
      return result.outcome === 'accepted' || result.outcome === 'queued';
    },
  }),

  'sms numbers': command({
    summary: 'List the stored mobile numbers of external users',
    details: 'With ADDRESS, shows the number that is used for it, which may come from a directory.',
    args: { address: optionalArg('ADDRESS') },
    options: { search, ...listOptions({ address: 'address', since: 'sinceMs' }) },
    async run({ api, print }, input) {
      const page = await fetchPages(input, (request) =>
        api.sms.numbers.query({ ...request, address: input.address }),
      );
      printPage(print, page, {
        address: (r) => r.address,
        number: (r) => r.number,
        source: (r) => r.sender ?? r.source,
        since: (r) => formatTime(r.sinceMs),
      });
    },
  }),

  'sms set-number': command({
    summary: "Store or replace an external user's mobile number",
    args: { address, number },
    options: { reason },
    async run({ api, print }, input) {
      const stored = await api.sms.setNumber.mutate(input);
      print(stored, `stored ${stored.number}`);
    },
  }),

  'sms remove-number': command({
    summary: "Remove an external user's stored mobile number",
    args: { address },
    options: { reason },
    run: mutate((api) => api.sms.removeNumber, 'removed'),
  }),

  'sms import-numbers': command({
    summary: 'Import mobile numbers from a CSV file',
    details: 'The file has the columns email and mobile. Stored numbers are kept.',
    args: { file: arg(base64File) },
    options: { dryRun, reason: reasonRequired('unless --dry-run is given') },
    async run({ api, print }, input) {
      const auditReason = input.dryRun ? 'dry run' : requireOption(input.reason, 'reason');
      const result = await api.sms.importNumbers.mutate({
        ...input.file,
        dryRun: input.dryRun,
        reason: auditReason,
      });
      const { imported, known, rejected } = result;
      print(
        result,
        `${imported} ${input.dryRun ? 'new' : 'imported'}, ${known} already known, ${rejected.length} rejected`,
        rejected.map((row) => printable(`line ${row.line}: ${row.why}`)),
        input.dryRun && 'Nothing was imported.',
      );
      return rejected.length === 0;
    },
  }),
};
