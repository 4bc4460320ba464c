/** `sealgate people deputy …`: who reads the mail of an absent colleague, and for how long. */

import type { DeputyRow } from '#node/admin/features/users/users/delegates-service.ts';
import { type Command, needed, table, timeText, UsageError } from './command.ts';

const DAY = /^(\d{4})-(\d{2})-(\d{2})$/;

/** A day, in the time of this machine, or a moment with its zone. `days`: added to a day, so that the last one counts whole. */
function momentOf(option: string, text: string, days: number): number {
  const [, year, month, day] = DAY.exec(text) ?? [];
  if (year === undefined && !/T.*(?:Z|[+-]\d{2}:\d{2})$/.test(text))
    throw new UsageError(`--${option}: a day such as 2026-12-24, or a time such as 2026-12-24T08:00:00Z`);
  const date =
    year === undefined ? new Date(text) : new Date(Number(year), Number(month) - 1, Number(day) + days);
  if (Number.isNaN(date.getTime()) || (year !== undefined && days === 0 && date.getDate() !== Number(day)))
    throw new UsageError(`--${option}: there is no such time`);
  return date.getTime();
}

export const deputiesList: Command = {
  usage: 'people deputies',
  does: 'who reads the mail of absent colleagues, now and later',
  async run({ admin, print }) {
    const rows = await admin.query<DeputyRow[]>('deputies.list');
    const cells = rows.map((row) => [
      row.address,
      row.deputy,
      timeText(row.fromMs),
      timeText(row.untilMs),
      row.keepsMail ? 'both' : 'deputy only',
      row.withPrivate ? 'yes' : 'no',
    ]);
    print(rows, table(['absent', 'deputy', 'from', 'until', 'who gets mail', 'private mail'], cells));
    return true;
  },
};

export const deputyAppoint: Command = {
  usage:
    'people deputy ADDRESS DEPUTY --until DAY [--from DAY] [--deputy-only] [--with-private] --reason TEXT',
  does: 'lets a deputy read the mail of an absent colleague; ends by itself after the last day',
  options: ['from', 'until', 'reason'],
  switches: ['deputy-only', 'with-private'],
  async run(context) {
    const [address, deputy] = context.words;
    if (!address || !deputy)
      throw new UsageError('the address of the absent one and of the deputy are needed');
    const { from, 'deputy-only': alone, 'with-private': withPrivate } = context.options;
    const request = {
      address,
      deputy,
      fromMs: typeof from === 'string' ? momentOf('from', from, 0) : Date.now(),
      untilMs: momentOf('until', needed(context, 'until'), 1),
      keepsMail: alone !== true,
      withPrivate: withPrivate === true,
    };
    await context.admin.change('deputies.appoint', { ...request, reason: needed(context, 'reason') });
    const until = String(context.options.until);
    const last = DAY.test(until) ? `the end of ${until}` : timeText(request.untilMs);
    context.print(request, [`appointed until ${last}`]);
    return true;
  },
};

export const deputyDismiss: Command = {
  usage: 'people deputy-end ADDRESS --reason TEXT',
  does: 'ends the time of a deputy now; ADDRESS is that of the absent one',
  options: ['reason'],
  async run(context) {
    const [address] = context.words;
    if (!address) throw new UsageError('the address of the absent one is needed');
    await context.admin.change('deputies.dismiss', { address, reason: needed(context, 'reason') });
    context.print({ address }, ['ended']);
    return true;
  },
};
