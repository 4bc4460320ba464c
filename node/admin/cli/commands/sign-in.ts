/** `sealgate sign-in`: two-factor authentication, single sign-on, and the break-glass account. */

import type { Input, Output } from '#node/admin/client/api.ts';
import { readCaFile, readPasswordFile } from '#node/platform/config/read-text-file.ts';
import { type Commands, command, option, reason, required, UsageError } from '../core/command.ts';
import { mutate } from '../core/handlers.ts';
import { formatTime, type Lines, plural, table } from '../core/output.ts';
import { integer, onOff, splitList, valueType } from '../core/values.ts';

export const formatSessions = (rows: Output<'signIn.sessions'>): Lines =>
  table(rows, {
    session: (r) => r.id,
    operator: (r) => r.operator,
    method: (r) => r.method,
    from: (r) => r.address,
    since: (r) => formatTime(r.openedAtMs),
    'last used': (r) => formatTime(r.usedAtMs),
  });

const formatPolicy = (policy: Output<'signIn.setPolicy'>): Lines => [
  `two-factor authentication required: ${policy.secondFactor ? 'on' : 'off'}`,
  `re-authentication before dangerous actions: ${policy.confirmDangerous ? 'on' : 'off'}`,
  `initial passwords expire: ${policy.initialPasswordHours ? `after ${policy.initialPasswordHours} h` : 'never'}`,
  `rate limit per operator or token: ${policy.callsPerMinute ? `${policy.callsPerMinute} calls per minute` : 'none'}`,
];

export const formatRevokedTokens = (ids: readonly string[]): Lines =>
  ids.map((id) => `revoked API token: ${id}`);

type SignInState = Output<'signIn.state'>;

const formatRequirements = ({
  checkAccounts,
  graceHours,
  acr,
  amr,
}: NonNullable<SignInState['provider']>): Lines => [
  checkAccounts
    ? `account checks: on; API tokens work for ${plural(graceHours, 'hour')} without confirmation`
    : 'account checks: off; operators who are disabled at the provider keep their sessions and API tokens',
  acr.length > 0 && `required acr: ${acr.join(' or ')}`,
  amr.length > 0 && `required amr: ${amr.join(' or ')}`,
];

const formatProblems = ({ accounts }: SignInState): Lines =>
  accounts.flatMap(({ id, providerCheck }) =>
    providerCheck?.problem ? `${id}: ${providerCheck.problem}` : [],
  );

const claimValues = valueType('VALUE,…|none', (text) => (text === 'none' ? [] : splitList(text)));

/** Group names may contain commas and equals signs. */
const roleMapping = valueType('"VALUE=ROLE;…"', (text, label) =>
  text.split(';').map((pair) => {
    const [, value, role] = /^(.+)=([^=]+)$/.exec(pair) ?? [];
    if (value === undefined) throw new UsageError(`${label}: ${pair} is not VALUE=ROLE`);
    return { value, role } as NonNullable<Input<'signIn.setProvider'>['roles']>[number];
  }),
);

export const commands: Commands = {
  'sign-in show': command({
    summary: "Show the sign-in settings and each operator's second factors",
    supportsAt: true,
    async run({ api, print }) {
      const state = await api.signIn.state.query();
      const { provider, breakGlass, breakGlassUses: uses } = state;
      print(
        state,
        formatPolicy(state.policy),
        state.secondFactorAfterDemo && 'two-factor authentication will be required once demo mode ends',
        `identity provider: ${provider ? `${provider.name} (${provider.issuer})` : 'none'}`,
        provider !== null && formatRequirements(provider),
        `break-glass account: ${breakGlass ? `${breakGlass.id}${breakGlass.enabled ? '' : ' (disabled)'}` : 'none'}`,
        uses.length > 0 && ['unacknowledged uses:', formatSessions(uses)],
        '',
        table(state.accounts, {
          operator: (a) => a.id,
          app: (a) => (a.appSinceMs === null ? '-' : 'yes'),
          passkeys: (a) => a.passkeys.map(({ name }) => name).join(', ') || '-',
          'recovery codes': (a) => a.recoveryCodes,
          'subject at the provider': (a) => a.subject,
          'account check': (a) => a.providerCheck?.status ?? null,
        }),
        formatProblems(state),
      );
    },
  }),

  'sign-in set-policy': command({
    summary: 'Change the sign-in requirements',
    options: {
      secondFactor: option(onOff, 'Require two-factor authentication'),
      confirmDangerous: option(onOff, 'Require re-authentication before dangerous actions'),
      initialPasswordHours: option(integer(0), 'Hours until a generated password expires; 0 for never'),
      callsPerMinute: option(integer(0), 'Rate limit for each operator and API token; 0 for none'),
      reason,
    },
    async run({ api, print }, input) {
      const policy = await api.signIn.setPolicy.mutate(input);
      print(policy, formatPolicy(policy));
    },
  }),

  'sign-in set-provider': command({
    summary: 'Set up single sign-on with an OpenID Connect provider',
    details:
      'Replaces the provider settings. The secret, --check-accounts, --grace-hours, --acr and --amr are kept if omitted.',
    options: {
      name: required('NAME', 'Name shown on the sign-in page'),
      issuer: required('URL', 'Issuer URL'),
      clientId: required('ID', 'Client ID'),
      pages: required('URL,…', 'URLs of the admin UI'),
      secretFile: option('FILE', 'File that contains the client secret'),
      trust: option('FILE', "CA that issued the provider's TLS certificate"),
      scopes: option('"SCOPE SCOPE"', 'Scopes to request'),
      rolesClaim: option('CLAIM', 'Claim that determines the roles'),
      roles: option(roleMapping, 'Role for each value of that claim'),
      checkAccounts: option(onOff, 'Ask the provider every 15 minutes whether operators still have access'),
      graceHours: option(integer(4, 720), "How long API tokens work without the provider's confirmation"),
      acr: option(claimValues, 'Require one of these authentication classes'),
      amr: option(claimValues, 'Require one of these authentication methods, such as mfa'),
      reason,
    },
    async run({ api, print }, { secretFile, trust, roles = [], ...input }) {
      const pages = input.pages.split(',');
      await api.signIn.setProvider.mutate({
        ...input,
        pages,
        roles,
        secret: secretFile && readPasswordFile(secretFile),
        trust: trust && readCaFile(trust),
      });
      const redirectUris = pages.map((page) => `${new URL(page).origin}/sign-in/return`);
      print(
        { returns: redirectUris },
        'done; the provider must allow these redirect addresses:',
        redirectUris,
      );
    },
  }),

  'sign-in remove-provider': command({
    summary: 'Turn off single sign-on; everyone signs in with a password again',
    options: { reason },
    run: mutate((api) => api.signIn.removeProvider, 'done', { done: true }),
  }),

  'sign-in break-glass': command({
    summary: 'Create the emergency account or reset its password, shown once',
    options: { reason },
    async run({ api, print }, input) {
      const account = await api.signIn.makeBreakGlass.mutate(input);
      print(
        account,
        `name ${account.id}, password, shown only now: ${account.password}`,
        formatRevokedTokens(account.revokedTokens),
      );
    },
  }),

  'sign-in acknowledge': command({
    summary: 'Clear the alert about use of the break-glass account',
    options: { reason },
    async run({ api, print }, input) {
      const uses = await api.signIn.acknowledgeBreakGlass.mutate(input);
      print(uses, `${plural(uses.length, 'use')} acknowledged`, formatSessions(uses));
    },
  }),
};
