/** Reads external CAs from the read models and changes them through their decider. */

import { ALL_DOMAINS } from '#domain/pki/certificates/certificate-profile.ts';
import {
  EXTERNAL_ISSUERS_STREAM,
  type ExternalIssuer,
  externalIssuersDecider,
  findIssuerForAddress,
} from '#domain/pki/certificates/external-issuers.ts';
import {
  externalRevocationDecider,
  externalRevocationStream,
} from '#domain/pki/certificates/external-revocation.ts';
import { parseDomainKeysAddress } from '#domain/users/domain-keys.ts';
import { parseAddressInput } from '#node/admin/features/users/users/parse-address.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { refusal } from '#node/admin/server/api/decider-refusals.ts';
import { awaitReadModels, perform, type ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import { throwRefusal } from '#node/admin/server/api/to-refusal.ts';
import { toCaSettings } from '#node/pki/ca/ca-ports.ts';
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
import { type IssuerRow, toIssuerRow } from './issuer-rows.ts';
import { buildIssuer, type IssuerSettings, settingLabel } from './issuer-settings.ts';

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

interface Deps extends ServiceDeps, Pick<OrderDeps, 'directory'> {
  readonly fetch: Pick<FetchPort, 'exchange'>;
}

export function issuersService(deps: Deps) {
  const { models } = deps;
  const { externalIssuing } = models;

  return {
    list: async (): Promise<readonly IssuerRow[]> =>
      externalIssuing.issuers.map((issuer) => toIssuerRow(deps, issuer)),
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
    confirmRevocations: ({ ids }: { ids: readonly string[] }, actor: Actor) =>
      confirmRevocations(deps, ids, actor),
    async remove({ domain, group }: Pick<ExternalIssuer, 'domain' | 'group'>, actor: Actor) {
      const command = { type: 'RemoveExternalIssuer', domain, group } as const;
      await perform(deps, externalIssuersDecider, EXTERNAL_ISSUERS_STREAM, command, actor);
    },
    /** Requests a user's certificate now and activates it. */
    request: (request: { address: string }, actor: Actor): Promise<IssuerOutcome> =>
      requestCertificate(deps, request, actor),
  };
}

async function confirmRevocations(deps: Deps, ids: readonly string[], actor: Actor): Promise<void> {
  const { models } = deps;
  const outstanding = new Set(
    listDueRevocations(models, deps.nowMs()).map(({ certificate }) => certificate.sha256),
  );
  const canConfirm = (sha256: string): boolean =>
    outstanding.has(sha256) || models.externalIssuing.getRevocation(sha256).status === 'confirmed';
  const hashes = ids.map((id) => id.replace(/^smime\//, ''));
  if (!hashes.every(canConfirm)) throw new AdminRefusal('unknown', 'issuers.noPendingRevocation');
  const command = { type: 'ConfirmExternalRevocation', by: 'operator' } as const;
  for (const sha256 of hashes) {
    // Revoke it locally too, because the job handles only outstanding revocations.
    const meta = metaForStep(actor, sha256);
    await revokeCertificate(deps, sha256, 'cessationOfOperation', metaForStep(meta, 'local')).catch(
      throwRefusal,
    );
    await perform(deps, externalRevocationDecider, externalRevocationStream(sha256), command, meta);
  }
}

async function requestCertificate(
  deps: Deps,
  request: { address: string },
  actor: Actor,
): Promise<IssuerOutcome> {
  const { models } = deps;
  const address = parseAddressInput(request.address);
  await prefetchDirectoryData(deps, [address]);
  const issuer = requireIssuer(deps, address);
  const user = { address, name: models.users.findEnrolled(address)?.name ?? '', reuseRejectedKey: false };
  const ports = { ...deps, waitForModels: () => awaitReadModels(deps) };
  const ca = toCaSettings(deps.settings);
  const result = await requestFromIssuer(ports, ca, issuer, user, actor).catch(throwRefusal);
  await awaitReadModels(deps);
  if (result.kind !== 'not-possible') return result;
  if (result.refusal === 'order-limit')
    throw new AdminRefusal('not-allowed', 'issuers.orderLimit', { max: issuer.ordersPerMonth ?? 0 });
  throw refusal(result.refusal === 'not-our-domain' ? 'not-ours' : result.refusal);
}

function requireIssuer(deps: Deps, address: string): ExternalIssuer {
  const { models } = deps;
  if (!models.users.findDomain(address)) throw refusal('not-ours');
  // Only automatic orders skip domain keys.
  const isDomainKeysAddress = parseDomainKeysAddress(address) !== null;
  const domainIssuer = isDomainKeysAddress
    ? findIssuerForAddress(models.externalIssuing.issuers, address)
    : null;
  const issuer =
    findPendingIssuer(models, address) ??
    domainIssuer ??
    findIssuerForUser(deps, { address, byOperator: true });
  if (issuer === 'unknown') throw new AdminRefusal('not-allowed', 'issuers.directoryUnavailable');
  if (!issuer) throw new AdminRefusal('not-allowed', 'issuers.notConfigured');
  return issuer;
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
