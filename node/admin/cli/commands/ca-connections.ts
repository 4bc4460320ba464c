/** The commands for external CAs that issue users' certificates, and for the revocations that they owe. */

import { ISSUER_PROTOCOLS } from '#domain/pki/certificates/external-issuers.ts';
import type { Input, Output } from '#node/admin/client/api.ts';
import { readPemFile } from '#node/platform/config/read-text-file.ts';
import {
  arg,
  type CommandContext,
  type Commands,
  command,
  flag,
  option,
  optionName,
  reason,
  reasonRequired,
  requireOption,
  UsageError,
} from '../core/command.ts';
import { listRows, mutate } from '../core/handlers.ts';
import { plural, printable, singleLines, table } from '../core/output.ts';
import { integer, oneOf, orNull, passwordFile, serverCaFile, valueType, yesNo } from '../core/values.ts';

const CONFIRMATION_BATCH_SIZE = 100; // IDs per API call.
const SHORT_ID_LENGTH = 'smime/'.length + 12;

const domain = arg("DOMAIN|'*'");
const group = option('NAME', 'The connection for the members of this group');

export function describeForecast(
  { orders, overLimit }: Output<'issuers.forecast'>,
  verb: 'will' | 'would',
): string {
  const limitNote = overLimit > 0 ? `; the monthly limit holds back ${overLimit} of them` : '';
  return `this ${verb} place ${plural(orders, 'order')} with an external CA${limitNote}`;
}

const LATER_ORDERS_NOTE = 'further orders follow for new users and renewals';

export const connectionCommands: Commands = {
  'ca connections': command({
    summary: 'List external CAs that issue user certificates automatically',
    supportsAt: true,
    async run({ api, print }) {
      const rows = await api.issuers.list.query();
      if (rows.length === 0)
        return print(
          rows,
          "No external CA is connected: the gateway's own CA issues. See: sealgate ca connect",
        );
      print(
        rows,
        table(rows, {
          domain: (r) => r.domain,
          protocol: (r) => r.protocol,
          server: (r) => r.url,
          user: (r) => r.user,
          product: (r) => r.product ?? null,
          certificates: (r) => r.issued,
          pending: (r) => r.waiting,
          group: (r) => r.group ?? null,
          'order for': (r) => r.orderFor ?? 'senders',
          'while pending': (r) => r.whilePending ?? 'internal-ca',
          'auto-revoke': (r) => (r.autoRevoke ? 'yes' : 'no'),
          'this month': (r) => `${r.ordersThisMonth}${r.ordersPerMonth ? ` of ${r.ordersPerMonth}` : ''}`,
        }),
        rows.map(({ problems, moreProblems }) =>
          singleLines(
            problems.map(({ address, why }) => `${address}: ${why}`),
            !!moreProblems && `and ${moreProblems} more`,
          ),
        ),
      );
    },
  }),

  'ca connect': command({
    summary: "Let an external CA issue the certificates of a domain's users",
    details:
      'With acme, swisssign or digicert, you agree to the terms of the CA, which may charge for each certificate. --order-for, --orders-per-month, --while-pending and --auto-revoke keep their values if you omit them.',
    args: { domain, url: arg('URL') },
    options: {
      protocol: option(oneOf(ISSUER_PROTOCOLS), 'Enrolment protocol', 'est'),
      user: option('NAME', 'User name; with acme, the key identifier of your account'),
      passwordFile: option(passwordFile, 'File that contains the password, API key or challenge password'),
      product: option('ID', 'Product to order from SwissSign or DigiCert'),
      organisationId: option('ID', 'Validated organisation in DigiCert CertCentral'),
      fingerprint: option('SHA256', "Fingerprint of a SCEP server's CA certificate"),
      caName: option('NAME', 'CA to use, if a SCEP server has several'),
      challengeUrl: option('URL', 'NDES page from which --user gets one-time challenge passwords'),
      contact: option('ADDRESS', 'Contact address for the CA'),
      identity: option(
        valueType('FILE', (path) => readPemFile(path)),
        'Client certificate and key for an EST server',
      ),
      caFile: serverCaFile,
      group: option('NAME', 'Only for the members of this group'),
      orderFor: option(
        oneOf(['senders', 'known-senders', 'known-users']),
        'Every sender; only senders named by an operator, directory or list; or all such users at once',
      ),
      ordersPerMonth: option(
        orNull(integer(1)),
        'Most orders in a calendar month; 100 for a new swisssign or digicert connection',
      ),
      whilePending: option(
        oneOf(['internal-ca', 'wait']),
        "What a user's mail does until the certificate arrives",
      ),
      autoRevoke: option(
        yesNo,
        'Have the CA revoke certificates when users leave or you revoke them; initially yes, except for est and acme',
      ),
      dryRun: flag(
        "Only count the orders; except for est and acme, also test the connection and list the CA's products or fingerprints",
      ),
      reason: reasonRequired('unless --dry-run is given'),
    },
    async run(context, { passwordFile: password, caFile: trust, dryRun, reason, ...rest }) {
      const { api, print } = context;
      const { ordersPerMonth, whilePending, orderFor, autoRevoke, ...input } = rest;
      const policy = { ordersPerMonth, whilePending, orderFor, autoRevoke };
      const { domain, group, protocol, url } = input;
      const forecast = await api.issuers.forecast.query({
        connection: { domain, group, protocol, url, ...policy },
      });
      if (dryRun) return testConnection(context, { ...input, password, trust }, forecast);
      await api.issuers.set.mutate({
        ...input,
        ...policy,
        password,
        trust,
        reason: requireOption(reason, 'reason'),
      });
      print(
        { domain, ...forecast },
        'done; test it with: sealgate keys request ADDRESS --send',
        forecast.orders > 0 && describeForecast(forecast, 'will'),
      );
      return true;
    },
  }),

  'ca disconnect': command({
    summary: "Issue with the gateway's own CA again; existing certificates stay in use",
    args: { domain },
    options: { group, reason },
    run: mutate((api) => api.issuers.remove, 'done'),
  }),

  'ca revocations': command({
    summary: 'List the certificates that external CAs have yet to revoke',
    supportsAt: true,
    run: listRows((api) => api.issuers.revocations.query(), {
      id: (r) => r.id.slice(0, SHORT_ID_LENGTH),
      user: (r) => r.address,
      serial: (r) => r.serial,
      server: (r) => r.url,
      problem: (r) => r.why || 'not attempted yet',
    }),
  }),

  'ca confirm-revocation': command({
    summary: 'Record that you have revoked a certificate at the external CA yourself',
    args: { id: arg('ID|all') },
    options: { reason },
    async run({ api, print }, { id, reason }) {
      const outstanding = await api.issuers.revocations.query();
      const rows = outstanding.filter((row) => (id === 'all' ? row.why !== '' : row.id.startsWith(id)));
      if (rows.length === 0 || (id !== 'all' && rows.length > 1))
        throw new UsageError('give the ID of one of the certificates that `sealgate ca revocations` lists');
      const ids = rows.map((row) => row.id);
      for (let offset = 0; offset < ids.length; offset += CONFIRMATION_BATCH_SIZE)
        await api.issuers.confirmRevocations.mutate({
          ids: ids.slice(offset, offset + CONFIRMATION_BATCH_SIZE),
          reason,
        });
      print({ ids }, `recorded for ${plural(ids.length, 'certificate')}`);
    },
  }),
};

/** The dry run of `ca connect`. EST and ACME connections are not tested. */
async function testConnection(
  { api, print }: CommandContext,
  connection: Input<'issuers.test'>,
  forecast: Output<'issuers.forecast'>,
): Promise<boolean> {
  const forecastLines = [describeForecast(forecast, 'would'), LATER_ORDERS_NOTE];
  if (connection.protocol === 'est' || connection.protocol === 'acme') {
    print(forecast, 'nothing was tested, saved or ordered', forecastLines);
    return true;
  }
  const result = await api.issuers.test.mutate(connection);
  const { problem, choices } = result;
  print(
    { ...result, ...forecast },
    problem === null ? 'the CA responded; nothing was saved or ordered' : `failed: ${printable(problem)}`,
    choices.length > 0 &&
      table(choices, {
        option: (r) => `--${optionName(r.setting)}`,
        value: (r) => r.id,
        name: (r) => r.name,
      }),
    forecastLines,
  );
  return problem === null;
}
