/** `sealgate certs export`, `bulk-export` and `crl`: writing certificates, keys and CRLs to files. */

import { writeFileSync } from 'node:fs';
import { CommandFailed } from '#node/admin/client/admin-client.ts';
import {
  arg,
  type Commands,
  command,
  option,
  reasonRequired,
  required,
  requireOption,
} from '../core/command.ts';
import { shortId } from '../core/output.ts';
import { out, outputFile, passwordFile, serverValidated } from '../core/values.ts';
import { writePrivate } from '../core/write-private.ts';
import { resolveId } from './certs-id.ts';

const RECORDED_FORMATS = ['p12', 'openpgp-secret', 'openpgp-revocation'] as const;
const FORMATS = ['pem', 'der', 'p7b', 'openpgp-armored', 'openpgp-binary', ...RECORDED_FORMATS] as const;

export const exportCommands: Commands = {
  'certs export': command({
    summary: 'Write a certificate or key to a file',
    details: `The formats are ${FORMATS.join(', ')}. p12 and openpgp-secret contain the private key, and openpgp-revocation can revoke it: these exports are recorded in the audit log.`,
    args: { id: arg('ID') },
    supportsAt: true,
    options: {
      out,
      format: option(
        { ...serverValidated(FORMATS), placeholder: 'FORMAT' },
        'File format (default: pem or openpgp-armored)',
      ),
      passwordFile: option(passwordFile, 'File that contains the password for a private key'),
      reason: reasonRequired('for the recorded formats'),
    },
    async run({ api, print }, { out, passwordFile: password = '', reason, ...input }) {
      if (RECORDED_FORMATS.some((format) => format === input.format)) requireOption(reason, 'reason');
      const id = await resolveId(api, input.id);
      const isOpenPgp = id.startsWith('openpgp/');
      const format = input.format ?? (isOpenPgp ? 'openpgp-armored' : 'pem');
      if (format === 'p12' || format === 'openpgp-secret') {
        const expected = isOpenPgp ? 'openpgp-secret' : 'p12';
        if (format !== expected)
          throw new CommandFailed(`The private key of ${shortId(id)} is exported as ${expected}.`);
        writePrivate(out, await api.certificates.exportPrivate.mutate({ id, password, reason }));
      } else if (format === 'openpgp-revocation') {
        writePrivate(out, await api.certificates.exportRevocation.mutate({ id, reason }));
      } else {
        writePrivate(out, await api.certificates.export.query({ id, format }));
      }
      print({ out }, `written to ${out}`);
    },
  }),

  'certs bulk-export': command({
    summary: 'Write public certificates and keys to a ZIP file',
    details: 'It contains a P7B file and a key ring.',
    supportsAt: true,
    options: {
      out,
      search: option('TEXT', 'Only those of this address or domain', ''),
      kind: option(serverValidated(['partner', 'own']), 'External or internal ones', 'partner'),
    },
    async run({ api, print }, { out, ...filters }) {
      const { base64 } = await api.certificates.exportMany.query(filters);
      writeFileSync(out, Buffer.from(base64, 'base64'));
      print({ out }, `written to ${out}`);
    },
  }),

  'certs crl': command({
    summary: "Write the CRLs and certificates of the gateway's CAs, as DER",
    options: {
      out: required(
        { ...outputFile, placeholder: 'DIR|FILE' },
        "Directory for all of them, or a file for the root's CRL only",
      ),
    },
    async run(context, { out }) {
      await (await import('./certs-crl.ts')).exportCrls(context, out);
    },
  }),
};
