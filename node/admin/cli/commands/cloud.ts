/**
 * `sealgate cloud`: connects Exchange Online and Google Workspace. The return route carries processed mail back to the provider. The
 * API calls the shared secrets `words`.
 */

import { writeFileSync } from 'node:fs';
import { TOKEN_USES } from '#domain/mail/cloud/cloud-server.ts';
import { CommandFailed } from '#node/admin/client/admin-client.ts';
import type { Api, Input, Output } from '#node/admin/client/api.ts';
import { readPemFile } from '#node/platform/config/read-text-file.ts';
import { acmeOptions, toAcmeTerms } from '../core/acme-options.ts';
import {
  arg,
  type Commands,
  command,
  option,
  optionalReason,
  reason,
  required,
  UsageError,
  type Values,
} from '../core/command.ts';
import { listRows, mutate } from '../core/handlers.ts';
import { align, formatDate } from '../core/output.ts';
import {
  list,
  omitUndefined,
  oneOf,
  onOff,
  out,
  passwordFile,
  serverValidated,
  yesNo,
} from '../core/values.ts';
import { formatChecklist } from './cloud-checklist.ts';
import { testCommands } from './cloud-test.ts';

type Server = Output<'cloud.list'>[number];
type ServerSettings = Input<'cloud.add'>['settings'];

const KINDS = { exchange: 'exchange-online', google: 'google-workspace' } as const;

const name = arg('NAME');
const secretArgs = { name, use: arg(oneOf(TOKEN_USES)) };
const DOMAINS_HELP = 'Mail domains hosted there';

const settingOptions = {
  tenant: option('ID', 'Tenant ID, from the Overview page at entra.microsoft.com'),
  mx: option(serverValidated(['gateway', 'cloud']), 'Where your MX records point'),
  outboundVia: option(
    serverValidated(['internet', 'tenant']),
    'Deliver outgoing mail directly, or through the tenant',
  ),
  gateway: option('HOST', 'Host name at which the cloud service reaches the gateway'),
  host: option('HOST', 'MX value that admin.microsoft.com shows for the domain'),
  relayHost: option('HOST', 'Host that relays outgoing mail'),
  user: option('NAME', 'User name for the relay; requires --password-file'),
  passwordFile: option(passwordFile, "File that contains the user's password"),
  bypassMeetings: option(yesNo, 'Let meeting requests bypass the gateway'),
  noTnef: option(yesNo, 'Turn off TNEF (winmail.dat) in the tenant'),
  onlyFromGateway: option(yesNo, 'Make the tenant accept incoming mail only from the gateway'),
};

/** The gateway validates the result. */
function mergeSettings(
  current: Partial<Server['settings']>,
  input: Values<typeof settingOptions> & { domains: string[] | undefined },
): ServerSettings {
  const { host, user } = input;
  if (user !== undefined && input.passwordFile === undefined)
    throw new UsageError('--password-file is required');
  return {
    ...current,
    ...omitUndefined({
      domains: input.domains,
      tenantId: input.tenant?.toLowerCase(),
      wayOut: input.outboundVia,
      host,
      // Exchange Online has one host for both directions.
      relayHost: input.relayHost ?? (current.relayHost === current.host ? host : undefined),
      user: user === undefined ? undefined : { name: user, password: input.passwordFile },
    }),
    setup: {
      ...current.setup,
      ...omitUndefined({
        mx: input.mx,
        gatewayHost: input.gateway,
        meetingsPass: input.bypassMeetings,
        noTnef: input.noTnef,
        onlyFromGateway: input.onlyFromGateway,
      }),
    },
  } as ServerSettings;
}

async function findServer(api: Api, name: string): Promise<Server> {
  const server = (await api.cloud.list.query()).find((row) => row.name === name);
  if (!server) throw new CommandFailed(`There is no mail server ${name}. See: sealgate cloud`);
  return server;
}

function formatRenewal({ acme, certificate }: Server): string {
  if (!acme) return certificate ? 'manual' : '-';
  if (acme.isUnderWay) return 'ACME, being ordered';
  return acme.problem ? `ACME, failed: ${acme.problem}` : `ACME, on ${formatDate(acme.dueAtMs)}`;
}

export const commands: Commands = {
  'cloud list': command({
    summary: 'List cloud mail servers and their setup progress',
    supportsAt: true,
    run: listRows(
      (api) => api.cloud.list.query(),
      {
        name: (r) => r.name,
        kind: (r) => r.settings.kind,
        domains: (r) => r.settings.domains.join(' '),
        'certificate expires': (r) => formatDate(r.certificate?.notAfterMs),
        renewal: (r) => formatRenewal(r),
        'tests passed': (r) => Object.keys(r.passed).join(' ') || '-',
        'return route': (r) => (r.returns ? 'on' : 'off'),
      },
      'No cloud mail servers are configured. See: sealgate cloud add',
    ),
  }),

  'cloud add': command({
    summary: 'Add a cloud mail server',
    args: { name, provider: arg(oneOf(['exchange', 'google'])) },
    options: { domains: required(list('DOMAIN'), DOMAINS_HELP), ...settingOptions, reason: optionalReason },
    async run({ api, print }, input) {
      const { name, provider, reason } = input;
      const kind = KINDS[provider];
      const hasHost = provider === 'exchange' && input.host !== undefined;
      const hosts = hasHost
        ? {}
        : await api.cloudGuide.usualHosts.query({ kind, domain: input.domains[0] ?? '' });
      const settings = mergeSettings({ kind, ...hosts }, input);
      await api.cloud.add.mutate({ name, settings, reason });
      print(
        { name },
        `added; next: sealgate cloud steps ${name}`,
        provider === 'exchange' && !hasHost && `The host ${settings.host} is a guess. Check it in step 1.`,
      );
    },
  }),

  'cloud update': command({
    summary: 'Change the given settings',
    details: 'For Exchange Online, run the script again afterwards.',
    args: { name },
    options: { domains: option(list('DOMAIN'), DOMAINS_HELP), ...settingOptions, reason: optionalReason },
    async run({ api, print }, input) {
      const { name, settings } = await findServer(api, input.name);
      await api.cloud.change.mutate({ name, settings: mergeSettings(settings, input), reason: input.reason });
      print({ name }, 'changed');
    },
  }),

  'cloud steps': command({
    summary: 'Show the setup checklist',
    details: 'For Google Workspace, also prints the settings to enter there, which contain secrets.',
    args: { name },
    async run({ api, print }, input) {
      const server = await findServer(api, input.name);
      const guide = await api.cloudGuide.get.query(input);
      const google = guide.kind === 'google-workspace' ? await api.cloudGuide.googleSteps.mutate(input) : [];
      print(
        { server, guide, google },
        formatChecklist(server, guide),
        google.map(({ place: menuPath, fields }) => [
          '',
          menuPath,
          fields.map(({ label, value }) => `  ${label}: ${value}`),
        ]),
      );
    },
  }),

  'cloud set-certificate': command({
    summary: 'Set the certificate that the gateway presents to the tenant',
    details:
      'FILE contains the certificate, its chain and the private key, in PEM format. Renewals by ACME end.',
    args: { name, file: arg('FILE') },
    options: { reason: optionalReason },
    async run({ api, print }, { name, file, reason }) {
      await api.cloud.setCertificate.mutate({ name, pem: readPemFile(file), reason });
      const { certificate } = await findServer(api, name);
      print({ name, certificate }, `set, for ${certificate?.names.join(', ')}`);
    },
  }),

  'cloud acme': command({
    summary: "Order the tenant's certificate with ACME, and keep it renewed",
    details: 'The CA must be able to reach port 80 of any gateway under each name.',
    args: { name },
    options: {
      ...acmeOptions('Host names; by default, those of the current certificate'),
      reason: optionalReason,
    },
    async run({ api, print }, input) {
      const { name, certificate, acme } = await findServer(api, input.name);
      const terms = toAcmeTerms(input, input.names ?? certificate?.names ?? acme?.names);
      await api.cloud.orderCertificate.mutate({ name, ...terms, reason: input.reason });
      print(
        { name },
        'it is being ordered; `sealgate cloud list` shows the progress',
        `Then check that Exchange Online accepts it: sealgate cloud test-bounce ${name} out ADDRESS`,
      );
    },
  }),

  'cloud acme-stop': command({
    summary: 'Stop ACME renewals; the current certificate is used until it expires',
    args: { name },
    options: { reason: optionalReason },
    run: mutate((api) => api.cloud.stopOrdering, 'ACME renewals are stopped'),
  }),

  'cloud script': command({
    summary: 'Write the PowerShell script that connects or disconnects Exchange',
    details: 'The script contains secrets.',
    args: { name, action: arg(oneOf(['connect', 'undo'])) },
    options: { out },
    async run({ api, print }, { name, action, out }) {
      const { text } = await api.cloudGuide.script.mutate({ name, what: action });
      writeFileSync(out, text, { mode: 0o600 });
      print({ out }, `written to ${out}; run it with -WhatIf first`);
    },
  }),

  ...testCommands,

  'cloud return-route': command({
    summary: 'Turn delivery back to the cloud service on or off',
    details: 'It cannot be turned on until the tests have passed.',
    args: { name, state: arg(onOff) },
    options: { reason: optionalReason },
    async run({ api, print }, { name, state: enabled, reason }) {
      await api.cloud.switchReturn.mutate({ name, on: enabled, reason });
      print({ name, returns: enabled }, `the return route is ${enabled ? 'on' : 'off'}`);
    },
  }),

  'cloud secrets': command({
    summary: 'Show the secrets, for cloud rules that you create manually',
    args: { name },
    async run({ api, print }, input) {
      const secrets = await api.cloud.words.mutate(input);
      print(secrets, align([['use', 'secret'], ...Object.entries(secrets)]));
    },
  }),

  'cloud rotate-secret': command({
    summary: 'Generate a new secret; the old one stays valid until dropped',
    details:
      'The proof secret shows that a message comes from your Google tenant. The outgoing and incoming secrets mark messages that the gateway has already processed.',
    args: secretArgs,
    options: { reason: optionalReason },
    run: mutate(
      (api) => api.cloud.changeWord,
      'changed; enter the new secret in the cloud service, then: sealgate cloud drop-old-secret',
    ),
  }),

  'cloud drop-old-secret': command({
    summary: 'Stop accepting the previous secret',
    args: secretArgs,
    options: { reason: optionalReason },
    run: mutate((api) => api.cloud.dropOldWord, 'dropped'),
  }),

  'cloud remove': command({
    summary: 'Remove a cloud mail server; undo its settings in the cloud first',
    args: { name },
    options: { reason },
    async run({ api, print }, input) {
      const { name } = await findServer(api, input.name);
      await api.cloud.remove.mutate(input);
      print({ name }, 'removed');
    },
  }),
};
