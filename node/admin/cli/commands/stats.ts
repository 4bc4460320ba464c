/** `sealgate stats`: message counts over time. */

import { PROTECTION_KINDS } from '#node/storage/trace/protection-label.ts';
import { type Commands, command, option } from '../core/command.ts';
import { formatTime, table } from '../core/output.ts';
import { serverValidated } from '../core/values.ts';

export const commands: Commands = {
  stats: command({
    summary: 'Count messages on all gateways over time, and how outgoing ones were protected',
    options: { range: option(serverValidated(['24h', '7d', '30d']), 'Period to cover') },
    async run({ api, print }, input) {
      const flow = await api.mails.flow.query(input);
      type Row = (typeof flow.rows)[number];
      print(
        flow,
        table(flow.rows, {
          'from (UTC)': (r) => formatTime(r.fromMs),
          inside: (r) => r.fromInside,
          outside: (r) => r.fromOutside,
          rejected: (r) => r.refused,
          delivered: (r) => r.delivered,
          deferred: (r) => r.deferred,
          bounced: (r) => r.bounced,
          ...Object.fromEntries(PROTECTION_KINDS.map((method) => [method, (r: Row) => r.outgoing[method]])),
        }),
        flow.silent.map((name) => `${name} is not responding: its messages are not counted`),
      );
    },
  }),
};
