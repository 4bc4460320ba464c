/** `sealgate tokens` and `api`: access to the REST API. */
import { arg, type Commands, command, option, optionalReason, reason, required } from '../core/command.ts';
import { listRows, mutate } from '../core/handlers.ts';
import { formatTime } from '../core/output.ts';
import { digits, list } from '../core/values.ts';

export const commands: Commands = {
  'tokens list': command({
    summary: 'List API tokens with their owners, scopes and expiry',
    supportsAt: true,
    run: listRows((api) => api.tokens.list.query(), {
      id: (r) => r.id,
      'created by': (r) => r.maker,
      scope: (r) => r.scope.join(','),
      organisation: (r) => r.organisation,
      expires: (r) => formatTime(r.untilMs),
      state: (r) => r.state,
    }),
  }),

  'tokens scopes': command({
    summary: 'List the available scopes',
    supportsAt: true,
    async run({ api, print }) {
      const scopes = await api.tokens.scopes.query();
      print(scopes, scopes);
    },
  }),

  'tokens create': command({
    summary: 'Create a token and show it once',
    details:
      'A scope is all, read, metrics, a topic (people), its queries (people:read) or one procedure (people.enroll).',
    args: { name: arg('NAME') },
    options: {
      scope: required(list('SCOPE', /[\s,]+/), 'What the token may do'),
      days: option(digits, 'Validity period'),
      organisation: option('NAME', 'Restrict the token to one organisation'),
      reason: optionalReason,
    },
    async run({ api, print }, input) {
      const result = await api.tokens.make.mutate(input);
      print(
        result,
        `${result.id}, valid until ${formatTime(result.untilMs)} UTC`,
        `token, shown only now: ${result.token}`,
      );
    },
  }),

  'tokens revoke': command({
    summary: 'Revoke a token on all gateways',
    args: { id: arg('ID') },
    options: { reason },
    run: mutate((api) => api.tokens.revoke, 'revoked'),
  }),

  'api describe': command({
    summary: 'Print the OpenAPI 3.1 description of the REST API',
    details: 'Needs no gateway.',
    async run({ print }) {
      const { describeApi } = await import('#node/admin/server/describe-api.ts');
      const document = describeApi();
      print(document, JSON.stringify(document, null, 2));
    },
  }),
};
