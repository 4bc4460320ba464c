/** `sealgate authorities …`: our own certification authorities. */
import { readFileSync, writeFileSync } from 'node:fs';
import type {
  AuthorityRow,
  UndecidedAuthority,
  WaitingRequest,
} from '#node/admin/features/pki/authorities/authorities-types.ts';
import { readPasswordFile } from '#node/platform/config/read-text-file.ts';
import {
  type Command,
  type CommandContext,
  needed,
  outFile,
  table,
  timeText,
  UsageError,
} from './command.ts';

export const authoritiesList: Command = {
  usage: 'authorities',
  does: 'our own certification authorities (CAs), with their revocation lists',
  async run({ admin, print }) {
    const rows = await admin.query<AuthorityRow[]>('authorities.list');
    const cells = rows.map((row) => [
      row.authorityId,
      row.name,
      stateOf(row),
      String(row.inUse),
      timeText(row.notAfterMs).slice(0, 10),
      timeText(row.list?.nextUpdateMs ?? null).slice(0, 10),
    ]);
    print(rows, table(['id', 'name', 'now', 'certificates', 'until', 'list until'], cells));
    return true;
  },
};

export const authoritiesCreate: Command = {
  usage: 'authorities create [--purpose people|servers] --reason TEXT',
  does: 'makes an authority below our root that issues from now on',
  options: ['purpose', 'reason'],
  async run(context) {
    const reason = needed(context, 'reason');
    const purpose = String(context.options.purpose ?? 'people');
    const made = await context.admin.change<string[]>('authorities.createIssuing', { purpose, reason });
    context.print(made, [`made: ${made.join(', ')}`]);
    return true;
  },
};

function stateOf({ revoked, issues, key }: AuthorityRow): string {
  if (revoked) return 'revoked';
  if (issues.length > 0) return `issues for ${issues.join(', ')}`;
  return key === 'away' ? 'key in a safe' : '-';
}

export const authoritiesSaveKey: Command = {
  usage: 'authorities save-key --out FILE --password-file FILE --reason TEXT',
  does: "writes the root's private key to a file for a safe; it stays here until remove-key",
  options: ['out', 'password-file', 'reason'],
  async run(context) {
    const out = outFile(context);
    const password = readPasswordFile(needed(context, 'password-file'));
    const reason = needed(context, 'reason');
    const file = await context.admin.change<{ base64: string }>('authorities.saveKey', { password, reason });
    writeFileSync(out, Buffer.from(file.base64, 'base64'), { mode: 0o600 });
    context.print({ out }, [
      `written to ${out}`,
      'The key is still here. Next: sealgate authorities remove-key',
    ]);
    return true;
  },
};

export const authoritiesRemoveKey = withKeyFile(
  'remove-key',
  "destroys the root's private key on all gateways, if FILE holds it",
  async ({ admin, print }, request) => {
    await admin.change('authorities.removeKey', request);
    print({}, ["The root's private key is only in this file now. Keep it in a safe, with a copy elsewhere."]);
  },
);

export const authoritiesUseKey = withKeyFile(
  'use-key',
  "brings the root's private key back into the memory of this gateway for an hour, and renews its list",
  async ({ admin, print }, request) => {
    const lent = await admin.change<{ untilMs: number }>('authorities.lendKey', request);
    print(lent, [`can be used until ${timeText(lent.untilMs)}`]);
  },
);

function withKeyFile(
  name: string,
  does: string,
  act: (context: CommandContext, request: object) => Promise<void>,
): Command {
  return {
    usage: `authorities ${name} FILE --password-file FILE --reason TEXT`,
    does,
    options: ['password-file', 'reason'],
    async run(context) {
      const password = readPasswordFile(needed(context, 'password-file'));
      const reason = needed(context, 'reason');
      await act(context, { base64: givenFile(context), password, reason });
      return true;
    },
  };
}

function givenFile({ words }: CommandContext): string {
  if (!words[0]) throw new UsageError('a file is needed');
  return readFileSync(words[0]).toString('base64');
}

export const authoritiesRequest: Command = {
  usage: 'authorities request --out FILE --reason TEXT',
  does: "writes a request (PKCS#10) for an issuing authority below your company's root",
  options: ['out', 'reason'],
  async run(context) {
    const out = outFile(context);
    const reason = needed(context, 'reason');
    const request = await context.admin.change<WaitingRequest>('authorities.requestAuthority', { reason });
    writeFileSync(out, request.pem);
    context.print({ out, ...request }, [`written to ${out}`]);
    return true;
  },
};

export const authoritiesInstall: Command = {
  usage: 'authorities install FILE --reason TEXT',
  does: 'takes the certificate that answers the request, with those above it; it issues from now on',
  options: ['reason'],
  async run(context) {
    const request = { base64: givenFile(context), reason: needed(context, 'reason') };
    const done = await context.admin.change<{ authorityId: string }>('authorities.installAuthority', request);
    context.print(done, [`${done.authorityId} issues from now on`]);
    return true;
  },
};

export const authoritiesSeen: Command = {
  usage: 'authorities seen',
  does: 'authorities of others that came with signed mail, and that nobody has decided on',
  async run({ admin, print }) {
    const rows = await admin.query<UndecidedAuthority[]>('authorities.undecided');
    const cells = rows.map((row) => [
      row.id,
      row.name,
      String(row.mails),
      timeText(row.firstAtMs).slice(0, 10),
      timeText(row.lastAtMs).slice(0, 10),
      row.addresses.join(', '),
    ]);
    print(rows, table(['id', 'name', 'mails', 'since', 'last', 'used by'], cells));
    return true;
  },
};

export const authoritiesTrust = decision('trust', 'trusted', 'signatures by it count from now on');
export const authoritiesRefuse = decision('refuse', 'distrusted', 'it vouches for nobody');

function decision(name: string, trust: 'trusted' | 'distrusted', effect: string): Command {
  return {
    usage: `authorities ${name} ID --reason TEXT`,
    does: `decides on an authority that came with signed mail: ${effect}`,
    options: ['reason'],
    async run(context) {
      const [id] = context.words;
      if (!id) throw new UsageError('an id is needed, as `authorities seen` shows it');
      await context.admin.change('authorities.decide', { id, trust, reason: needed(context, 'reason') });
      context.print({ id, trust }, [effect]);
      return true;
    },
  };
}
