/**
 * The setup guide for a cloud mail server, built from the event log and the traces of all gateways. It includes
 * the shared secrets that the cloud service's mail flow rules put in, or expect in, a message header.
 */

import type { CloudKind, KnownCloudServer, TokenUse } from '#domain/mail/cloud/cloud-server.ts';
import { defaultHosts } from '#domain/mail/cloud-setup/default-hosts.ts';
import { exchangeScript } from '#domain/mail/cloud-setup/exchange-script.ts';
import {
  type ExchangeSetup,
  formatSupportRequest,
  testKeyword,
} from '#domain/mail/cloud-setup/exchange-setup.ts';
import { exchangeUndoScript } from '#domain/mail/cloud-setup/exchange-undo.ts';
import { type GoogleStep, googleSteps } from '#domain/mail/cloud-setup/google-steps.ts';
import { uniqueHostnames } from '#node/admin/features/system/endpoints/gateway-endpoints.ts';
import {
  type GatewaysDeps,
  listKnownGateways,
} from '#node/admin/features/system/endpoints/known-gateways.ts';
import { sharedTlsName } from '#node/admin/features/system/endpoints/mail-server-settings.ts';
import { parseAddressInput, parseDomainInput } from '#node/admin/features/users/users/parse-address.ts';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import type { ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import type { MessageTrace } from '#node/history/traces/model/trace-model.ts';
import type { ClusterTraces } from '#node/history/traces/queries/cluster-traces.ts';
import type { CloudService } from './cloud-service.ts';
import { requireCloudServer } from './cloud-tests.ts';
import { evaluateTestMessage, type TestDirection, type TestMessageResult } from './test-message.ts';

export interface CloudGuide {
  readonly kind: CloudKind;
  /** The host name at which the cloud service reaches the gateway; in a cluster, the first of `gatewayHosts`. */
  readonly gatewayHost: string;
  readonly gatewayHosts: readonly string[];
  /** For Exchange Online with several gateways, the name that each one's server certificate must match. Otherwise null. */
  readonly sharedTlsName: string | null;
  /** The name in the certificate that the gateway presents to the cloud service; null if there is none yet. */
  readonly certificateName: string | null;
  /** A subject keyword that sends a message over the new route before all other mail is switched to it. */
  readonly testWord: string;
  /** For Exchange Online, the text that asks Microsoft to enable the connector. Null if not yet available or not needed. */
  readonly supportRequest: string | null;
}

/** `connect` configures the cloud service; `undo` reverts that. */
export const CLOUD_SCRIPTS = ['connect', 'undo'] as const;
type ScriptKind = (typeof CLOUD_SCRIPTS)[number];

export interface CloudScript {
  readonly fileName: string;
  readonly text: string;
}

const TEST_MESSAGES_MAX = 10; // The user has just sent the message, so the newest few are enough.

type SharedSecrets = Readonly<Record<TokenUse, string>>;

const EMPTY_SECRETS: SharedSecrets = { proof: '', outgoing: '', incoming: '' };

interface TestMessageQuery {
  readonly name: string;
  readonly test: TestDirection;
  readonly address: string;
  readonly sinceMs: number;
}

interface GuideDeps extends Pick<ServiceDeps, 'models'>, GatewaysDeps {
  readonly traces: ClusterTraces;
  readonly cloud: Pick<CloudService, 'getSecrets'>;
}

export function createCloudGuideService(deps: GuideDeps) {
  const { models, settings, cloud } = deps;
  return {
    async get({ name }: { name: string }): Promise<CloudGuide> {
      const server = requireCloudServer(models, name);
      const certificateName = findCertificateName(server);
      const isReady = server.settings.kind === 'exchange-online' && certificateName !== null;
      const gatewayHosts = await listGatewayHosts(deps, server);
      const isShared = server.settings.kind === 'exchange-online' && gatewayHosts.length > 1;
      return {
        kind: server.settings.kind,
        gatewayHost: gatewayHosts[0]!,
        gatewayHosts,
        sharedTlsName: isShared ? sharedTlsName(gatewayHosts, settings.service.name) : null,
        certificateName,
        testWord: testKeyword({ name }),
        supportRequest: isReady
          ? formatSupportRequest(await buildExchangeSetup(deps, name, EMPTY_SECRETS))
          : null,
      };
    },
    /** The hosts at which a cloud service normally accepts mail for this domain. */
    async getDefaultHosts(request: {
      kind: CloudKind;
      domain: string;
    }): Promise<{ host: string; relayHost: string }> {
      const { kind, domain } = request;
      const hosts = defaultHosts(kind, parseDomainInput(domain));
      if (hosts !== null) return hosts;
      throw new AdminRefusal('malformed', 'cloud.hostUnknown', { domain });
    },
    /** For Exchange Online. Contains the shared secrets. */
    async buildScript({ name, what: scriptKind }: { name: string; what: ScriptKind }): Promise<CloudScript> {
      const setup = await buildExchangeSetup(deps, name, await cloud.getSecrets({ name }));
      const text = scriptKind === 'connect' ? exchangeScript(setup) : exchangeUndoScript(setup);
      return { fileName: `sealgate-${name}-${scriptKind}.ps1`, text };
    },
    /** For Google Workspace. Contains the shared secrets. */
    async buildGoogleSteps({ name }: { name: string }): Promise<readonly GoogleStep[]> {
      const server = requireCloudServer(models, name);
      const { kind, setup, wayOut: outboundRoute } = server.settings;
      if (kind !== 'google-workspace') throw new AdminRefusal('not-allowed', 'cloud.notGoogleWorkspace');
      const { mx, onlyFromGateway } = setup;
      const gatewayHosts = await listGatewayHosts(deps, server);
      const secrets = await cloud.getSecrets({ name });
      return googleSteps({
        name,
        gatewayHosts,
        mx,
        onlyFromGateway,
        tokens: secrets,
        usesRelay: outboundRoute === 'tenant',
      });
    },
    /** `address` is the sender for `out` and the recipient for `in`. */
    findTestMessage: (request: TestMessageQuery) => findTestMessage(deps, request),
  };
}

async function findTestMessage(
  { models, traces }: GuideDeps,
  request: TestMessageQuery,
): Promise<TestMessageResult> {
  const { name, test, sinceMs } = request;
  requireCloudServer(models, name);
  const address = parseAddressInput(request.address);
  const filter = test === 'out' ? { from: address } : { to: address };
  const query = { search: '', state: null, before: null, limit: TEST_MESSAGES_MAX, sinceMs };
  const { rows } = await traces.search({ ...query, ...filter });
  const results = await Promise.all(rows.map(({ spoolId }) => traces.get(spoolId)));
  const messages = results.flatMap(({ mail }) => mail ?? []);
  // A message from another internal server says nothing about this route, nor does one that the gateway wrote.
  const isOnThisRoute = ({ session }: MessageTrace): boolean =>
    test === 'in' ? Boolean(session) : session?.zone !== 'inside' || session.cloud === name;
  return evaluateTestMessage(test, messages.filter(isOnThisRoute));
}

async function listGatewayHosts(
  deps: GuideDeps,
  { settings: { setup } }: KnownCloudServer,
): Promise<string[]> {
  if (setup.gatewayHost !== null) return [setup.gatewayHost];
  const hosts = uniqueHostnames(await listKnownGateways(deps));
  return hosts.length > 0 ? hosts : [deps.settings.hostname];
}

const findCertificateName = (server: KnownCloudServer): string | null =>
  server.certificate?.names.find((item) => !item.startsWith('*')) ?? null;

async function buildExchangeSetup(
  deps: GuideDeps,
  name: string,
  secrets: SharedSecrets,
): Promise<ExchangeSetup> {
  const { models, settings } = deps;
  const server = requireCloudServer(models, name);
  const { kind, tenantId, domains, setup } = server.settings;
  if (kind !== 'exchange-online' || tenantId === null)
    throw new AdminRefusal('not-allowed', 'cloud.notExchangeOnline');
  const certificateName = findCertificateName(server);
  if (certificateName === null) throw new AdminRefusal('not-allowed', 'cloud.certificateFirst');
  const gatewayHosts = await listGatewayHosts(deps, server);
  return {
    name,
    tenantId,
    domains,
    gatewayHosts,
    tlsName: sharedTlsName(gatewayHosts, settings.service.name),
    certificateName,
    arcDomains: arcSealDomains(models, domains),
    tokens: secrets,
    mx: setup.mx,
    choices: setup,
  };
}

/** The `d=` values of our ARC seals on mail for these domains. */
function arcSealDomains({ dkim }: ServiceDeps['models'], domains: readonly string[]): readonly string[] {
  const { listeners, seals, sealer } = dkim.checks;
  if (!seals || listeners.length === 0) return [];
  return sealer === null ? domains : [sealer];
}
