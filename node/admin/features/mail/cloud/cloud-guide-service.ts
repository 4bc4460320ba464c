/** The guide to a mail server in the cloud, from what the log says of it and from the traces of all gateways. */
import type { KnownCloudServer, WordUse } from '#domain/mail/cloud/cloud-server.ts';
import { exchangeScript } from '#domain/mail/cloud-setup/exchange-script.ts';
import { type ExchangeSetup, testWord } from '#domain/mail/cloud-setup/exchange-setup.ts';
import { exchangeUndoScript } from '#domain/mail/cloud-setup/exchange-undo.ts';
import { googleSteps } from '#domain/mail/cloud-setup/google-steps.ts';
import { supportRequest } from '#domain/mail/cloud-setup/support-request.ts';
import { usualHosts } from '#domain/mail/cloud-setup/usual-hosts.ts';
import type { ClusterTraces } from '#node/admin/features/mail/messages/cluster-traces.ts';
import type { MailTrace } from '#node/admin/features/mail/messages/trace-model.ts';
import { addressOf, domainOf } from '#node/admin/features/users/users/parse-address.ts';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import type { CloudGuideService } from './cloud-guide-types.ts';
import { findingOf } from './test-message.ts';

const TEST_MAILS_SEEN = 10; // The newest are what somebody looks for who has just sent one.

type Words = Readonly<Record<WordUse, string>>;

const NO_WORDS: Words = { proof: '', outgoing: '', incoming: '' };

interface GuideDeps extends Pick<ServiceDeps, 'models' | 'settings'> {
  readonly traces: ClusterTraces;
  /** In clear; the newest ones. */
  wordsOf(name: string): Promise<Words>;
}

export function cloudGuideService({ models, settings, traces, wordsOf }: GuideDeps): CloudGuideService {
  const known = (name: string): KnownCloudServer => {
    const found = models.cloudServers.get(name);
    if (!found) throw new AdminRefusal('unknown', 'There is no mail server in the cloud of this name.');
    return found;
  };
  const hostOf = (server: KnownCloudServer): string => server.settings.setup.gatewayHost ?? settings.hostname;
  const nameIn = (server: KnownCloudServer): string | null =>
    server.certificate?.names.find((item) => !item.startsWith('*')) ?? null;

  function exchangeSetup(name: string, words: Words): ExchangeSetup {
    const server = known(name);
    const { kind, tenantId, domains, setup } = server.settings;
    if (kind !== 'exchange-online' || tenantId === null)
      throw new AdminRefusal('not-allowed', 'This is not Exchange Online.');
    const certificateName = nameIn(server);
    if (certificateName === null)
      throw new AdminRefusal('not-allowed', 'Set the certificate that the gateway shows the tenant first.');
    return {
      name,
      tenantId,
      domains,
      gatewayHost: hostOf(server),
      certificateName,
      arcDomains: arcDomainsFor(models, domains),
      words,
      mx: setup.mx,
      choices: setup,
    };
  }

  return {
    async get({ name }) {
      const server = known(name);
      const certificateName = nameIn(server);
      const isReady = server.settings.kind === 'exchange-online' && certificateName !== null;
      return {
        kind: server.settings.kind,
        gatewayHost: hostOf(server),
        certificateName,
        testWord: testWord({ name }),
        supportRequest: isReady ? supportRequest(exchangeSetup(name, NO_WORDS)) : null,
      };
    },
    async usualHosts({ kind, domain }) {
      const hosts = usualHosts(kind, domainOf(domain));
      if (hosts !== null) return hosts;
      throw new AdminRefusal(
        'malformed',
        `Microsoft's host for ${domain} cannot be derived. Enter the MX value from admin.microsoft.com, Settings, Domains (--host).`,
      );
    },
    async script({ name, what }) {
      const setup = exchangeSetup(name, await wordsOf(name));
      const text = what === 'connect' ? exchangeScript(setup) : exchangeUndoScript(setup);
      return { fileName: `sealgate-${name}-${what}.ps1`, text };
    },
    async googleSteps({ name }) {
      const server = known(name);
      const { kind, setup, wayOut } = server.settings;
      if (kind !== 'google-workspace') throw new AdminRefusal('not-allowed', 'This is not Google Workspace.');
      const { mx, onlyFromGateway } = setup;
      const gatewayHost = hostOf(server);
      return googleSteps({
        name,
        gatewayHost,
        mx,
        onlyFromGateway,
        words: await wordsOf(name),
        relays: wayOut === 'tenant',
      });
    },
    async find({ name, test, address: written, sinceMs }) {
      known(name);
      const address = addressOf(written);
      const filter = test === 'out' ? { from: address } : { to: address };
      const query = { search: '', state: null, before: null, limit: TEST_MAILS_SEEN, sinceMs };
      const { rows } = await traces.search({ ...query, ...filter });
      const stories = await Promise.all(rows.map(({ spoolId }) => traces.get(spoolId)));
      const mails = stories.flatMap(({ mail }) => mail ?? []);
      // What another server of the inside brought says nothing of this way.
      const isOnThisWay = ({ session }: MailTrace): boolean =>
        test === 'in' || session?.zone !== 'inside' || session.cloud === name;
      return findingOf(test, mails.filter(isOnThisWay));
    },
  };
}

/** `d=` of our ARC seals on mail for these domains. */
function arcDomainsFor({ dkim }: ServiceDeps['models'], domains: readonly string[]): readonly string[] {
  const { listeners, seals, sealer } = dkim.checks;
  if (!seals || listeners.length === 0) return [];
  return sealer === null ? domains : [sealer];
}
