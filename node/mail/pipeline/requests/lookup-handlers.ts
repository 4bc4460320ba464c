/** Serves the pipeline's lookups on the main thread, for real messages and for dry runs. */

import type { LogHead } from '#domain/formats/smtp/envelope.ts';
import { fromBase64Url } from '#domain/kernel/canonical-json.ts';
import type { SignMethod } from '#domain/policy/facts.ts';
import { type DocumentPort, readerUnavailable } from '#node/formats/inspection/port.ts';
import { findCurrentAddress } from '#node/mail/directory/forwarding.ts';
import { listRenamedAddresses } from '#node/mail/directory/owner-addresses.ts';
import { getAddressLanguage } from '#node/mail/notices/address-language.ts';
import { findLetterhead } from '#node/mail/notices/letterhead.ts';
import { rememberCorrespondence } from '#node/mail/notices/recent-senders.ts';
import { findResponsiblePersons } from '#node/mail/notices/responsible-persons.ts';
import { buildMailSigning } from '#node/mail/notices/system-mail.ts';
import type { FoundKeys } from '#node/mail/pipeline/contracts/discovered-keys.ts';
import type { FactsResponse } from '#node/mail/pipeline/contracts/facts.ts';
import type { LookupRequests } from '#node/mail/pipeline/contracts/requests.ts';
import type { SizeLimitLookup } from '#node/mail/routing/size-limit-lookup.ts';
import type { TlsLookup } from '#node/mail/tls-method/tls-lookup.ts';
import { findDiscoveredDomain } from '#node/pki/keyring/discovered-keys.ts';
import { collectKeysToSend } from '#node/pki/keyring/keys-to-send.ts';
import { findOpenPgpSigners } from '#node/pki/keyring/openpgp-signers.ts';
import { findColleagueKeys, type ProvisionKeys, resolveSigningKeys } from '#node/pki/keyring/signing-keys.ts';
import type { TimeStampProvider } from '#node/pki/time-stamps/time-stamp-client.ts';
import type { SignerQuery, SignerResult } from '#node/pki/validation/port.ts';
import { clockUncertainError, timeBounds } from '#node/platform/clock/clock-watch.ts';
import type { Handlers, Request, Result } from '#node/platform/ipc/port.ts';
import type { FindCorrespondents, FindDeliveries } from '#node/storage/trace/deliveries.ts';
import { createAlertRateLimiter } from './alert-quota.ts';
import { listContentDrafts } from './content-drafts.ts';
import {
  awaitOriginals,
  type ConversationPorts,
  findConversationFacts,
  recordConversation,
} from './conversations.ts';
import { findEntitledKeys } from './entitled-keys.ts';
import { type FactPorts, gatherFacts } from './message-facts.ts';
import type { PastStateLoader } from './past-state.ts';
import { findPartnerKeys } from './recipient-key-lookup.ts';

export interface LookupPorts extends FactPorts, ConversationPorts {
  readonly provision: ProvisionKeys;
  /** Resolves when the read models include the keys. */
  readonly importFoundKeys: (found: FoundKeys) => Promise<void>;
  readonly timeStamp: TimeStampProvider;
  readonly findDeliveries: FindDeliveries;
  /** If absent, no redirected message is recognised. */
  readonly findBodyDeliveries?: FindDeliveries;
  /** If absent, the index of correspondents is unavailable. */
  readonly findCorrespondents?: FindCorrespondents | undefined;
  /** `alarms.pageUrl`. */
  readonly adminUrl?: string | undefined;
  /** Absent in a dry run. */
  readonly awaitLogHead?: (logHead: LogHead) => Promise<void>;
  /** Absent in a dry run, which records nothing. */
  readonly activateCertificates?: (recipients: readonly string[]) => Promise<void>;
  /** Absent in a dry run. */
  readonly loadPastState?: PastStateLoader;
  /** If absent, a message waits when a rule needs its documents. */
  readonly readDocuments?: DocumentPort;
  /** If absent, the `tls` method is never possible. */
  readonly lookUpTls?: TlsLookup;
  /** If absent, no next hop has a size limit. */
  readonly lookUpSizeLimit?: SizeLimitLookup;
}

export function createLookupHandlers(ports: LookupPorts): Handlers<LookupRequests> {
  const checkAlertQuota = createAlertRateLimiter(ports.nowMs);
  return {
    facts: async (params) => {
      const lookup = await awaitOriginals(ports, params);
      if (params.logHead) await ports.awaitLogHead?.(params.logHead);
      await ports.activateCertificates?.(params.recipients);
      const facts = await gatherFacts(ports, params);
      return { ...facts, ...(await findConversationFacts(ports, params, facts, lookup)) };
    },
    markConversation: async (params) => {
      await recordConversation(ports, params);
      return { hasOtherGateways: ports.hasOtherGateways?.() ?? false };
    },
    factsAtAcceptance: (params) => factsAtAcceptance(ports, params),
    lookUpUsers: async ({ addresses }) => {
      await ports.directory.prefetch(addresses);
      return null;
    },
    tlsMethod: async ({ address, isCloudRouted }) =>
      (await ports.lookUpTls?.(address, { isCloudRouted })) ?? { level: null, cause: '' },
    sizeLimit: async (query) => (await ports.lookUpSizeLimit?.(query)) ?? null,
    signingKeys: (params) => getSigningKeys(ports, params),
    keysToSend: async ({ address, kinds, ...message }) => {
      if (kinds.includes('smime')) await getSigningKeys(ports, { address, method: 'smime', ...message });
      return collectKeysToSend(ports, address, kinds);
    },
    signer: (params) => validateSigner(ports, params),
    timeStamp: (params) => ports.timeStamp(params),
    readDocuments: (params) =>
      ports.readDocuments?.(params) ?? Promise.reject(readerUnavailable('there is no document reader')),
    keySources: (params) => listKeySources(ports, params),
    queryKeySource: ({ source, address, timeoutMs }) => ports.search.query(source, address, timeoutMs),
    partnerKey: async ({ fingerprint }) => {
      const key = ports.models.partnerKeys.getWithContents(fingerprint);
      return key && key.status !== 'revoked' ? fromBase64Url(key.facts.publicKey) : null;
    },
    recordFoundKeys: (found) => recordFoundKeys(ports, found),
    letterhead: async (notice) => findLetterhead(ports.models, notice),
    recordCorrespondence: async (latest) => {
      rememberCorrespondence(latest);
      return null;
    },
    contentDrafts: async (params) => listContentDrafts(ports.models.policy, params),
    takeAlertQuota: async (request) => checkAlertQuota(request),
    entitledKeys: (params) => findEntitledKeys(ports, params),
    bodyReceivers: async ({ bodyDigest }) => {
      const { deliveries = [] } = (await ports.findBodyDeliveries?.(bodyDigest)) ?? {};
      return deliveries.flatMap(({ recipient }) => ports.models.users.findOrganisation(recipient) ?? []);
    },
    correspondents: async (request) => (await ports.findCorrespondents?.(request)) ?? null,
    removedUser: async ({ address }) => {
      const newAddress = findCurrentAddress(ports.models, address);
      return newAddress || ports.models.users.getState(address).status === 'removed' ? { newAddress } : null;
    },
    renamedAddresses: async ({ address }) => listRenamedAddresses(ports.models, address),
    responsiblePersons: async ({ organisation }) => ({
      persons: findResponsiblePersons(ports.models, organisation, ports.nowMs()).map((address) => ({
        address,
        language: getAddressLanguage(ports.models, address),
      })),
      adminUrl: ports.adminUrl?.replace(/\/+$/, '') ?? null,
    }),
    openPgpSigners: async (params) => findOpenPgpSigners(ports.models, params),
    colleagueKeys: async ({ author, addresses }) =>
      findColleagueKeys(ports.models, author, addresses, ports.nowMs()),
    mailSigning: async ({ version }) => {
      const signing = buildMailSigning(ports.models);
      return signing.version === version ? null : signing;
    },
  };
}

async function getSigningKeys(
  ports: LookupPorts,
  request: Request<LookupRequests['signingKeys']>,
): Promise<Result<LookupRequests['signingKeys']>> {
  const { address, receivedAtMs } = request;
  const keys = await resolveSigningKeys(ports, request);
  if (keys.smime && receivedAtMs !== undefined)
    await ports.certificateWaits?.check(address, keys.smime.keyId, receivedAtMs);
  return keys;
}

/** While the clock is in doubt, `query.atMs` is the latest possible time, and the result must also hold at the earliest. */
async function validateSigner(
  { validator, clock, nowMs }: LookupPorts,
  query: SignerQuery,
): Promise<SignerResult> {
  const uncertainty = clock?.uncertainty();
  const result = await validator.validateSigner(query);
  if (!uncertainty) return result;
  const [earliestMs] = timeBounds(nowMs(), uncertainty);
  const earliestResult = query.hasTrustedTimeStamp
    ? result
    : await validator.validateSigner({ ...query, atMs: earliestMs });
  if (result.problem !== earliestResult.problem || result.problem === 'revocation-unknown')
    throw clockUncertainError("the validity of the signer's certificate");
  return result;
}

async function factsAtAcceptance(
  ports: LookupPorts,
  { request, users, isAdopted, logHead }: Request<LookupRequests['factsAtAcceptance']>,
): Promise<FactsResponse | null> {
  const past = await ports.loadPastState?.(request.receivedAtMs, isAdopted, logHead);
  if (!past?.models.policy.published) return null;
  await past.directory.prefetch(users);
  return gatherFacts({ ...ports, ...past, nowMs: () => request.receivedAtMs }, request);
}

async function listKeySources(
  ports: LookupPorts,
  { address, methods }: Request<LookupRequests['keySources']>,
): Promise<Result<LookupRequests['keySources']>> {
  const { sources: allSources, waitMs } = ports.models.keySearch.search;
  const sources = ports.search.listDueSources(address, methods);
  const isNoneDue = allSources.length > 0 && sources.length === 0;
  const hasKey =
    findDiscoveredDomain(ports.models, address) !== null ||
    (isNoneDue && (await listAvailableMethods(ports, address)).length > 0);
  return { sources, waitMs, hasKey };
}

async function recordFoundKeys(
  ports: LookupPorts,
  found: FoundKeys,
): Promise<Result<LookupRequests['recordFoundKeys']>> {
  if (found.certificates.length + found.openPgp.length > 0) await ports.importFoundKeys(found);
  // While the clock is in doubt, a key may have been discarded as expired or not yet valid.
  if (found.messageRef && !ports.clock?.uncertainty())
    ports.search.markUsed(found.source, found.address, found.problem);
  return { availableMethods: await listAvailableMethods(ports, found.address) };
}

async function listAvailableMethods(ports: LookupPorts, address: string): Promise<SignMethod[]> {
  const { certificate, openPgp } = await findPartnerKeys(ports, address, ports.nowMs());
  return [
    ...(certificate.found ? (['smime'] as const) : []),
    ...(openPgp.found ? (['openpgp'] as const) : []),
  ];
}
