/** `sealgate certs`: certificates and public keys. */

import { writeFileSync } from 'node:fs';
import { CommandFailed } from '#node/admin/client/admin-client.ts';
import type { Api, Input, Output } from '#node/admin/client/api.ts';
import {
  arg,
  type CommandContext,
  type Commands,
  command,
  flag,
  option,
  optionalArg,
  optionalReason,
  reason,
  reasonRequired,
  required,
  requireOption,
  search,
} from '../core/command.ts';
import { listRows, mutate } from '../core/handlers.ts';
import {
  align,
  EVENT_COLUMNS,
  formatDate,
  formatTime,
  type Lines,
  shortId,
  singleLines,
  table,
  writePrivate,
} from '../core/output.ts';
import { fetchPages, listOptions, printPage } from '../core/paging.ts';
import {
  integer,
  oneOf,
  orEmpty,
  out,
  outputFile,
  passwordFile,
  serverValidated,
  yesNo,
} from '../core/values.ts';
import { bulkImportCommand } from './bulk-import.ts';
import { importCommand, lookupCommand } from './certs-import.ts';

type Row = Output<'certificates.list'>['rows'][number];

const FULL_ID = /^(smime\/[0-9a-f]{64}|openpgp\/[0-9a-f]{40,64})$/;
const SEARCH_ROWS = 200; // How many search results are examined to resolve an abbreviated ID.

/** Expands an abbreviated ID, as tables show it. */
export async function resolveId(api: Api, abbreviated: string): Promise<string> {
  const prefix = abbreviated.toLowerCase();
  if (FULL_ID.test(prefix)) return prefix;
  const { rows } = await api.certificates.list.query({
    search: prefix.slice(prefix.indexOf('/') + 1),
    pageRows: SEARCH_ROWS,
  });
  const [match, secondMatch] = rows.filter(
    (row) => row.id.startsWith(prefix) || row.fingerprint.startsWith(prefix),
  );
  if (!match) throw new CommandFailed(`No certificate or key has an ID that begins with ${prefix}.`);
  if (secondMatch) throw new CommandFailed(`More than one ID begins with ${prefix}; give more of it.`);
  return match.id;
}

export const listCertificates = (kind: 'own' | null, summary: string) =>
  command({
    summary,
    options: { search, ...listOptions({ for: 'address', until: 'notAfterMs' }) },
    supportsAt: true,
    async run({ api, print, asOfMs = Date.now() }, input) {
      const page = await fetchPages(input, (request) =>
        api.certificates.list.query({ kind, technology: null, ...request }),
      );
      printPage(print, page, {
        id: (r) => shortId(r.id),
        kind: (r) => r.kind,
        for: (r) => r.addresses.join(' ') || r.name,
        usage: (r) => r.usage.join('+'),
        algorithm: (r) => r.algorithm,
        until: (r) => formatDate(r.notAfterMs),
        state: (r) => describeState(r, asOfMs),
      });
    },
  });

/** Describes whether the certificate or key is usable, with the same labels as the admin UI. */
function describeState(row: Row, nowMs: number): string {
  if (row.revoked) return 'revoked';
  if (row.notAfterMs !== null && row.notAfterMs < nowMs) return 'expired';
  if (row.usable && row.isTrustedOnFirstUse) return 'trusted on first use';
  if (row.usable) return row.isRevocationUnknown ? 'usable unless revoked' : 'usable';
  if (row.isRetired) return 'decrypts only';
  if (row.isBeingChecked) return 'being checked';
  return row.trust === 'trusted' ? 'not usable' : row.trust;
}

const id = arg('ID');

const assignmentCommand = (action: 'assign' | 'unassign', summary: string) =>
  command({
    summary,
    args: { id, to: arg('ADDRESS|DOMAIN') },
    options: { reason },
    async run({ api, print }, { to, reason, ...input }) {
      const id = await resolveId(api, input.id);
      const procedure = action === 'assign' ? api.certificates.assign : api.certificates.unassign;
      await procedure.mutate({ id, to, reason });
      print({ id, to }, 'done');
    },
  });

/** Applies a change to the certificate or key with this abbreviated ID. */
export async function changeCertificate(
  { api, print }: CommandContext,
  abbreviated: string,
  change: (id: string) => Promise<unknown>,
): Promise<void> {
  const id = await resolveId(api, abbreviated);
  await change(id);
  print({ id }, 'done');
}

/** Reports the queued messages that were put on hold because they are encrypted to the withdrawn key. */
function formatHolds(holds: Output<'certificates.revoke'>): Lines[] {
  if (!holds) return [];
  const { onHold, failed, unread: uncheckedCount, silent: unreachableGateways } = holds;
  return [
    onHold.length > 0 && [
      'These queued messages are encrypted to this key, and are now on hold:',
      ...onHold.map((queueId) => `  ${queueId}`),
      'Bounce each with `sealgate queue bounce ID`, or send it with `sealgate queue resume ID`.',
    ],
    failed.map(
      ({ id, problem }) => `${id} is encrypted to this key, and its hold is not confirmed. ${problem}`,
    ),
    uncheckedCount > 0 &&
      `Queued messages not checked, because the send process has not read them yet: ${uncheckedCount}. Repeat this command.`,
    unreachableGateways.length > 0 &&
      `The queue of ${unreachableGateways.join(', ')} could not be checked, and may still send messages encrypted to this key. Repeat this command when it responds.`,
  ];
}

const RECORDED_FORMATS = ['p12', 'openpgp-secret', 'openpgp-revocation'] as const;
const FORMATS = ['pem', 'der', 'p7b', 'openpgp-armored', 'openpgp-binary', ...RECORDED_FORMATS] as const;

export const commands: Commands = {
  'certs list': listCertificates(null, 'List internal and external certificates and keys'),

  'certs show': command({
    summary: 'Show the details and history of a certificate or key',
    args: { id },
    supportsAt: true,
    async run({ api, print }, input) {
      const detail = await api.certificates.get.query({ id: await resolveId(api, input.id) });
      if (!detail) throw new CommandFailed('There is no such certificate or key.');
      print(detail, formatDetail(detail));
    },
  }),

  'certs import': importCommand,
  'certs bulk-import': bulkImportCommand,

  'certs incomplete-imports': command({
    summary: 'List interrupted bulk imports',
    details: 'Import the same file again to resume.',
    run: listRows((api) => api.imports.unfinished.query(), {
      file: (r) => r.fileName,
      started: (r) => formatTime(r.startedAtMs),
      'files done': (r) => r.files,
    }),
  }),

  'certs lookup': lookupCommand,

  'certs export': command({
    summary: 'Write a certificate or key to a file',
    details: `The formats are ${FORMATS.join(', ')}. p12 and openpgp-secret contain the private key, and openpgp-revocation can revoke it: these exports are recorded in the audit log.`,
    args: { id },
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
      } else if (format === 'openpgp-revocation')
        writePrivate(out, await api.certificates.exportRevocation.mutate({ id, reason }));
      else writePrivate(out, await api.certificates.export.query({ id, format }));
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

  'certs trust': command({
    summary: 'Trust a certificate or key, and encrypt with it',
    details: 'An OpenPGP key is certified with the company key.',
    args: { id },
    options: { publicly: flag('Make the OpenPGP certification exportable'), reason },
    run: (context, input) =>
      changeCertificate(context, input.id, (id) =>
        context.api.certificates.setTrust.mutate({ ...input, id, trust: 'trusted' }),
      ),
  }),

  'certs distrust': command({
    summary: 'Distrust a certificate or key, and stop using it',
    details: "Queued messages that are encrypted to an external recipient's key are put on hold.",
    args: { id },
    options: { reason },
    async run({ api, print }, input) {
      const id = await resolveId(api, input.id);
      const queue = await api.certificates.setTrust.mutate({ ...input, id, trust: 'distrusted' });
      print({ id, ...(queue && { queue }) }, 'done', ...formatHolds(queue));
    },
  }),

  'certs revoke': command({
    summary: 'Revoke a certificate or key permanently',
    details:
      "A certificate from the gateway's own CA is added to its CRL. Queued messages that are encrypted to an external recipient's key are put on hold, unless it is superseded.",
    args: { id },
    options: {
      revocationReason: option(
        serverValidated<NonNullable<Input<'certificates.revoke'>['why']>>('CODE'),
        'Such as keyCompromise or superseded',
        'unspecified',
      ),
      reason,
    },
    async run({ api, print }, { revocationReason, ...input }) {
      const id = await resolveId(api, input.id);
      const queue = await api.certificates.revoke.mutate({ ...input, id, why: revocationReason });
      const { revocationAtCa } = await api.certificates.get.query({ id });
      print(
        { id, revocationAtCa, ...(queue && { queue }) },
        'done',
        revocationAtCa === 'outstanding' &&
          'The external CA has not revoked it yet. See: sealgate ca revocations',
        revocationAtCa === 'not-requested' &&
          'It is revoked only on this gateway. Have the external CA revoke it too.',
        ...formatHolds(queue),
      );
    },
  }),

  'certs conflicts': command({
    summary: 'List new certificates and keys that conflict with the one in use',
    details: 'Resolve each with `certs trust` or `certs distrust`.',
    options: { search, ...listOptions({ address: 'address' }) },
    supportsAt: true,
    async run({ api, print }, input) {
      const page = await fetchPages(input, api.certificates.conflicts.query);
      printPage(print, page, {
        address: (r) => r.address,
        received: (r) => r.came.id,
        'in use': (r) => r.inUse?.id,
      });
    },
  }),

  'certs expiring': command({
    summary: 'List certificates and keys in use that expire soon, and what to do',
    options: {
      days: option(integer(0), 'How far to look ahead', '30'),
      search,
      ...listOptions({ name: 'name', expires: 'endsAtMs', of: 'name', ends: 'endsAtMs' }),
    },
    supportsAt: true,
    async run({ api, print }, input) {
      const page = await fetchPages(input, (request) =>
        api.certificates.endings.query({ days: input.days, ...request }),
      );
      printPage(print, page, {
        expires: (r) => formatDate(r.endsAtMs),
        type: (r) => r.what.replaceAll('-', ' '),
        name: (r) => r.name,
        action: (r) =>
          r.isImported ? 'extend it, add a subkey, and import it again' : EXPIRY_ACTIONS[r.what],
      });
    },
  }),

  'certs expiry-notices': command({
    summary: 'Show or set whether users are notified of expiring certificates',
    details: 'Applies to certificates that the gateway cannot renew.',
    args: { state: optionalArg(yesNo) },
    options: { reason: optionalReason },
    supportsAt: true,
    async run({ api, print }, { state: enabled, reason }) {
      if (enabled !== undefined)
        await api.certificates.chooseOwnerNotices.mutate({ wanted: enabled, reason });
      const state = await api.certificates.ownerNotices.query();
      print(state, state.wanted ? 'users are notified' : 'users are not notified');
    },
  }),

  'certs assign': assignmentCommand(
    'assign',
    'Use a certificate or key for an address or domain that it does not name',
  ),
  'certs unassign': assignmentCommand('unassign', 'Remove such an assignment'),

  'certs tags': command({
    summary: 'Set the subaddress separator of an external domain',
    details: 'With +, the default, mail to name+tag@DOMAIN is encrypted for name@DOMAIN.',
    args: { domain: arg('DOMAIN'), mark: arg(serverValidated(['+', '-', 'none'])) },
    options: { reason: optionalReason },
    run: mutate((api) => api.certificates.chooseTagMark, 'done'),
  }),

  'certs first-use': command({
    summary: 'Show or set the domains whose keys are trusted on first use',
    details:
      "Such a key is used for encryption only. '*' stands for all domains without their own setting, and default removes a domain's own setting. Turning it off keeps accepted keys in use; withdraw one with `certs distrust`.",
    args: { domain: optionalArg("DOMAIN|'*'"), state: optionalArg(oneOf(['on', 'off', 'default'])) },
    options: { reason: reasonRequired('to change the setting') },
    supportsAt: true,
    async run({ api, print }, { domain, state, reason }) {
      if (domain !== undefined) {
        if (state === undefined) throw new CommandFailed('Add on, off or default after the domain.');
        requireOption(reason, 'reason');
        const enabled = state === 'default' ? null : state === 'on';
        await api.certificates.chooseFirstUse.mutate({ domain, enabled, reason });
      }
      const settings = await api.certificates.firstUse.query();
      print(
        settings,
        table(settings, { domain: (r) => r.domain, 'trust on first use': (r) => (r.enabled ? 'on' : 'off') }),
      );
    },
  }),

  'certs first-use-keys': command({
    summary: 'List the certificates and keys that were trusted on first use',
    options: { search, ...listOptions({ address: 'address' }) },
    supportsAt: true,
    async run({ api, print, asOfMs = Date.now() }, input) {
      printPage(print, await fetchPages(input, api.certificates.firstUseKeys.query), {
        id: (r) => shortId(r.key.id),
        address: (r) => r.address,
        since: (r) => formatDate(r.sinceMs),
        state: (r) => describeState(r.key, asOfMs),
      });
    },
  }),

  'certs profile': command({
    summary: 'Choose the S/MIME algorithms for an external address or domain',
    details:
      "PROFILE is automatic (as announced by the recipient's mail client), strong, compatible, post-quantum, energy-market or energy-market-cbc.",
    args: {
      address: arg('ADDRESS|DOMAIN'),
      profile: arg(serverValidated<Input<'certificates.chooseProfile'>['profile']>('PROFILE')),
    },
    options: {
      signForm: option(orEmpty(serverValidated(['clear', 'opaque', 'rules'])), 'Signature format'),
      subject: option(orEmpty(serverValidated(['hidden', 'rules'])), 'Subject protection'),
      reason: optionalReason,
    },
    async run({ api, print }, { address, profile, signForm, subject: headers, reason }) {
      const { unannouncedCipher } = await api.certificates.checkProfile.query({ address, profile });
      if (unannouncedCipher)
        console.error(formatCipherWarning(unannouncedCipher, address.lastIndexOf('@') < 1));
      const change = { address, profile, signForm, headers };
      await api.certificates.chooseProfile.mutate({ ...change, reason });
      print(change, 'done');
    },
  }),
};

function formatCipherWarning(cipher: string, isDomain: boolean): string {
  const problem = isDomain
    ? `every recipient in this domain must support ${cipher}`
    : `this recipient has not announced ${cipher}`;
  return `warning: ${problem}. Thunderbird shows such messages as blank, without an error. Send a test message first`;
}

const RENEWED_AUTOMATICALLY = 'renewed automatically';
const RENEWAL_NEEDS_ROOT_KEY = `${RENEWED_AUTOMATICALLY}; if the root key is offline, see: sealgate ca`;

const EXPIRY_ACTIONS: Readonly<Record<Output<'certificates.endings'>['rows'][number]['what'], string>> = {
  'own-certificate': RENEWED_AUTOMATICALLY,
  'own-imported-certificate': 'import a new one, or the gateway issues its own',
  'own-openpgp': RENEWED_AUTOMATICALLY,
  'partner-certificate': "wait for the owner's next signed message, or ask for it",
  'partner-openpgp': 'ask the owner for the extended key',
  'own-authority': RENEWAL_NEEDS_ROOT_KEY,
  'own-list': RENEWAL_NEEDS_ROOT_KEY,
  'trust-anchor': 'import and trust the new certificate of this CA',
  'own-server': RENEWED_AUTOMATICALLY,
  'cloud-certificate': 'order a new one for the same name: sealgate cloud acme, or set-certificate',
  'server-file': 'replace the file, or use: sealgate system upload-certificate',
};

function formatDetail({
  history,
  chain,
  abilities: capabilities,
  reach: scope,
  ...fields
}: NonNullable<Output<'certificates.get'>>): Lines {
  const rows = Object.entries(fields).map(([name, value]) =>
    name.endsWith('Ms')
      ? [name.slice(0, -2), formatTime(value as number | null)]
      : [name, Array.isArray(value) ? value.join(' ') : String(value)],
  );
  return singleLines(
    align(rows),
    `chain  ${chain.map((link) => link.name).join('  ←  ')}`,
    capabilities.map(
      ({ address, form, content, keyTransport, signature, profile, announced, announcedAtMs }) => [
        `to ${address}  ${content}, ${keyTransport}, signatures ${signature} (profile ${profile})`,
        `announced  ${announced.join(', ') || 'nothing'}${announcedAtMs === null ? '' : `, ${formatTime(announcedAtMs)}`}`,
        `form  signatures ${form.signForm ?? 'by rules'}, subject ${form.headers ?? 'by rules'}`,
        content.endsWith('-GCM') && !announced.includes(content) && formatCipherWarning(content, false),
      ],
    ),
    scope.assignedTo.length > 0 && `assigned to  ${scope.assignedTo.join(', ')}`,
    scope.tags.length > 0 &&
      `tags  ${scope.tags.map(({ domain, mark: separator }) => `${domain} ${separator}`).join(', ')}`,
    table(history, EVENT_COLUMNS),
  );
}
