/** `sealgate timestamps …`: the servers that stamp signatures with the time. */
import { readFileSync } from 'node:fs';
import type {
  TimeStampServerRow,
  TimeStampTrial,
} from '#node/admin/features/pki/time-stamps/time-stamps-service.ts';
import { readPasswordFile } from '#node/platform/config/read-text-file.ts';
import {
  type Command,
  type CommandContext,
  needed,
  printable,
  table,
  timeText,
  UsageError,
} from './command.ts';

function addressIn({ words: [url] }: CommandContext): string {
  if (!url) throw new UsageError('the address of the server is needed');
  return url;
}

export const timestampsList: Command = {
  usage: 'timestamps',
  does: 'the servers that stamp signatures with the time, in the order in which they are asked',
  async run({ admin, print }) {
    const rows = await admin.query<readonly TimeStampServerRow[]>('timeStamps.servers');
    const cells = rows.map(({ url, user, policy, trusted }) => {
      return [url, user ?? '-', policy ?? '-', trusted.map(({ name }) => name).join('; ') || '-'];
    });
    print(rows, table(['server', 'user', 'policy', 'trusted'], cells));
    return true;
  },
};

export const timestampsSet: Command = {
  usage:
    'timestamps set URL [--trust FILE] [--user NAME --password-file FILE] [--policy NUMBER] --reason TEXT',
  does: 'adds a server, or changes what is given; --trust names the CAs of its time stamps and of its TLS certificate',
  options: ['trust', 'user', 'password-file', 'policy', 'reason'],
  async run(context) {
    const { trust, user, policy, 'password-file': passwordFile } = context.options;
    await context.admin.change('timeStamps.set', {
      url: addressIn(context),
      ...(typeof trust === 'string' && { trusted: { base64: readFileSync(trust).toString('base64') } }),
      ...(typeof user === 'string' && { user }),
      ...(typeof policy === 'string' && { policy }),
      ...(typeof passwordFile === 'string' && { password: readPasswordFile(passwordFile) }),
      reason: needed(context, 'reason'),
    });
    context.print({ done: true }, ['done; try it with `sealgate timestamps try`']);
    return true;
  },
};

export const timestampsTry: Command = {
  usage: 'timestamps try URL',
  does: 'asks a server for a time stamp, as for a mail',
  async run(context) {
    const trial = await context.admin.change<TimeStampTrial>('timeStamps.try', { url: addressIn(context) });
    const line = trial.ok
      ? `${timeText(trial.atMs)} UTC, by ${trial.authority}, in ${trial.tookMs} ms`
      : `no time stamp: ${trial.why}`;
    context.print(trial, [printable(line)]);
    return trial.ok;
  },
};

export const timestampsRemove: Command = {
  usage: 'timestamps remove URL --reason TEXT',
  does: 'this server is not asked any more',
  options: ['reason'],
  async run(context) {
    const request = { url: addressIn(context), reason: needed(context, 'reason') };
    await context.admin.change('timeStamps.remove', request);
    context.print({ done: true }, ['removed']);
    return true;
  },
};
