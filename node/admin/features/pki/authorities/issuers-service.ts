/** Reads external CAs from the read models and changes them through their decider. */

import { X509Certificate } from 'node:crypto';
import { ALL_DOMAINS } from '#domain/pki/certificates/certificate-profile.ts';
import {
  EXTERNAL_ISSUERS_STREAM,
  type ExternalIssuer,
  externalIssuersDecider,
  findIssuerForAddress,
  findIssuerForRequest,
  type OrderPolicy,
  type ProtocolSettings,
} from '#domain/pki/certificates/external-issuers.ts';
import type { ExternalRequest } from '#domain/pki/certificates/external-request.ts';
import {
  externalRevocationDecider,
  externalRevocationStream,
} from '#domain/pki/certificates/external-revocation.ts';
import { parseDomainKeysAddress } from '#domain/users/domain-keys.ts';
import { parseAddressInput } from '#node/admin/features/users/users/parse-address.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import {
  awaitReadModels,
  perform,
  refusal,
  type ServiceDeps,
  throwRefusal,
} from '#node/admin/server/api/service-deps.ts';
import { toCaSettings } from '#node/pki/ca/ca-ports.ts';
import { readOrder } from '#node/pki/ca/connectors/acme-order.ts';
import { LISTED_SETTINGS, type ListedSetting, toShortLine } from '#node/pki/ca/connectors/connector.ts';
import { CONNECTORS } from '#node/pki/ca/connectors/connectors.ts';
import { type EnrolmentResult, requestFromIssuer } from '#node/pki/ca/external-enrolment.ts';
import {
  findIssuerForUser,
  findPendingIssuer,
  type OrderDeps,
  prefetchDirectoryData,
} from '#node/pki/ca/external-orders.ts';
import { listDueRevocations, loadRecordedCertificate } from '#node/pki/ca/external-revocation.ts';
import { revokeCertificate } from '#node/pki/ca/revoke-certificate.ts';
import type { FetchPort } from '#node/platform/fetch/port.ts';
import { metaForStep } from '#node/storage/ledger/execute.ts';
import {
  type ForecastRequest,
  forecastOrders,
  type PolicyChange,
  resolveOrderPolicy,
} from './issuer-policy.ts';
import { buildIssuer, type IssuerSettings, settingLabel } from './issuer-settings.ts';

export interface IssuerRow
  extends Pick<ExternalIssuer, 'domain' | 'protocol' | 'url' | 'trust'>,
    Omit<ProtocolSettings, 'secret'>,
    OrderPolicy {
  readonly user: string | null;
  /** For ACME, the contact address registered with the CA. */
  readonly contact: string | null;
  /** For EST, when the gateway's TLS client certificate expires; null if it has none. */
  readonly identityUntilMs: number | null;
  /** Number of users with a currently valid certificate from this CA. */
  readonly issued: number;
  /** Number of users waiting for a certificate. */
  readonly waiting: number;
  /** Orders in this calendar month (UTC), without those that the CA rejected. */
  readonly ordersThisMonth: number;
  /** Users whose requests were rejected or are stalled, with the reason. May be truncated. */
  readonly problems: readonly { readonly address: string; readonly why: string }[];
  /** Number of problems omitted from `problems`, if any. */
  readonly moreProblems?: number;
}

/** The result of a connection test. */
export interface IssuerTest {
  /** Null if the CA responded and offers everything that the settings name. */
  readonly problem: string | null;
  /** The values that the CA offers for `product`, `organisationId` and `fingerprint`. */
  readonly choices: readonly {
    readonly setting: ListedSetting;
    readonly id: string;
    readonly name: string;
  }[];
}

/** A certificate that an external CA has yet to revoke. */
export interface OutstandingRevocation {
  readonly id: string;
  /** Only the domain, if the user was erased. */
  readonly address: string;
  /** Hex. */
  readonly serial: string;
  /** The CA's URL. */
  readonly url: string;
  /** Why the CA has not revoked it; empty before the first attempt. */
  readonly why: string;
}

export type IssuerOutcome = Exclude<EnrolmentResult, { kind: 'not-possible' }>;

const PROBLEMS_MAX = 20;

interface Deps extends ServiceDeps, Pick<OrderDeps, 'directory'> {
  readonly fetch: Pick<FetchPort, 'exchange'>;
}

export function issuersService(deps: Deps) {
  const { models } = deps;
  const { externalIssuing } = models;

  return {
    list: async (): Promise<readonly IssuerRow[]> =>
      externalIssuing.issuers.map((issuer) => toRow(deps, issuer)),
    async set(change: IssuerSettings & PolicyChange, actor: Actor) {
      const { domain } = change;
      if (domain !== ALL_DOMAINS && !models.users.findDomain(`x@${domain}`)) throw refusal('not-ours');
      const command = {
        type: 'SetExternalIssuer' as const,
        ...(await buildIssuer(deps, change)),
        ...resolveOrderPolicy(models, change),
      };
      await perform(deps, externalIssuersDecider, EXTERNAL_ISSUERS_STREAM, command, actor);
    },
    /** Records and orders nothing. The issuer need not be saved yet. */
    test: (settings: IssuerSettings): Promise<IssuerTest> => testIssuer(deps, settings),
    /** Counts the orders that a bulk reissue or a connection would place. Changes nothing. */
    forecast(request: ForecastRequest) {
      const { connection } = request;
      const url =
        connection && (CONNECTORS[connection.protocol].normalizeUrl(connection.url) ?? connection.url);
      const normalised = connection && url ? { ...request, connection: { ...connection, url } } : request;
      return forecastOrders(deps, normalised, deps.nowMs());
    },
    revocations: (): Promise<OutstandingRevocation[]> =>
      Promise.all(
        listDueRevocations(models, deps.nowMs()).map(
          async ({ certificate: { sha256, address, issuer }, problem }) => {
            const { serial } =
              models.certificates.get(sha256)?.facts ?? (await loadRecordedCertificate(deps, sha256));
            return { id: `smime/${sha256}`, address, serial, url: issuer, why: problem };
          },
        ),
      ),
    /** Records that the operator has had these certificates revoked by other means. */
    async confirmRevocations({ ids }: { ids: readonly string[] }, actor: Actor) {
      const outstanding = new Set(
        listDueRevocations(models, deps.nowMs()).map(({ certificate }) => certificate.sha256),
      );
      const hashes = ids.map((id) => id.replace(/^smime\//, ''));
      if (
        hashes.some(
          (sha256) =>
            !outstanding.has(sha256) && externalIssuing.getRevocation(sha256).status !== 'confirmed',
        )
      )
        throw new AdminRefusal('unknown', 'issuers.noPendingRevocation');
      const command = { type: 'ConfirmExternalRevocation', by: 'operator' } as const;
      for (const sha256 of hashes) {
        // Revoke it locally too, because the job handles only outstanding revocations.
        const meta = metaForStep(actor, sha256);
        await revokeCertificate(deps, sha256, 'cessationOfOperation', metaForStep(meta, 'local')).catch(
          throwRefusal,
        );
        await perform(deps, externalRevocationDecider, externalRevocationStream(sha256), command, meta);
      }
    },
    async remove({ domain, group }: Pick<ExternalIssuer, 'domain' | 'group'>, actor: Actor) {
      const command = { type: 'RemoveExternalIssuer', domain, group } as const;
      await perform(deps, externalIssuersDecider, EXTERNAL_ISSUERS_STREAM, command, actor);
    },
    /** Requests a user's certificate now and activates it. */
    async request(request: { address: string }, actor: Actor): Promise<IssuerOutcome> {
      const address = parseAddressInput(request.address);
      await prefetchDirectoryData(deps, [address]);
      // Only automatic orders skip domain keys.
      const domainIssuer =
        parseDomainKeysAddress(address) === null
          ? null
          : findIssuerForAddress(externalIssuing.issuers, address);
      if (!models.users.findDomain(address)) throw refusal('not-ours');
      const issuer =
        findPendingIssuer(models, address) ??
        domainIssuer ??
        findIssuerForUser(deps, { address, byOperator: true });
      if (issuer === 'unknown') throw new AdminRefusal('not-allowed', 'issuers.directoryUnavailable');
      if (!issuer) {
        throw new AdminRefusal('not-allowed', 'issuers.notConfigured');
      }
      const user = { address, name: models.users.findEnrolled(address)?.name ?? '', reuseRejectedKey: false };
      const ports = { ...deps, waitForModels: () => awaitReadModels(deps) };
      const ca = toCaSettings(deps.settings);
      const result = await requestFromIssuer(ports, ca, issuer, user, actor).catch(throwRefusal);
      await awaitReadModels(deps);
      if (result.kind !== 'not-possible') return result;
      if (result.refusal === 'order-limit')
        throw new AdminRefusal('not-allowed', 'issuers.orderLimit', { max: issuer.ordersPerMonth ?? 0 });
      throw refusal(result.refusal === 'not-our-domain' ? 'not-ours' : result.refusal);
    },
  };
}

async function testIssuer(deps: Deps, settings: IssuerSettings): Promise<IssuerTest> {
  // The test lists these settings, so they need not be valid yet.
  const { product, organisationId, ...account } = settings;
  const issuer = await buildIssuer(deps, account, LISTED_SETTINGS);
  const result = await CONNECTORS[issuer.protocol].test?.(deps, issuer).catch(throwRefusal);
  if (!result) {
    throw new AdminRefusal('not-allowed', 'issuers.noTest', { protocol: issuer.protocol });
  }
  if (result.kind !== 'connected') return { problem: result.reason, choices: [] };
  const choices = LISTED_SETTINGS.flatMap((setting) =>
    (result.choices[setting] ?? []).map(({ id, name }) => ({
      setting,
      id: toShortLine(id),
      name: toShortLine(name),
    })),
  );
  const selected = { product, organisationId, fingerprint: issuer.fingerprint };
  const unofferedSetting = LISTED_SETTINGS.find(
    (setting) =>
      selected[setting] &&
      !choices.some((choice) => choice.setting === setting && choice.id === selected[setting]),
  );
  const problem = unofferedSetting
    ? `the CA does not offer the ${settingLabel(unofferedSetting).message} ${selected[unofferedSetting]}`
    : null;
  return { problem, choices };
}

function toRow({ models, nowMs }: Deps, issuer: ExternalIssuer): IssuerRow {
  const { domain, protocol, url, trust, user, account, identity } = issuer;
  const { product, organisationId, fingerprint, challengeUrl, caName } = issuer;
  const { group, ordersPerMonth, whilePending, orderFor, autoRevoke } = issuer;
  const { issuers, requests } = models.externalIssuing;
  const issuerRequests = [...requests].filter(
    ([address, request]) =>
      request.status !== 'none' && findIssuerForRequest(issuers, address, request) === issuer,
  );
  const problems = issuerRequests.flatMap(([address, request]) => {
    const problem = describeProblem(request);
    return problem === '' ? [] : [{ address, why: problem }];
  });
  const isValid = (request: ExternalRequest): boolean =>
    request.status === 'answered' &&
    request.notAfter > nowMs() &&
    models.certificates.get(request.certificate)?.status === 'known';
  return {
    domain,
    protocol,
    url,
    trust,
    product,
    organisationId,
    fingerprint,
    challengeUrl,
    caName,
    group,
    ordersPerMonth,
    whilePending,
    orderFor,
    autoRevoke,
    ordersThisMonth: models.externalIssuing.getOrderCounts(issuer, nowMs()).orders,
    user: user?.name ?? null,
    contact: account?.contact ?? null,
    identityUntilMs: identity ? new X509Certificate(identity.certificate).validToDate.getTime() : null,
    issued: issuerRequests.filter(([, request]) => isValid(request)).length,
    waiting: issuerRequests.filter(([, { status }]) => status === 'waiting').length,
    problems: problems.slice(0, PROBLEMS_MAX),
    ...(problems.length > PROBLEMS_MAX && { moreProblems: problems.length - PROBLEMS_MAX }),
  };
}

/** Empty if there is no problem. */
function describeProblem(request: ExternalRequest): string {
  if (!('why' in request)) return '';
  if (request.why !== '' || request.status !== 'waiting') return request.why;
  const problem = readOrder(request.resume)?.problem;
  return problem === undefined ? '' : `the address validation message was not accepted: ${problem}`;
}
