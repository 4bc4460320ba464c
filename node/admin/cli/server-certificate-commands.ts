/** `sealgate system certificates` and its kin: the certificates that this machine's pages and STARTTLS show. */
import { readFileSync } from 'node:fs';
import type {
  Installed,
  ServerRow,
} from '#node/admin/features/system/server-certificates/server-certificates-types.ts';
import { readPasswordFile } from '#node/platform/config/read-text-file.ts';
import { type Command, type CommandContext, needed, table, timeText, UsageError } from './command.ts';

function requestOf(context: CommandContext): { server: string; reason: string } {
  const [server] = context.words;
  if (!server) throw new UsageError('the server is needed: web, portal, webmail, publish or receive');
  return { server, reason: needed(context, 'reason') };
}

const fileAt = (path: string): { base64: string } => ({ base64: readFileSync(path).toString('base64') });

function printInstalled({ print }: CommandContext, installed: Installed): boolean {
  print(installed, [`in use within seconds${installed.restarts ? '; the admin page restarts' : ''}`]);
  return true;
}

function orderLines({ server, acme }: ServerRow): string[] {
  if (!acme) return [];
  const next = acme.isUnderWay ? 'is being ordered' : `is ordered next at ${timeText(acme.dueAtMs)}`;
  return [`${server}: ${next} from ${acme.directory}${acme.problem && `; last time: ${acme.problem}`}`];
}

export const SERVER_CERTIFICATE_COMMANDS: Readonly<Record<string, Command>> = {
  'system certificates': {
    usage: 'system certificates',
    does: 'the certificates that the pages and STARTTLS of this machine show, and where each comes from',
    async run({ admin, print }) {
      const { rows } = await admin.query<{ rows: readonly ServerRow[] }>('serverCertificates.list');
      const cells = rows.map(({ server, source, certificate: one }) => {
        return [
          server,
          source,
          one?.names.join(', ') ?? '-',
          timeText(one?.notAfterMs ?? null),
          one?.issuer ?? '-',
        ];
      });
      print(rows, [
        ...table(['server', 'source', 'names', 'ends', 'issuer'], cells),
        ...rows.flatMap(orderLines),
      ]);
      return rows.every(({ acme }) => !acme?.problem);
    },
  },
  'system upload': {
    usage: 'system upload SERVER FILE… [--password-file FILE] [--other-name] --reason TEXT',
    does: 'puts a certificate into use: PEM or PKCS#12, with chain and key in any order',
    options: ['password-file', 'reason'],
    switches: ['other-name'],
    async run(context) {
      const { 'password-file': file, 'other-name': otherName } = context.options;
      const password = typeof file === 'string' ? readPasswordFile(file) : '';
      const request = {
        ...requestOf(context),
        files: context.words.slice(1).map(fileAt),
        password,
        otherName,
      };
      return printInstalled(context, await context.admin.change('serverCertificates.upload', request));
    },
  },
  'system own-ca': {
    usage: 'system own-ca SERVER --reason TEXT',
    does: 'the server shows a certificate of your own authority, which renews itself',
    options: ['reason'],
    run: async (context) =>
      printInstalled(
        context,
        await context.admin.change('serverCertificates.useOwnAuthority', requestOf(context)),
      ),
  },
  'system acme': {
    usage:
      'system acme SERVER --directory URL --names LIST --agree-to-terms [--contact ADDRESS] [--port NUMBER] [--address IP] [--trust FILE] [--account ID --account-key-file FILE] --reason TEXT',
    does: 'orders a certificate by ACME, and renews it in time; the authority must reach port 80 by each name',
    options: [
      'directory',
      'names',
      'contact',
      'port',
      'address',
      'trust',
      'account',
      'account-key-file',
      'reason',
    ],
    switches: ['agree-to-terms'],
    async run(context) {
      const { contact, port, address, trust, account } = context.options;
      await context.admin.change('serverCertificates.order', {
        ...requestOf(context),
        directory: needed(context, 'directory'),
        names: needed(context, 'names').split(/[\s,]+/),
        agreesToTerms: context.options['agree-to-terms'],
        contact,
        challengeAddress: address,
        ...(port !== undefined && { challengePort: Number(port) }),
        ...(typeof trust === 'string' && { trusted: fileAt(trust) }),
        ...(account !== undefined && {
          account: { id: account, key: readPasswordFile(needed(context, 'account-key-file')) },
        }),
      });
      context.print({ done: true }, [
        'it is being ordered; `sealgate system certificates` tells how it goes',
      ]);
      return true;
    },
  },
  'system acme-stop': {
    usage: 'system acme-stop SERVER --reason TEXT',
    does: 'nothing is ordered by ACME any more; the certificate in use stays until its end',
    options: ['reason'],
    async run(context) {
      await context.admin.change('serverCertificates.stopOrdering', requestOf(context));
      context.print({ done: true }, ['nothing is ordered any more']);
      return true;
    },
  },
};
