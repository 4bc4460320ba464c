/** `sealgate dkim`: signing keys for outgoing mail, and authentication checks for incoming mail. */
import type { Input, Output } from '#node/admin/client/api.ts';
import {
  arg,
  type Commands,
  command,
  flag,
  option,
  optionalArg,
  optionalReason,
  reason,
  UsageError,
} from '../core/command.ts';
import { mutate } from '../core/handlers.ts';
import { formatTime, table } from '../core/output.ts';
import { omitUndefined, splitList, yesNo } from '../core/values.ts';

type KeySet = Output<'dkim.make'>;

const domain = arg('DOMAIN');
const keyArgs = { domain, name: arg('KEYS') };

const STATES = { new: 'not signing yet', signing: 'signing', former: 'retired', revoked: 'revoked' };
const RECORD_STATES = {
  ours: 'published',
  missing: 'not published',
  revoked: 'published as revoked',
  another: 'published with another key',
  several: 'published more than once',
  unknown: 'DNS is not responding',
};

const toZoneLines = ({ records }: KeySet): string[] => records.map(({ zoneLine }) => zoneLine);

export const commands: Commands = {
  'dkim list': command({
    summary: 'List DKIM keys and the checks on incoming mail',
    details: 'With a domain, also prints its DNS records.',
    args: { domain: optionalArg('DOMAIN') },
    supportsAt: true,
    async run({ api, print }, { domain }) {
      const state = await api.dkim.state.query();
      const domains = state.domains.filter((entry) => !domain || entry.domain === domain.toLowerCase());
      if (domain && domains.length === 0) throw new UsageError(`${domain} is not one of your mail domains`);
      const keys = domains.flatMap((entry) => entry.keys.map((key) => ({ ...key, domain: entry.domain })));
      const records = domain ? keys.flatMap(toZoneLines) : [];
      const { listeners, seals, sealer } = state.checks;
      print(
        domain ? domains : state,
        table(keys, {
          domain: (k) => k.domain,
          keys: (k) => k.name,
          state: (k) => STATES[k.status],
          since: (k) => formatTime(k.sinceMs),
          '': (k) =>
            k.recordsUntilMs === null ? '' : `keep the records until ${formatTime(k.recordsUntilMs)}`,
        }),
        '',
        `checks on incoming mail: ${listeners === 'all' ? 'all listeners' : listeners.join(', ') || 'off'}; results under ${state.resultsName}`,
        `seals (ARC): ${seals ? `by ${sealer ?? "the recipient's domain"}` : 'off'}`,
        records.length > 0 && ['', records],
      );
    },
  }),

  'dkim create': command({
    summary: 'Create new keys and print the DNS records to publish',
    details: 'The keys do not sign until they are activated.',
    args: { domain },
    options: { reason: optionalReason },
    async run({ api, print }, input) {
      const keys = await api.dkim.make.mutate(input);
      print(
        keys,
        toZoneLines(keys),
        '',
        `Publish these records, then: sealgate dkim activate ${input.domain} ${keys.name}`,
      );
    },
  }),

  'dkim check': command({
    summary: 'Check that the DNS records for these keys are published',
    args: keyArgs,
    async run({ api, print }, input) {
      const records = await api.dkim.look.mutate(input); // Queries DNS.
      print(records, table(records, { record: (r) => r.name, '': (r) => RECORD_STATES[r.found] }));
      return records.every(({ found }) => found === 'ours');
    },
  }),

  'dkim activate': command({
    summary: 'Sign with these keys, provided their records are published',
    args: keyArgs,
    options: {
      skipDnsCheck: flag('Do not check the records, as with split-horizon DNS'),
      reason: optionalReason,
    },
    async run({ api, print }, { skipDnsCheck, ...input }) {
      await api.dkim.use.mutate({ ...input, unchecked: skipDnsCheck });
      print({ done: true }, `${input.domain} signs with ${input.name}`);
    },
  }),

  'dkim deactivate': command({
    summary: 'Stop signing for a domain',
    args: { domain },
    options: { reason: optionalReason },
    run: mutate((api) => api.dkim.stop, 'stopped; keep the DNS records for two weeks', { done: true }),
  }),

  'dkim revoke': command({
    summary: 'Revoke keys and print the DNS records that announce it',
    args: keyArgs,
    options: { reason },
    async run({ api, print }, input) {
      const keys = await api.dkim.revoke.mutate(input);
      print(keys, 'Publish these records in place of the old ones:', toZoneLines(keys));
    },
  }),

  'dkim inbound': command({
    summary: 'Configure SPF, DKIM, DMARC and ARC checks on incoming mail',
    details: 'The results are passed on to your mail server.',
    options: {
      listeners: option('all|none|NAME,…', 'Listeners on which mail is checked'),
      seal: option(yesNo, 'Add an ARC seal to the results'),
      sealer: option('DOMAIN|recipient', 'Mail domain that signs the seal'),
      reason: optionalReason,
    },
    async run({ api, print }, { listeners, seal, sealer, reason }) {
      const { checks } = await api.dkim.state.query();
      const changes = omitUndefined({
        listeners: listeners === undefined ? undefined : parseListeners(listeners),
        seals: seal,
        sealer: sealer === 'recipient' ? null : sealer,
      });
      await api.dkim.chooseChecks.mutate({ ...checks, ...changes, reason } as Input<'dkim.chooseChecks'>);
      print({ done: true }, 'done');
    },
  }),
};

function parseListeners(text: string): 'all' | string[] {
  if (text === 'all') return 'all';
  return text === 'none' ? [] : splitList(text);
}
