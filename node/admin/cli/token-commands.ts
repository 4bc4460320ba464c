/** `sealgate tokens …` and `sealgate api describe`: the API for machines. */
import type { TokenRow } from '#node/admin/server/rest/tokens-types.ts';
import { type Command, needed, table, timeText, typedNumber, UsageError } from './command.ts';

const tokensList: Command = {
  usage: 'tokens',
  does: 'the tokens of the API for machines: whose they are, what they may do, and until when',
  async run({ admin, print }) {
    const rows = await admin.query<TokenRow[]>('tokens.list');
    const cells = rows.map((r) => [
      r.id,
      r.maker,
      r.scope.join(','),
      r.organisation ?? '-',
      timeText(r.untilMs),
      r.state,
    ]);
    print(rows, table(['id', 'maker', 'scope', 'organisation', 'until', 'state'], cells));
    return true;
  },
};

const tokensScopes: Command = {
  usage: 'tokens scopes',
  does: 'the words that the scope of a token can have',
  async run({ admin, print }) {
    const words = await admin.query<string[]>('tokens.scopes');
    print(words, words);
    return true;
  },
};

const tokensMake: Command = {
  usage: 'tokens make NAME --scope WORD,WORD… [--days NUMBER] [--organisation NAME] [--reason TEXT]',
  does: 'makes a token and shows it, once. Scope: all, read, metrics, a topic (people), its reads (people:read), a procedure (people.enroll)',
  options: ['scope', 'days', 'organisation', 'reason'],
  async run(context) {
    const [name] = context.words;
    const { days, organisation, reason } = context.options;
    if (!name) throw new UsageError('a name is needed');
    if (days !== undefined && !/^\d+$/.test(String(days))) throw new UsageError('--days is a number');
    const made = await context.admin.change<{ id: string; token: string; untilMs: number }>('tokens.make', {
      ...{ name, organisation, reason },
      scope: needed(context, 'scope')
        .split(/[\s,]+/)
        .filter(Boolean),
      days: days === undefined ? undefined : typedNumber(days),
    });
    context.print(made, [
      `${made.id}, valid until ${timeText(made.untilMs)} UTC`,
      `token, shown only now: ${made.token}`,
    ]);
    return true;
  },
};

const tokensRevoke: Command = {
  usage: 'tokens revoke ID --reason TEXT',
  does: 'ends a token on all gateways',
  options: ['reason'],
  async run(context) {
    const [id] = context.words;
    if (!id) throw new UsageError('the id of a token is needed, as `sealgate tokens` lists it');
    await context.admin.change('tokens.revoke', { id, reason: needed(context, 'reason') });
    context.print({ id }, ['revoked']);
    return true;
  },
};

const apiDescribe: Command = {
  usage: 'api describe',
  does: 'prints the API for machines as an OpenAPI 3.1 document; no gateway has to run',
  async run({ print }) {
    const { describeApi } = await import('#node/admin/server/describe-api.ts');
    const document = describeApi();
    print(document, [JSON.stringify(document, null, 2)]);
    return true;
  },
};

export const TOKEN_COMMANDS: Readonly<Record<string, Command>> = {
  tokens: tokensList,
  'tokens scopes': tokensScopes,
  'tokens make': tokensMake,
  'tokens revoke': tokensRevoke,
  'api describe': apiDescribe,
};
