/** `sealgate authorities connect …` and `sealgate keys request`: certificates of our people from authorities of others. */
import { writeFileSync } from 'node:fs';
import type { IssuerOutcome, IssuerRow } from '#node/admin/features/pki/authorities/issuers-service.ts';
import { readAuthorityFile, readPasswordFile, readPemFile } from '#node/platform/config/read-text-file.ts';
import {
  type Command,
  type CommandContext,
  needed,
  outFile,
  printable,
  table,
  timeText,
  UsageError,
} from './command.ts';

export const authoritiesConnections: Command = {
  usage: 'authorities connections',
  does: 'authorities of others that issue certificates of your people by themselves',
  async run({ admin, print }) {
    const rows = await admin.query<readonly IssuerRow[]>('issuers.list');
    if (rows.length === 0) {
      print(rows, ["There is none: the gateway's own CA issues. See: sealgate authorities connect"]);
      return true;
    }
    const cells = rows.map(({ domain, protocol, url, user, issued, waiting }) => {
      return [domain, protocol, url, user ?? '-', String(issued), String(waiting)];
    });
    const problems = rows.flatMap((row) => [
      ...row.problems.map(({ address, why }) => `${address}: ${why}`),
      ...(row.moreProblems ? [`and ${row.moreProblems} more`] : []),
    ]);
    print(rows, [
      ...table(['for', 'protocol', 'server', 'user', 'certificates', 'waiting'], cells),
      ...problems.map(printable),
    ]);
    return true;
  },
};

export const authoritiesConnect: Command = {
  usage:
    "authorities connect DOMAIN|'*' URL [--protocol est|acme] [--user NAME --password-file FILE] [--contact ADDRESS] [--identity FILE] [--authority FILE] --reason TEXT",
  does:
    'lets a server of another authority issue certificates of these people; --authority has who issued the certificate of the ' +
    'server itself, --identity the certificate and key that the gateway shows to an EST server. With acme you agree to its terms, and --user is the key identifier of your contract',
  options: ['protocol', 'user', 'password-file', 'contact', 'identity', 'authority', 'reason'],
  async run(context) {
    const [domain, url] = context.words;
    if (!domain || !url) throw new UsageError("a mail domain, or '*' for all, and the address of the server");
    const {
      protocol = 'est',
      user,
      contact,
      identity,
      authority,
      'password-file': passwordFile,
    } = context.options;
    if (protocol !== 'est' && protocol !== 'acme') throw new UsageError('the protocol is est or acme');
    await context.admin.change('issuers.set', {
      domain,
      protocol,
      url,
      ...(typeof user === 'string' && { user }),
      ...(typeof contact === 'string' && { contact }),
      ...(typeof identity === 'string' && { identity: readPemFile(identity) }),
      ...(typeof passwordFile === 'string' && { password: readPasswordFile(passwordFile) }),
      ...(typeof authority === 'string' && { trust: readAuthorityFile(authority) }),
      reason: needed(context, 'reason'),
    });
    context.print({ domain }, ['done; try it with `sealgate keys request ADDRESS --send`']);
    return true;
  },
};

export const authoritiesDisconnect: Command = {
  usage: "authorities disconnect DOMAIN|'*' --reason TEXT",
  does: "the gateway's own CA issues again; certificates that are there stay in use",
  options: ['reason'],
  async run(context) {
    const [domain] = context.words;
    if (!domain) throw new UsageError("a mail domain is needed, or '*'");
    await context.admin.change('issuers.remove', { domain, reason: needed(context, 'reason') });
    context.print({ domain }, ['done']);
    return true;
  },
};

export const keysRequest: Command = {
  usage: 'keys request ADDRESS --out FILE | --send --reason TEXT',
  does:
    'makes a key and a request (PKCS#10) for another authority. --send: to the one that is connected; ' +
    'with --out, import its answer with certs import',
  options: ['out', 'reason'],
  switches: ['send'],
  async run(context) {
    const [address] = context.words;
    if (!address) throw new UsageError('an address is needed');
    if (context.options.send === true) return send(context, address);
    const out = outFile(context);
    const request = { address, reason: needed(context, 'reason') };
    const { pem } = await context.admin.change<{ pem: string }>('authorities.requestForPerson', request);
    writeFileSync(out, pem);
    context.print({ out }, [`written to ${out}`]);
    return true;
  },
};

async function send(context: CommandContext, address: string): Promise<boolean> {
  if (context.options.out !== undefined) throw new UsageError('either --out or --send');
  const request = { address, reason: needed(context, 'reason') };
  const outcome = await context.admin.change<IssuerOutcome>('issuers.request', request);
  context.print(outcome, wordsOf(outcome).map(printable));
  return outcome.kind === 'issued' || (outcome.kind === 'waits' && outcome.why === '');
}

function wordsOf(outcome: IssuerOutcome): string[] {
  switch (outcome.kind) {
    case 'issued':
      return [`in use from now on: smime/${outcome.certificate}, until ${timeText(outcome.notAfterMs)}`];
    case 'refused':
      return [`The authority refuses: ${outcome.why}`];
    case 'waits':
      return outcome.why === ''
        ? [`The authority wants more time. It is asked again after ${timeText(outcome.askAtMs)} UTC.`]
        : [`No answer yet: ${outcome.why}`];
  }
}
