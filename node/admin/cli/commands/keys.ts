/** `sealgate keys`: the private keys of users and domains. */

import { writeFileSync } from 'node:fs';
import { CommandFailed } from '#node/admin/client/admin-client.ts';
import type { Output } from '#node/admin/client/api.ts';
import {
  arg,
  type Commands,
  command,
  flag,
  option,
  optionalReason,
  reasonRequired,
  requireOption,
  UsageError,
} from '../core/command.ts';
import { formatDate, formatTime, type Lines, plural, printable, shortId, table } from '../core/output.ts';
import { outputFile, passwordFile, technology } from '../core/values.ts';
import { writePrivate } from '../core/write-private.ts';
import { listCertificates } from './certs.ts';
import { changeCertificate } from './certs-id.ts';

type RecoverableKey = Output<'certificates.recoverable'>[number];

const address = arg('ADDRESS');

export const commands: Commands = {
  'keys list': listCertificates('own', 'List the private keys that the gateway holds'),

  'keys create': command({
    summary: "Create a user's keys now, or decryption keys for a whole domain",
    args: { address: arg('ADDRESS|DOMAIN') },
    options: { technology: option(technology, 'Type of key', 'smime'), reason: optionalReason },
    async run({ api, print }, input) {
      const ids = await api.certificates.createKeys.mutate(input);
      print(ids, ids);
    },
  }),

  'keys renew': command({
    summary: 'Add a new encryption subkey to an OpenPGP key',
    details: 'The fingerprint does not change, and the old subkey still decrypts.',
    args: { id: arg('ID') },
    options: { reason: optionalReason },
    run: (context, { id, reason }) =>
      changeCertificate(context, id, (id) => context.api.certificates.renewKey.mutate({ id, reason })),
  }),

  'keys request': command({
    summary: 'Create a key and a CSR for an external CA',
    args: { address },
    options: {
      out: option(outputFile, 'Write the CSR to this file; import the certificate with `certs import`'),
      send: flag('Send the CSR to the connected CA'),
      reason: optionalReason,
    },
    requiresOneOf: ['out', 'send'],
    async run({ api, print }, { out, send, ...request }) {
      if (out !== undefined) {
        if (send) throw new UsageError('give either --out or --send, not both');
        writeFileSync(out, (await api.authorities.requestForPerson.mutate(request)).pem);
        print({ out }, `written to ${out}`);
        return true;
      }
      const outcome = await api.issuers.request.mutate(request);
      print(outcome, printable(describeOutcome(outcome)));
      return outcome.kind === 'issued' || (outcome.kind === 'waits' && outcome.why === '');
    },
  }),

  'keys recover': command({
    summary: "List or export every key that decrypts an address's old mail",
    args: { address },
    options: {
      out: option(outputFile, 'Export the keys to this file'),
      keys: option('ID,…', 'Keys to export (default: all except domain keys)'),
      passwordFile: option(passwordFile, 'File that contains the password for the export'),
      reason: reasonRequired('with --out'),
    },
    async run({ api, print }, { address, out, keys: prefixes, passwordFile: password = '', reason }) {
      if (out !== undefined) requireOption(reason, 'reason');
      const keys = await api.certificates.recoverable.query({ address });
      if (out === undefined) return print(keys, formatRecoverableKeys(keys));
      const selected =
        prefixes?.split(',').map((prefix) => findKey(keys, prefix)) ??
        keys.filter(({ reach }) => reach !== 'domain');
      if (selected.length === 0)
        throw new CommandFailed(`The gateway has no key that decrypts mail for ${address}.`);
      const keyIds = selected.map(({ keyId }) => keyId);
      const file = await api.certificates.recover.mutate({ address, keyIds, password, reason });
      writePrivate(out, file);
      const kind = file.fileName.slice(file.fileName.lastIndexOf('.') + 1);
      print(
        { out, keyIds, kind },
        `${plural(selected.length, 'key')} written to ${out}`,
        !out.endsWith(`.${kind}`) && `Rename it: other programs expect the extension .${kind}`,
      );
    },
  }),
};

const formatRecoverableKeys = (keys: readonly RecoverableKey[]): Lines => [
  table(keys, {
    id: (k) => shortId(k.id),
    state: (k) => k.state,
    from: (k) => formatDate(k.fromMs),
    until: (k) => formatDate(k.untilMs),
    'decrypts for': (k) => (k.reach === 'domain' ? 'the whole domain' : k.reach),
    'also for': (k) => k.alsoFor.join(' '),
  }),
  plural(keys.length, 'key'),
];

function findKey(keys: readonly RecoverableKey[], prefix: string): RecoverableKey {
  const [match, secondMatch] = keys.filter(({ id }) => id.startsWith(prefix));
  if (match && !secondMatch) return match;
  throw new CommandFailed(
    `${prefix}: ${match ? 'more than one key begins with it' : 'no such key in the list'}.`,
  );
}

/** `waits` means pending, `why` is the error, and `askAtMs` is the time of the next poll. */
function describeOutcome(outcome: Output<'issuers.request'>): string {
  switch (outcome.kind) {
    case 'issued':
      return `in use from now on: smime/${outcome.certificate}, until ${formatTime(outcome.notAfterMs)}`;
    case 'refused':
      return `The CA rejected the request: ${outcome.why}`;
    case 'waits':
      return outcome.why === ''
        ? `The request is pending at the CA. The gateway checks again after ${formatTime(outcome.askAtMs)} UTC.`
        : `No certificate yet: ${outcome.why}`;
  }
}
